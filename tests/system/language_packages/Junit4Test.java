import static org.junit.Assert.assertEquals;

import eventlog.junit.Broker;
import org.junit.Before;
import org.junit.Test;

/** Uses the broker without the JUnit 5 extension. */
public class Junit4Test {
  private static final Broker broker = new Broker().withTopic("orders", 4);

  @Before
  public void emptyTheBroker() {
    broker.reset();
  }

  @Test
  public void anOrderIsStored() throws Exception {
    try (var shop = new Shop(broker.address())) {
      shop.place("order-1", "alice");
    }
    assertEquals("order-1", broker.records("orders").getFirst().value());
  }
}
