package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;

/** The tests of the application. Each subclass runs them on another kind of broker. */
@DirtiesContext
@Timeout(120)
abstract class ShopScenarios {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired ConsumerFactory<String, String> consumers;

  void send(String topic, String key, String value) {
    template.executeInTransaction(transaction -> transaction.send(topic, key, value));
  }

  /** Reads the committed values of a key, up to {@code last}. */
  List<String> readUntil(String topic, String key, String last) {
    var values = new ArrayList<String>();
    try (var consumer = consumers.createConsumer(UUID.randomUUID().toString(), "reader")) {
      consumer.subscribe(List.of(topic));
      while (!values.contains(last)) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
          if (key.equals(record.key())) values.add(record.value());
        }
      }
    }
    return values;
  }

  @Test
  void anOrderIsBilledAndShipped() {
    send("orders", "ann", "order-1");
    assertThat(readUntil("bills", "ann", "order-1")).hasSize(1);
    assertThat(readUntil("shipments", "ann", "order-1")).hasSize(1);
  }

  @Test
  void anAbortedOrderIsNotBilled() {
    assertThatThrownBy(
            () ->
                template.executeInTransaction(
                    transaction -> {
                      transaction.send("orders", "bob", "aborted").join();
                      throw new IllegalStateException("out of stock");
                    }))
        .hasMessage("out of stock");
    send("orders", "bob", "order-2");
    assertThat(readUntil("bills", "bob", "order-2")).containsExactly("order-2");
  }

  @Test
  void aDeclinedPaymentIsRetriedAndDeadLettered() {
    send("payments", "cat", "declined");
    assertThat(readUntil("payments-retry", "cat", "declined")).hasSize(1);
    assertThat(readUntil("payments-dlt", "cat", "declined")).hasSize(1);
  }

  @Test
  void billsAreCountedByCustomer() {
    for (int i = 0; i < 3; i++) send("orders", "dan", "order-" + i);
    assertThat(readUntil("totals", "dan", "3")).last().isEqualTo("3");
  }
}
