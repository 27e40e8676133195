package eventlog.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.aot.DisabledInAotMode;

/**
 * Replaces Spring Kafka's annotation of the same name, and requires spring-kafka-test 3.3 or 4.
 *
 * <p>A Spring context receives its own broker, as a bean of the type {@code EmbeddedKafkaBroker}.
 * Without Spring's test extension, the test class has one, which parameters of that type receive.
 * In both cases, {@link Broker} can be injected too, for faults and waits. The broker is not reset
 * between tests. In a Spring context, topics and properties may contain placeholders.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ContextCustomizerFactories(EmbeddedKafkaContext.Factory.class)
@DisabledInAotMode
@ExtendWith(EmbeddedKafkaExtension.class)
public @interface EmbeddedKafka {
  /** The same as {@link #count}. */
  @AliasFor("count")
  int value() default 1;

  /** The number of brokers. Their IDs begin at 1. */
  @AliasFor("value")
  int count() default 1;

  /** The brokers' ports, which must be consecutive. 0 selects free ones. */
  int[] ports() default {0};

  /** The partition count of {@link #topics}, and the default of {@code num.partitions}. */
  int partitions() default 2;

  /** The topics to create, with a replica on each broker. */
  String[] topics() default {};

  /** Broker settings, each in the syntax of a properties file: {@code "num.partitions=4"}. */
  String[] brokerProperties() default {};

  /** A resource with more settings, such as {@code "classpath:broker.properties"}. */
  String brokerPropertiesLocation() default "";

  /** The system property that receives the addresses, as spring.embedded.kafka.brokers does. */
  String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

  /** The time limit of {@code addTopics}, in seconds. */
  int adminTimeout() default 10;

  /** Ignored. */
  boolean controlledShutdown() default false;

  /** Ignored. */
  boolean kraft() default true;

  /** Ignored. */
  int zookeeperPort() default 0;

  /** Ignored. */
  int zkConnectionTimeout() default 0;

  /** Ignored. */
  int zkSessionTimeout() default 0;
}
