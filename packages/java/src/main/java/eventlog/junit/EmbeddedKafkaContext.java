package eventlog.junit;

import java.util.List;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Adds a broker to a Spring context. Test classes with equal annotations can share a context. */
record EmbeddedKafkaContext(EmbeddedKafka annotation) implements ContextCustomizer {
  static final class Factory implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(
        Class<?> test, List<ContextConfigurationAttributes> attributes) {
      var found = TestContextAnnotationUtils.findMergedAnnotation(test, EmbeddedKafka.class);
      return found == null ? null : new EmbeddedKafkaContext(found);
    }
  }

  /** Starts the broker before any bean exists, so that placeholders can refer to its address. */
  @Override
  public void customizeContext(
      ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    var kafka = AnnotatedBroker.start(annotation, context.getEnvironment()::resolvePlaceholders);
    var beans = (BeanDefinitionRegistry) context.getBeanFactory();
    beans.registerBeanDefinition(
        EmbeddedKafkaBroker.BEAN_NAME,
        new RootBeanDefinition(EmbeddedKafkaKraftBroker.class, () -> kafka));
    beans.registerBeanDefinition(
        "eventlogBroker", new RootBeanDefinition(Broker.class, kafka::broker));
  }
}
