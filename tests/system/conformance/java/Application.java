import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The application of the conformance test. The argument is its group.protocol. */
class Application {
  public static void main(String[] arguments) throws Exception {
    String address = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    Map<String, Object> config =
        Map.of("bootstrap.servers", address, "group.id", "billing", "group.protocol", arguments[0]);
    var reader = new StringDeserializer();
    var writer = new StringSerializer();
    try (var consumer = new KafkaConsumer<>(config, reader, reader);
        var producer = new KafkaProducer<>(Map.of("bootstrap.servers", address), writer, writer)) {
      consumer.subscribe(List.of("orders"));
      while (true) {
        for (var order : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println(order.value());
          producer.send(new ProducerRecord<>("bills", order.value())).get();
        }
      }
    }
  }
}
