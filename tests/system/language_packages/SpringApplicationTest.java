import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Tests of one Spring application, in a suite that runs other tests concurrently. */
class SpringApplicationTest {
  static class Application {}

  @SpringJUnitConfig(Application.class)
  abstract static class ApplicationTest extends SpringKafkaTest {
    @Value("${spring.kafka.bootstrap-servers}")
    private String address;

    @RepeatedTest(2)
    void findsItsBrokerEmpty() {
      assertEquals(broker.address(), address);
      assertEquals(List.of(), broker.records("orders"));
      broker.append(new ProducerRecord<>("orders", "order-1"));
    }
  }

  @Nested
  class Checkout extends ApplicationTest {}

  @Nested
  class Returns extends ApplicationTest {}
}
