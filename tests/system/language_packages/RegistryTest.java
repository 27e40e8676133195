import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import eventlog.junit.KafkaBroker;
import eventlog.junit.KafkaExtension;
import java.util.List;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the Schema Registry with the client that Confluent's serializers use. */
@ExtendWith(KafkaExtension.class)
class RegistryTest {
  private static AvroSchema order(String type) {
    return new AvroSchema(
        """
        {"type": "record", "name": "shop.Order", "fields": [{"name": "id", "type": "%s"}]}"""
            .formatted(type));
  }

  /** Returns a new client with an empty cache. */
  private static CachedSchemaRegistryClient client(KafkaBroker broker) {
    return new CachedSchemaRegistryClient(broker.schemaRegistryUrl(), 10);
  }

  @Test
  void avroSchemasAreStoredAndCheckedForCompatibility(KafkaBroker broker) throws Exception {
    int id = client(broker).register("orders-value", order("int"));
    assertEquals(order("int"), client(broker).getSchemaById(id));
    assertEquals(id, client(broker).getId("orders-value", order("int")));
    assertEquals(id, client(broker).getLatestSchemaMetadata("orders-value").getId());
    assertFalse(client(broker).testCompatibility("orders-value", order("string")));
    var refused =
        assertThrows(
            RestClientException.class, () -> client(broker).register("orders-value", order("string")));
    assertEquals(409, refused.getStatus());
    assertEquals("FULL", client(broker).updateCompatibility("orders-value", "FULL"));
    assertEquals(List.of(1), client(broker).deleteSubject("orders-value"));
  }
}
