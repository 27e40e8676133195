package eventlog.junit;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * An in-memory Kafka broker. It is reset at the start of each test, and injects faults on demand.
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
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private final RunningClasses classes = new RunningClasses();
  private final Set<Object> applications = Collections.newSetFromMap(new WeakHashMap<>());
  private boolean isForClass;
  private boolean hasLeftovers; // whether an earlier test or class may have changed the broker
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
  public KafkaBroker withNumPartitions(int partitions) {
    return (KafkaBroker) super.withNumPartitions(partitions);
  }

  @Override
  public KafkaBroker withoutAutoCreateTopics() {
    return (KafkaBroker) super.withoutAutoCreateTopics();
  }

  @Override
  public KafkaBroker withSetting(String name, Object value) {
    return (KafkaBroker) super.withSetting(name, value);
  }

  @Override
  public KafkaBroker withUser(String name, String password) {
    return (KafkaBroker) super.withUser(name, password);
  }

  @Override
  public KafkaBroker withAcl(String rule) {
    return (KafkaBroker) super.withAcl(rule);
  }

  @Override
  KafkaBroker withOptions(List<String> all) {
    return new KafkaBroker(all);
  }

  /**
   * {@inheritDoc} The baseline is dropped when the running test class ends. A {@code @Nested} class
   * starts from the baseline of its enclosing class, and can add its own.
   *
   * <p>The class must be the only running class that uses this broker, apart from its enclosing and
   * nested classes. A class counts as running from its start to its end, even between test methods.
   * Throws IllegalStateException if the class has already overlapped with another one. After a
   * successful call, a class that starts concurrently fails instead. Either error names both
   * classes.
   */
  @Override
  public synchronized void saveBaseline() {
    classes.checkNoOverlap();
    super.saveBaseline();
    classes.pushBaseline();
  }

  /**
   * Saves a baseline that outlives the test class, for the topics and schemas that an application
   * has created at startup. Does nothing if it was already called for this application, so each
   * class that shares a cached Spring context can call it.
   *
   * @param application any object that identifies the application, such as its Spring context
   */
  public synchronized void saveStartupBaseline(Object application) {
    if (applications.contains(application)) return;
    classes.checkNoOverlap();
    if (classes.hasBaselines()) {
      throw new IllegalStateException(
          "cannot save a startup baseline: it would keep the baseline of the running class for all"
              + " later classes. Call saveStartupBaseline before saveBaseline");
    }
    super.saveBaseline();
    applications.add(application);
  }

  @Override
  public synchronized void dropBaseline() {
    super.dropBaseline();
    classes.popBaseline();
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    isForClass = true;
    if (classes.contains(context)) return;
    if (hasLeftovers && test == null && classes.allEnclose(context)) removeLeftovers();
    classes.add(context, test);
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    if (test != null) {
      throw new IllegalStateException(
          test.getDisplayName() + " uses the same broker at the same time. Give each test its own"
              + " with an instance field, or as a parameter with KafkaExtension. Tests that"
              + " share a broker need @Execution(SAME_THREAD)");
    }
    classes.noteOverlaps(context);
    test = context;
    hasLeftovers = true;
    reset();
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    if (context != test) return;
    test = null;
    if (isForClass) checkMemoryError();
    else giveBack();
  }

  /**
   * Resets the broker if no other class uses it, because the next class may seed it before {@code
   * beforeAll}, in a static initializer or a constructor.
   */
  @Override
  public synchronized void afterAll(ExtensionContext context) {
    if (!classes.contains(context)) return;
    for (int left = classes.remove(context); left > 0; left--) super.dropBaseline();
    hasLeftovers = true;
    if (test == null && classes.isEmpty()) removeLeftovers();
  }

  private void removeLeftovers() {
    reset();
    hasLeftovers = false;
  }
}
