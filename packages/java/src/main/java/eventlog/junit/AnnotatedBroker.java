package eventlog.junit;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Properties;
import java.util.function.UnaryOperator;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;

/** Starts the broker that an {@link EmbeddedKafka} annotation describes. */
final class AnnotatedBroker {
  private AnnotatedBroker() {}

  /** {@code resolve} replaces the placeholders in a text. */
  static EmbeddedKafkaKraftBroker start(EmbeddedKafka annotation, UnaryOperator<String> resolve) {
    String[] topics = Arrays.stream(annotation.topics()).map(resolve).toArray(String[]::new);
    var kafka = new EmbeddedKafkaKraftBroker(annotation.count(), annotation.partitions(), topics);
    kafka.kafkaPorts(annotation.ports()).adminTimeout(annotation.adminTimeout());
    if (!annotation.bootstrapServersProperty().isBlank()) {
      kafka.brokerListProperty(annotation.bootstrapServersProperty());
    }
    try {
      settingsOf(annotation, resolve)
          .forEach((name, value) -> kafka.brokerProperty(name.toString(), value));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the broker properties: " + e.getMessage(), e);
    }
    kafka.afterPropertiesSet();
    return kafka;
  }

  /** The annotation's own properties override those of its resource. */
  private static Properties settingsOf(EmbeddedKafka annotation, UnaryOperator<String> resolve)
      throws IOException {
    var settings = new Properties();
    String location = resolve.apply(annotation.brokerPropertiesLocation());
    if (!location.isBlank()) {
      PropertiesLoaderUtils.fillProperties(
          settings, new DefaultResourceLoader().getResource(location));
      settings.replaceAll((_, value) -> resolve.apply(value.toString()));
    }
    for (String line : annotation.brokerProperties()) {
      settings.load(new StringReader(resolve.apply(line)));
    }
    return settings;
  }
}
