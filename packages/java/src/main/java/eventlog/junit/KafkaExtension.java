package eventlog.junit;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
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
    implements ParameterResolver, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == KafkaBroker.class;
  }

  /** Each test has its own store, whose lookups fall back to the store of its class. */
  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    KafkaBroker broker = storeOf(context).getOrComputeIfAbsent(KafkaBroker.class);
    if (context.getTestMethod().isEmpty()) broker.beforeAll(context);
    return broker;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    KafkaBroker ofClass = storeOf(context).get(KafkaBroker.class, KafkaBroker.class);
    if (ofClass != null) ofClass.beforeEach(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    giveBack(context);
    KafkaBroker ofClass = storeOf(context).get(KafkaBroker.class, KafkaBroker.class);
    if (ofClass != null) ofClass.afterEach(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    giveBack(context);
  }

  private static void giveBack(ExtensionContext context) {
    KafkaBroker broker = storeOf(context).remove(KafkaBroker.class, KafkaBroker.class);
    if (broker != null) broker.giveBack();
  }

  private static ExtensionContext.Store storeOf(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(KafkaExtension.class));
  }
}
