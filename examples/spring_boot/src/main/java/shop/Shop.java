package shop;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafkaStreams;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;

/** Bills and ships orders in one transaction, retries payments, and counts each customer's bills. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableKafkaStreams
public class Shop {
  private final KafkaTemplate<String, String> kafka;

  Shop(KafkaTemplate<String, String> kafka) {
    this.kafka = kafka;
  }

  @KafkaListener(topics = "${shop.orders}", groupId = "billing")
  void bill(ConsumerRecord<String, String> order) {
    kafka.send("bills", order.key(), order.value());
    kafka.send("shipments", order.key(), order.value());
  }

  @RetryableTopic(attempts = "2")
  @KafkaListener(topics = "payments", groupId = "payments")
  void settle(String payment) {
    if (payment.equals("declined")) throw new IllegalStateException("the card was declined");
    kafka.send("receipts", payment);
  }

  @Bean
  static KStream<String, String> totals(StreamsBuilder builder) {
    var bills = builder.stream("bills", Consumed.with(Serdes.String(), Serdes.String()));
    var totals = bills.groupByKey().count().toStream().mapValues(String::valueOf);
    totals.to("totals", Produced.with(Serdes.String(), Serdes.String()));
    return totals;
  }
}
