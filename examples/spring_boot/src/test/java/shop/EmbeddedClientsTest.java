package shop;

import static org.assertj.core.api.Assertions.assertThat;

import eventlog.junit.EmbeddedKafka;
import eventlog.junit.EmbeddedKafkaCondition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Tests without a Spring context. */
@EmbeddedKafka(count = 3, topics = "notes", brokerPropertiesLocation = "classpath:broker.properties")
class EmbeddedClientsTest {
  private static KafkaProducer<Integer, String> producerOf(EmbeddedKafkaBroker broker) {
    return new KafkaProducer<>(KafkaTestUtils.producerProps(broker));
  }

  @Test
  void aConsumerCanSkipEarlierRecords(EmbeddedKafkaBroker broker) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", broker.getBrokersAsString(), "group.id", "readers");
    try (var producer = producerOf(broker);
        var consumer = new KafkaConsumer<>(config, new IntegerDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("notes", "old")).get();
      broker.consumeFromAnEmbeddedTopic(consumer, true, "notes");
      producer.send(new ProducerRecord<>("notes", "new"));
      assertThat(KafkaTestUtils.getSingleRecord(consumer, "notes").value()).isEqualTo("new");
    }
  }

  @Test
  void topicsHaveTheirReplicas(EmbeddedKafkaBroker broker) throws Exception {
    broker.addTopics(new NewTopic("pairs", 1, (short) 2));
    assertThat(broker.addTopicsWithResults("pairs").get("pairs"))
        .hasCauseInstanceOf(TopicExistsException.class);
    try (var admin = AdminClient.create(Map.of("bootstrap.servers", broker.getBrokersAsString()))) {
      var notes = admin.describeTopics(List.of("notes")).allTopicNames().get().get("notes");
      assertThat(notes.partitions()).hasSize(2).allMatch(each -> each.replicas().size() == 3);
    }
  }

  @Test
  void theBrokerHasThePropertiesOfItsResource() {
    try (var producer = producerOf(EmbeddedKafkaCondition.getBroker())) {
      assertThat(producer.send(new ProducerRecord<>("notes", "x".repeat(20_000))))
          .failsWithin(Duration.ofMinutes(1))
          .withThrowableThat()
          .withCauseInstanceOf(RecordTooLargeException.class);
    }
  }
}
