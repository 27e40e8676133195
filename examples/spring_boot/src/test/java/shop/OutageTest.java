package shop;

import static org.assertj.core.api.Assertions.assertThat;

import eventlog.junit.Broker;
import eventlog.junit.EmbeddedKafka;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

/** Uses the {@link Broker} bean, which Spring's own annotation lacks. */
@SpringBootTest
@EmbeddedKafka(count = 3, topics = "bills", brokerProperties = "min.insync.replicas=2")
class OutageTest extends ShopScenarios {
  @Test
  void eachOrderIsBilledOnceDuringARollingRestart(Broker cluster) {
    var orders = new ArrayList<String>();
    for (int broker = 1; broker <= 3; broker++) {
      cluster.stopBroker(broker);
      orders.add("order-" + broker);
      send("orders", "eve", orders.getLast());
      assertThat(readUntil("bills", "eve", orders.getLast())).isEqualTo(orders);
      cluster.startBroker(broker);
    }
    assertThat(readUntil("totals", "eve", "3")).last().isEqualTo("3");
  }
}
