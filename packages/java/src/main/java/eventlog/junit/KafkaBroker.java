package eventlog.junit;

import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * An in-memory Kafka broker. It is empty at the start of each test, and injects faults on demand.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final KafkaBroker broker = new KafkaBroker().withTopic("orders", 4);
 * }</pre>
 *
 * <p>A static field keeps one broker at one address until the JVM exits, so that an application can
 * stay connected across tests. An instance field has a separate broker for each test, which
 * concurrent tests need. {@link KafkaExtension} passes brokers as parameters.
 *
 * <p>Thread-safe. A call that the broker rejects throws IllegalArgumentException with the reason.
 */
public final class KafkaBroker extends Broker
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback {
  private boolean isForClass;
  private ExtensionContext test; // the running test, or null

  /** Creates a single broker without topics. Topics are auto-created with one partition. */
  public KafkaBroker() {}

  private KafkaBroker(List<String> options) {
    super(options);
  }

  @Override
  public KafkaBroker withTopic(String name, int partitions) {
    return (KafkaBroker) super.withTopic(name, partitions);
  }

  @Override
  public KafkaBroker withBrokers(int number) {
    return (KafkaBroker) super.withBrokers(number);
  }

  @Override
  KafkaBroker withOptions(List<String> all) {
    return new KafkaBroker(all);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    isForClass = true;
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    if (test != null) {
      throw new IllegalStateException(
          test.getDisplayName() + " uses the same broker at the same time. Give each test its own"
              + " with an instance field, or as a parameter with KafkaExtension. Tests that"
              + " share a broker need @Execution(SAME_THREAD)");
    }
    test = context;
    reset();
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    if (context != test) return;
    test = null;
    if (!isForClass) giveBack();
  }
}
