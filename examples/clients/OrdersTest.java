import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import eventlog.junit.KafkaBroker;
import eventlog.junit.KafkaExtension;
import eventlog.junit.KafkaFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests how a shop handles broker failures. Each test has its own broker. */
@ExtendWith(KafkaExtension.class)
class OrdersTest {
  @Test
  void anOrderIsStoredWithItsCustomer(KafkaBroker broker) throws Exception {
    place(broker, "order-1");
    var order = broker.records("orders").getFirst();
    assertEquals("alice", order.key());
    assertEquals("order-1", order.value());
  }

  @Test
  void anOrderIsSentAgainWhenTheLeaderMoves(KafkaBroker broker) throws Exception {
    broker.inject(KafkaFault.on("Produce").times(2).error("NOT_LEADER_OR_FOLLOWER"));
    place(broker, "order-1");
    assertEquals(3, broker.requests("Produce").size());
    assertEquals(List.of("order-1"), orders(broker));
  }

  @Test
  void anOrderIsStoredOnceWhenTheResponseIsLost(KafkaBroker broker) throws Exception {
    broker.inject(KafkaFault.on("Produce").disconnect(true));
    place(broker, "order-1");
    assertEquals(2, broker.requests("Produce").size());
    assertEquals(List.of("order-1"), orders(broker));
  }

  @Test
  void aRejectedOrderIsReported(KafkaBroker broker) {
    broker.inject(KafkaFault.on("Produce").error("TOPIC_AUTHORIZATION_FAILED"));
    assertThrows(ExecutionException.class, () -> place(broker, "order-1"));
  }

  @Test
  void anOrderWaitsForASlowBroker(KafkaBroker broker) throws Exception {
    broker.inject(KafkaFault.on("Produce").delay(Duration.ofMillis(300)));
    place(broker, "order-1");
    assertEquals(1, broker.requests("Produce").size());
    assertEquals(List.of("order-1"), orders(broker));
  }

  @Test
  void ordersOfGuestsAreDeletedAfterAMonth(KafkaBroker broker) throws Exception {
    var month = Duration.ofDays(30);
    broker.createTopic("guests", 2, Map.of("retention.ms", "" + month.toMillis()));
    try (var shop = new Shop(broker.address(), "guests")) {
      shop.place("order-1", "bob");
    }
    broker.advance(month.plusDays(1));
    assertEquals(List.of(), broker.records("guests"));
  }

  private static void place(KafkaBroker broker, String order) throws Exception {
    try (var shop = new Shop(broker.address())) {
      shop.place(order, "alice");
    }
  }

  private static List<String> orders(KafkaBroker broker) {
    return broker.records("orders").stream().map(ConsumerRecord::value).toList();
  }
}
