package shop;

import eventlog.junit.KafkaContainer;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.TopicBuilder;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.utility.DockerImageName;

@SpringBootTest
@Testcontainers
class ContainerShopTest extends ShopScenarios {
  @Container @ServiceConnection
  static KafkaContainer kafka =
      new KafkaContainer(DockerImageName.parse("apache/kafka:4.1.0"))
          .withEnv("KAFKA_NUM_PARTITIONS", "2");

  @TestConfiguration
  static class Topics {
    /** Kafka Streams does not create its input. */
    @Bean
    NewTopic bills() {
      return TopicBuilder.name("bills").build();
    }
  }
}
