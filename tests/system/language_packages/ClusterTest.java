import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import eventlog.junit.Broker;
import eventlog.junit.KafkaFault;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Tests of outages, settings and users. */
class ClusterTest {
  private static void produce(Broker broker, String topic, Map<String, Object> more)
      throws ExecutionException, InterruptedException {
    var config = new HashMap<>(more);
    config.putAll(Map.of("bootstrap.servers", broker.bootstrapServers(), "retries", 0));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "order-1")).get();
    }
  }

  @Test
  void aClusterAcceptsRecordsWhileEnoughBrokersRun() throws Exception {
    var broker = new Broker().withBrokers(3).withSetting("min.insync.replicas", 2);
    broker.createTopic("orders", 1, Map.of(), 2);
    broker.stopBroker(1);
    var failure = assertThrows(ExecutionException.class, () -> produce(broker, "orders", Map.of()));
    assertInstanceOf(NotEnoughReplicasException.class, failure.getCause());
    broker.startBroker(1);
    broker.inject(KafkaFault.on("Produce").topic("orders").partition(1).error("POLICY_VIOLATION"));
    produce(broker, "orders", Map.of());
    assertEquals(1, broker.records("orders").size());
    assertEquals(1, broker.faults().getFirst().partition());
  }

  @Test
  void usersHaveTheRightsOfTheirAcls() throws Exception {
    var broker = new Broker().withTopic("orders", 1).withUser("ann", "secret");
    var secured = broker.withAcl("allow ann Write topic orders");
    Map<String, Object> login =
        Map.of(
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "PLAIN",
            "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required"
                    + " username=ann password=secret;");
    produce(secured, "orders", login);
    var failure = assertThrows(ExecutionException.class, () -> produce(secured, "bills", login));
    assertInstanceOf(TopicAuthorizationException.class, failure.getCause());
  }

  @Test
  void anUnknownSettingIsNamed() {
    var broker = new Broker().withSetting("num.partition", 2);
    var failure = assertThrows(IllegalStateException.class, broker::address);
    assertTrue(failure.getMessage().contains("setting num.partition"), failure.getMessage());
  }
}
