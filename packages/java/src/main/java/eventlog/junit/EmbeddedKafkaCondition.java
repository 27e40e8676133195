package eventlog.junit;

import org.springframework.kafka.test.EmbeddedKafkaBroker;

/** Replaces Spring's class of this name, for tests with {@link EmbeddedKafka}. */
public final class EmbeddedKafkaCondition {
  static final ThreadLocal<EmbeddedKafkaBroker> CURRENT = new ThreadLocal<>();

  private EmbeddedKafkaCondition() {}

  /** Returns the broker of this thread's test class, or null if that has a Spring context. */
  public static EmbeddedKafkaBroker getBroker() {
    return CURRENT.get();
  }
}
