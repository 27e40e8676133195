import static org.junit.jupiter.api.Assertions.assertEquals;

import eventlog.junit.KafkaBroker;
import eventlog.junit.KafkaExtension;
import eventlog.junit.KafkaFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Work that an application has begun before a reset does not affect the next test. */
@ExtendWith(KafkaExtension.class)
class ResetTest {
  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration MAX_DRAIN = Duration.ofSeconds(4);

  @Test
  void anOpenTransactionContinuesInTheSamePartition(KafkaBroker broker) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", broker.address(), "transactional.id", "billing");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("bills", "before")).get();
      broker.reset();
      producer.send(new ProducerRecord<>("bills", "after")).get();
      producer.commitTransaction();
    }
    assertEquals(
        List.of("after"), broker.records("bills").stream().map(ConsumerRecord::value).toList());
  }

  @Test
  void theResultOfAFetchedRecordIsDeleted(KafkaBroker broker) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", broker.address(),
            "group.id", "billing",
            "heartbeat.interval.ms", 100);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      while (consumer.assignment().isEmpty()) consumer.poll(POLL);
      broker.reset();
      while (!billDuringReset(broker, consumer)) continue;
    }
    assertEquals(List.of(), broker.records("bills"));
  }

  /** Returns false if this thread has stalled for longer than a reset waits for a consumer. */
  private static boolean billDuringReset(KafkaBroker broker, KafkaConsumer<?, ?> consumer) {
    broker.append(new ProducerRecord<>("orders", "order-1"));
    while (consumer.poll(POLL).isEmpty()) continue;

    // A reset removes this fault as its first step.
    broker.inject(KafkaFault.on("DeleteTopics").error("POLICY_VIOLATION"));
    long begun = System.nanoTime();
    var reset = CompletableFuture.runAsync(broker::reset, task -> new Thread(task).start());
    while (!broker.faults().isEmpty()) Thread.onSpinWait();
    broker.append(new ProducerRecord<>("bills", "bill for order-1"));
    boolean isInTime = System.nanoTime() - begun < MAX_DRAIN.toNanos();
    while (!reset.isDone()) consumer.poll(POLL);
    reset.join();
    return isInTime;
  }
}
