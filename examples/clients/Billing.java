import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One of the processes that share the orders. Each order gets one bill. */
final class Billing implements AutoCloseable {
  private final KafkaConsumer<String, String> consumer;

  Billing(String address) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", address,
            "group.id", "billing",
            "auto.offset.reset", "earliest",
            "enable.auto.commit", false,
            "max.poll.records", 1);
    var strings = new StringDeserializer();
    consumer = new KafkaConsumer<>(config, strings, strings);
    consumer.subscribe(List.of("orders"));
  }

  /** Bills the next order. */
  String bill() {
    for (int second = 0; second < 20; second++) {
      for (var order : consumer.poll(Duration.ofSeconds(1))) {
        consumer.commitSync();
        return "bill for " + order.value();
      }
    }
    throw new IllegalStateException("there is no order");
  }

  /** Simulates a crash: closes without leaving the group. */
  void vanish() {
    var stay = GroupMembershipOperation.REMAIN_IN_GROUP;
    consumer.close(CloseOptions.groupMembershipOperation(stay));
  }

  /** Leaves the group, so that the other members take over its partitions. */
  @Override
  public void close() {
    consumer.close();
  }
}
