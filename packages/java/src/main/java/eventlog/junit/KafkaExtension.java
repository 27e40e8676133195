package eventlog.junit;

import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Passes each test its own broker as a parameter, even when tests run concurrently.
 *
 * <pre>{@code
 * @ExtendWith(KafkaExtension.class)
 * class OrdersTest {
 *   @Test
 *   void anOrderIsSent(KafkaBroker broker) { ... }
 * }
 * }</pre>
 *
 * <p>A constructor or a {@code @BeforeAll} method receives a broker that all tests of the class
 * share, one at a time.
 */
public final class KafkaExtension
    implements ParameterResolver,
        BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback {

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == KafkaBroker.class;
  }

  /** Each test has its own store, whose lookups fall back to the store of its class. */
  @Override
  @SuppressWarnings("deprecation") // JUnit 5 lacks the replacement, computeIfAbsent
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    KafkaBroker broker = storeOf(context).getOrComputeIfAbsent(KafkaBroker.class);
    if (context.getTestMethod().isEmpty()) broker.beforeAll(context);
    return broker;
  }

  /** A nested class shares the broker of its enclosing class, if that has one. */
  @Override
  public void beforeAll(ExtensionContext context) {
    brokerOf(context).ifPresent(broker -> broker.beforeAll(context));
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    brokerOf(context).ifPresent(broker -> broker.beforeEach(context));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    giveBack(context);
    brokerOf(context).ifPresent(broker -> broker.afterEach(context));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    giveBack(context);
    brokerOf(context).ifPresent(broker -> broker.afterAll(context));
  }

  private static Optional<KafkaBroker> brokerOf(ExtensionContext context) {
    return Optional.ofNullable(storeOf(context).get(KafkaBroker.class, KafkaBroker.class));
  }

  private static void giveBack(ExtensionContext context) {
    KafkaBroker broker = storeOf(context).remove(KafkaBroker.class, KafkaBroker.class);
    if (broker != null) broker.giveBack();
  }

  private static ExtensionContext.Store storeOf(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(KafkaExtension.class));
  }
}
