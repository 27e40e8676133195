import java.time.Duration;
import java.time.LocalTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The campaign's producer and consumer with kafka-clients. history.py describes the output. */
class Application {
  private static final String NAME = "java";
  private static final Map<String, Object> CONNECTION =
      Map.of(
          "bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"),
          "security.protocol", "SSL",
          "ssl.truststore.type", "PEM",
          "ssl.truststore.location", "members-ca.crt",
          "ssl.keystore.type", "PEM",
          "ssl.keystore.location", "client.pem");

  public static void main(String[] arguments) throws Exception {
    var config = new HashMap<>(CONNECTION);
    config.put("group.id", NAME);
    var reader = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(config, reader, reader)) {
      // By default, a new group starts at the end.
      for (int partition = 0; partition < 3; ++partition) {
        consumer.commitSync(Map.of(new TopicPartition("orders", partition), new OffsetAndMetadata(0)));
      }
      consumer.subscribe(List.of("orders"));
      Thread.ofPlatform().daemon().start(Application::produce);
      while (true) {
        Thread.sleep(250);
        consume(consumer);
      }
    }
  }

  private static void produce() {
    var input = Thread.ofPlatform().daemon().start(IO::readln);
    var writer = new StringSerializer();
    try (var producer = new KafkaProducer<>(CONNECTION, writer, writer)) {
      for (int number = 0; input.isAlive(); ++number) {
        String value = NAME + ":" + number;
        IO.println("sent " + value);
        producer.send(
            new ProducerRecord<>("orders", "key-" + number % 16, value),
            (stored, error) ->
                IO.println(
                    error == null
                        ? "acked " + value + " " + stored.partition() + " " + stored.offset()
                        : "failed to send " + value + ": " + error));
        Thread.sleep(50);
      }
      producer.flush();
      IO.println("finished");
    } catch (InterruptedException | RuntimeException error) {
      IO.println("failed to send: " + error);
    }
  }

  private static void consume(KafkaConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofSeconds(1));
    if (records.isEmpty()) {
      return;
    }
    for (var record : records) {
      IO.println("read " + record.value() + " " + record.partition() + " " + record.offset());
    }
    try {
      consumer.commitSync();
      IO.println("committed");
    } catch (CommitFailedException | RebalanceInProgressException | TimeoutException error) {
      System.err.println(LocalTime.now() + " " + error);
    }
  }
}
