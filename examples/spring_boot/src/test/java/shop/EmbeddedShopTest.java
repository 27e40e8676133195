package shop;

import static org.assertj.core.api.Assertions.assertThat;

import eventlog.junit.EmbeddedKafka;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

@SpringBootTest
@EmbeddedKafka(
    topics = {"${shop.orders}", "bills", "shipments", "payments", "totals"},
    brokerProperties = {"transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1"})
class EmbeddedShopTest extends ShopScenarios {
  @Autowired EmbeddedKafkaBroker broker;

  @Test
  void placeholdersAreResolved(@Value("${spring.embedded.kafka.brokers}") String addresses) {
    assertThat(broker.getTopics()).contains("orders");
    assertThat(addresses).isEqualTo(broker.getBrokersAsString());
  }
}
