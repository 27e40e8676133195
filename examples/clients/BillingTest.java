import static org.junit.jupiter.api.Assertions.assertEquals;

import eventlog.junit.KafkaBroker;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Each order is billed exactly once, whatever happens to the billing processes. */
class BillingTest {
  /** Not static: each test has its own cluster of three brokers. */
  @RegisterExtension
  final KafkaBroker broker = new KafkaBroker().withTopic("orders", 1).withBrokers(3);

  @Test
  void theNextProcessResumesWhereTheLastOneStopped() {
    order("order-1");
    order("order-2");
    try (var billing = new Billing(broker.address())) {
      assertEquals("bill for order-1", billing.bill());
    }
    try (var billing = new Billing(broker.address())) {
      assertEquals("bill for order-2", billing.bill());
    }
  }

  @Test
  void theOrdersOfAKilledProcessAreBilledByTheNext() {
    order("order-1");
    var killed = new Billing(broker.address());
    assertEquals("bill for order-1", killed.bill());
    killed.vanish();
    order("order-2");
    broker.advance(Duration.ofMinutes(1)); // the group waits 45 s for it
    try (var billing = new Billing(broker.address())) {
      assertEquals("bill for order-2", billing.bill());
    }
  }

  @Test
  void billingContinuesWhenTheCoordinatorMoves() {
    order("order-1");
    try (var billing = new Billing(broker.address())) {
      assertEquals("bill for order-1", billing.bill());
      broker.moveCoordinator("billing", 2);
      order("order-2");
      assertEquals("bill for order-2", billing.bill());
    }
  }

  @Test
  void aShopFindsTheNewLeader() throws Exception {
    try (var shop = new Shop(broker.address())) {
      shop.place("order-1", "alice");
      broker.moveLeader("orders", 0, 2);
      shop.place("order-2", "alice");
    }
    assertEquals(2, broker.records("orders").size());
  }

  private void order(String order) {
    broker.append(new ProducerRecord<>("orders", order));
  }
}
