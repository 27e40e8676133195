package eventlog.junit;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.beans.factory.annotation.ParameterResolutionDelegate;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Runs the broker of an {@link EmbeddedKafka} test class that has no Spring context. */
final class EmbeddedKafkaExtension
    implements TestInstancePreConstructCallback,
        BeforeAllCallback,
        AfterAllCallback,
        ParameterResolver {
  private static final Class<EmbeddedKafkaKraftBroker> KEY = EmbeddedKafkaKraftBroker.class;

  /** With {@code @TestInstance(PER_CLASS)}, this precedes {@link #beforeAll}. */
  @Override
  public void preConstructTestInstance(TestInstanceFactoryContext made, ExtensionContext context) {
    beforeAll(context);
  }

  /** A nested class shares the broker of its enclosing class. */
  @Override
  public void beforeAll(ExtensionContext context) {
    Class<?> test = context.getRequiredTestClass();
    var annotation = AnnotatedElementUtils.findMergedAnnotation(test, EmbeddedKafka.class);
    if (annotation == null || usesSpring(context) || storeOf(context).get(KEY) != null) return;
    var kafka = AnnotatedBroker.start(annotation, UnaryOperator.identity());
    storeOf(context).put(KEY, kafka);
    EmbeddedKafkaCondition.CURRENT.set(kafka);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    EmbeddedKafkaKraftBroker own = storeOf(context).remove(KEY, KEY);
    if (own == null) return;
    EmbeddedKafkaCondition.CURRENT.remove();
    own.destroy();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    if (type == Broker.class && usesSpring(context)) {
      // Spring resolves constructor parameters and those with @Autowired.
      return parameter.getDeclaringExecutable() instanceof Method
          && !ParameterResolutionDelegate.isAutowirable(
              parameter.getParameter(), parameter.getIndex());
    }
    boolean isBroker = type == Broker.class || (type != Object.class && type.isAssignableFrom(KEY));
    return isBroker && storeOf(context).get(KEY) != null;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (usesSpring(context)) {
      return SpringExtension.getApplicationContext(context).getBean(Broker.class);
    }
    EmbeddedKafkaKraftBroker kafka = storeOf(context).get(KEY, KEY);
    return parameter.getParameter().getType() == Broker.class ? kafka.broker() : kafka;
  }

  private static boolean usesSpring(ExtensionContext context) {
    return AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class)
            .stream()
            .flatMap(extensions -> Arrays.stream(extensions.value()))
            .anyMatch(SpringExtension.class::isAssignableFrom)
        || context.getParent().filter(EmbeddedKafkaExtension::usesSpring).isPresent();
  }

  private static ExtensionContext.Store storeOf(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(EmbeddedKafkaExtension.class));
  }
}
