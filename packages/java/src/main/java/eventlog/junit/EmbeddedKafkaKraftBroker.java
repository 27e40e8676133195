package eventlog.junit;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/**
 * Replaces Spring Kafka's class of the same name with in-memory brokers. {@link EmbeddedKafka}
 * supplies one, and a test can also declare one as a bean. It runs from {@link #afterPropertiesSet}
 * to {@link #destroy}.
 */
public final class EmbeddedKafkaKraftBroker implements EmbeddedKafkaBroker {
  private final int count;
  private final int partitions;
  private final Set<String> topics = ConcurrentHashMap.newKeySet();
  private final Map<String, Object> settings = new HashMap<>();
  private int[] ports = {0};
  private String addressProperty = "spring.kafka.bootstrap-servers";
  private Duration adminTimeout = Duration.ofSeconds(DEFAULT_ADMIN_TIMEOUT);
  private volatile Broker broker; // null unless it runs
  private volatile String addresses; // kept after destroy, for beans that are destroyed later

  /** Describes {@code count} brokers with these topics. */
  public EmbeddedKafkaKraftBroker(int count, int partitions, String... topics) {
    this.count = count;
    this.partitions = partitions;
    if (topics != null) this.topics.addAll(Arrays.asList(topics));
  }

  /** Returns the running brokers, for faults and waits. */
  public Broker broker() {
    Broker running = broker;
    if (running == null) throw new IllegalStateException(BROKER_NEEDED);
    return running;
  }

  public EmbeddedKafkaKraftBroker brokerProperty(String name, Object value) {
    settings.put(name, value);
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker brokerProperties(Map<String, String> properties) {
    settings.putAll(properties);
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker kafkaPorts(int... ports) {
    this.ports = ports.clone();
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker brokerListProperty(String name) {
    addressProperty = name;
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker adminTimeout(int seconds) {
    adminTimeout = Duration.ofSeconds(seconds);
    return this;
  }

  @Override
  public synchronized void afterPropertiesSet() {
    if (broker != null) return;
    int port = FixedPort.of(ports, count, settings.get("listeners"));
    Broker starting = new Broker().withBrokers(count).withNumPartitions(partitions).withPort(port);
    for (var setting : settings.entrySet()) {
      starting = starting.withSetting(setting.getKey(), setting.getValue());
    }
    addresses = starting.bootstrapServers();
    broker = starting;
    for (String topic : topics) starting.createTopic(topic, partitions, Map.of(), count);
    starting.saveBaseline(); // so that a reset keeps the topics
    System.setProperty(SPRING_EMBEDDED_KAFKA_BROKERS, addresses);
    System.setProperty(addressProperty, addresses);
  }

  @Override
  public synchronized void destroy() {
    if (broker != null) broker.exit();
    broker = null;
  }

  @Override
  public String getBrokersAsString() {
    if (addresses == null) throw new IllegalStateException(BROKER_NEEDED);
    return addresses;
  }

  @Override
  public Set<String> getTopics() {
    return Set.copyOf(topics);
  }

  @Override
  public int getPartitionsPerTopic() {
    return partitions;
  }

  @Override
  public void addTopics(String... names) {
    throwIfFailed(addTopicsWithResults(names));
  }

  @Override
  public void addTopics(NewTopic... added) {
    throwIfFailed(addTopicsWithResults(added));
  }

  @Override
  public Map<String, Exception> addTopicsWithResults(String... names) {
    var distinct = Arrays.stream(names).distinct();
    return create(distinct.map(name -> new NewTopic(name, partitions, (short) count)).toList());
  }

  @Override
  public Map<String, Exception> addTopicsWithResults(NewTopic... added) {
    for (NewTopic topic : added) {
      if (!topics.contains(topic.name())) continue;
      throw new IllegalArgumentException("topic already exists: " + topic.name());
    }
    return create(Arrays.asList(added));
  }

  public void doWithAdmin(java.util.function.Consumer<AdminClient> action) {
    doWithAdminFunction(
        admin -> {
          action.accept(admin);
          return null;
        });
  }

  public <T> T doWithAdminFunction(Function<AdminClient, T> action) {
    try (var admin = AdminClient.create(Map.of("bootstrap.servers", getBrokersAsString()))) {
      return action.apply(admin);
    }
  }

  @Override
  public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
    consumeFromAllEmbeddedTopics(consumer, false);
  }

  @Override
  public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
    Subscription.start(consumer, getTopics(), seekToEnd);
  }

  @Override
  public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String topic) {
    consumeFromEmbeddedTopics(consumer, false, topic);
  }

  @Override
  public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String topic) {
    consumeFromEmbeddedTopics(consumer, seekToEnd, topic);
  }

  @Override
  public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
    consumeFromEmbeddedTopics(consumer, false, names);
  }

  @Override
  public void consumeFromEmbeddedTopics(
      Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
    List<String> unknown = Arrays.stream(names).filter(name -> !topics.contains(name)).toList();
    if (!unknown.isEmpty()) {
      throw new IllegalStateException("the embedded topics " + topics + " lack " + unknown);
    }
    Subscription.start(consumer, List.of(names), seekToEnd);
  }

  private static void throwIfFailed(Map<String, Exception> failures) {
    for (Exception failure : failures.values()) {
      if (failure != null) throw new KafkaException(failure);
    }
  }

  /** Returns the failure of each topic, which is null if it was created. */
  private Map<String, Exception> create(Collection<NewTopic> added) {
    var failures = new HashMap<String, Exception>();
    doWithAdmin(
        admin -> {
          for (var result : admin.createTopics(added).values().entrySet()) {
            try {
              result.getValue().get(adminTimeout.toMillis(), TimeUnit.MILLISECONDS);
              topics.add(result.getKey());
              failures.put(result.getKey(), null);
            } catch (ExecutionException | InterruptedException | TimeoutException e) {
              failures.put(result.getKey(), e);
            }
          }
        });
    return failures;
  }
}
