package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An in-memory Kafka broker for any test framework. For JUnit 5 and 6, use {@link KafkaBroker}. It
 * starts on first use, and stops when the JVM exits.
 *
 * <pre>{@code
 * static final Broker broker = new Broker().withTopic("orders", 4);
 * }</pre>
 *
 * <p>Call {@link #reset} before each test. Thread-safe. A call that the broker rejects throws
 * IllegalArgumentException with the reason. The package sets no system properties, because a JVM
 * can run several brokers.
 *
 * <p>On platforms without a native executable, the broker runs as WebAssembly in the JVM's heap.
 * All brokers together may use half of the heap, and each at most 1.5 GB, but any broker may use a
 * sixteenth of the heap. Beyond that limit, a producer receives PolicyViolationException, which
 * with JUnit 5 and 6 fails the test even if the producer ignores it, and {@link #append} and {@link
 * #load} throw IllegalStateException. In any other operation, the broker exits if its memory
 * reaches three quarters of the heap, and later calls report the reason. A broker reuses its memory
 * after a reset. If it belongs to a single test and has grown beyond a sixteenth of the heap, it
 * stops after that test, so that the JVM can reclaim its memory.
 */
public class Broker {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final List<String> options;
  private volatile Control control; // null until first use

  /** Creates a single broker without topics. Topics are auto-created with one partition. */
  public Broker() {
    this(List.of());
  }

  Broker(List<String> options) {
    this.options = options;
  }

  /** Returns a broker that also has this topic, initially and after each reset. */
  public Broker withTopic(String name, int partitions) {
    return with("--topic=" + name + ":" + partitions);
  }

  /**
   * Returns a broker that appears to clients as a cluster of 1 to 100 brokers, which share the
   * records. Broker 1 leads partition 0 of each topic, broker 2 partition 1 and so on, and broker 1
   * coordinates the groups and transactions.
   */
  public Broker withBrokers(int number) {
    return with("--brokers=" + number);
  }

  /** Returns a broker with this {@code num.partitions}, for automatically created topics. */
  public Broker withNumPartitions(int partitions) {
    return with("--num-partitions=" + partitions);
  }

  /** Returns a broker with {@code auto.create.topics.enable=false}, where a misspelled topic fails. */
  public Broker withoutAutoCreateTopics() {
    return with("--no-auto-create-topics");
  }

  /** Returns a broker with one of Kafka's broker configs: {@code "min.insync.replicas", 2}. */
  public Broker withSetting(String name, Object value) {
    return with("--config=" + name + "=" + value);
  }

  /** Returns a broker that also has this user. Kafka clients must then log in with SASL. */
  public Broker withUser(String name, String password) {
    return with("--user=" + name + ":" + password);
  }

  /**
   * Returns a broker that also has this ACL: {@code "allow ann Read,Describe topic orders"}. Without
   * any, the users may do everything.
   */
  public Broker withAcl(String rule) {
    return with("--acl=" + rule);
  }

  /** Returns a broker at this port. The other brokers of a cluster use the following ports. */
  Broker withPort(int port) {
    return with("--listen=127.0.0.1:" + port);
  }

  private Broker with(String option) {
    var all = new ArrayList<>(options);
    all.add(option);
    return withOptions(List.copyOf(all));
  }

  /** Returns a broker of the same class with these {@code eventlog serve} options. */
  Broker withOptions(List<String> all) {
    return new Broker(all);
  }

  /** For {@code bootstrap.servers}: {@code "127.0.0.1:43121"}. */
  public String address() {
    return control().address();
  }

  /** The addresses of all brokers, for clients that start while broker 1 is stopped. */
  public String bootstrapServers() {
    var addresses = new StringJoiner(",");
    for (Json broker : get("/brokers")) addresses.add(broker.fields().get("address").string());
    return addresses.toString();
  }

  /** For {@code schema.registry.url}: {@code "http://127.0.0.1:43121"}. */
  public String schemaRegistryUrl() {
    return "http://" + address();
  }

  /** Applies the fault to matching requests. If several faults match, the oldest applies. */
  public void inject(KafkaFault fault) {
    post("/faults", fault.fields());
  }

  /** Returns the faults that are not used up yet. */
  public List<KafkaFault> faults() {
    return get("/faults").stream().map(KafkaFault::from).toList();
  }

  /** Removes all faults. */
  public void heal() {
    control().call("DELETE", "/faults", null);
  }

  /** Returns the requests received for an API, {@code "Produce"}, in order. Empty: all APIs. */
  public List<KafkaRequest> requests(String api) {
    return get("/requests?api=" + encode(api)).stream().map(KafkaRequest::from).toList();
  }

  /** Creates a topic with Kafka's default configs. */
  public void createTopic(String name, int partitions) {
    createTopic(name, partitions, Map.of());
  }

  /** Creates a topic with Kafka's configs: {@code Map.of("cleanup.policy", "compact")}. */
  public void createTopic(String name, int partitions, Map<String, String> configs) {
    createTopic(name, partitions, configs, -1);
  }

  /** Creates a topic with this number of replicas, or with -1 the default number. */
  public void createTopic(String name, int partitions, Map<String, String> configs, int replicas) {
    var topic = new HashMap<String, Object>(Map.of("name", name, "configs", configs));
    topic.putAll(Map.of("partitions", partitions, "replication_factor", replicas));
    post("/topics", topic);
  }

  /**
   * Appends a record with a string key and value, as a producer would. Rejects a string with an
   * unpaired surrogate, which StringSerializer would replace with "?".
   */
  public RecordMetadata append(ProducerRecord<String, String> record) {
    return append(record, new StringSerializer(), new StringSerializer());
  }

  /** Appends a record, as a producer with these serializers would. */
  public <K, V> RecordMetadata append(
      ProducerRecord<K, V> record, Serializer<K> keys, Serializer<V> values) {
    byte[] body = Json.of(Records.toFields(record, keys, values)).utf8();
    Json appended = control().store("/topics/" + encode(record.topic()), body);
    return Records.toMetadata(record.topic(), appended.elements().getFirst());
  }

  /** Returns the committed records as strings, sorted by partition and offset. */
  public List<ConsumerRecord<String, String>> records(String topic) {
    return records(topic, new StringDeserializer(), new StringDeserializer());
  }

  /** Returns the committed records, decoded with these deserializers. */
  public <K, V> List<ConsumerRecord<K, V>> records(
      String topic, Deserializer<K> keys, Deserializer<V> values) {
    return get("/records?topic=" + encode(topic)).stream()
        .map(record -> Records.from(record, keys, values))
        .toList();
  }

  /** Waits up to 10 s until the topic has at least {@code count} records, and returns them. */
  public List<ConsumerRecord<String, String>> waitFor(String topic, int count) {
    return waitFor(topic, count, DEFAULT_TIMEOUT);
  }

  /** Waits up to {@code timeout}, and then throws AssertionError with the records found. */
  public List<ConsumerRecord<String, String>> waitFor(String topic, int count, Duration timeout) {
    return waitFor(topic, count, timeout, new StringDeserializer(), new StringDeserializer());
  }

  /** Like the other overloads, with these deserializers. */
  public <K, V> List<ConsumerRecord<K, V>> waitFor(
      String topic, int count, Duration timeout, Deserializer<K> keys, Deserializer<V> values) {
    control().await("/wait", Map.of("topic", topic, "count", count), timeout);
    return records(topic, keys, values);
  }

  /**
   * Waits up to 10 s until a consumer group reads its partitions. A record that is appended
   * afterwards reaches the group, even with {@code auto.offset.reset=latest}.
   */
  public void waitForAssignment(String group) {
    waitForAssignment(group, 1);
  }

  /** Also waits until the group has at least this many members. */
  public void waitForAssignment(String group, int members) {
    waitForAssignment(group, members, DEFAULT_TIMEOUT);
  }

  /** Waits up to {@code timeout}, and then throws AssertionError with the state of the group. */
  public void waitForAssignment(String group, int members, Duration timeout) {
    control().await("/wait/assignment", Map.of("group", group, "members", members), timeout);
  }

  /** Waits up to 10 s until a consumer group has committed all records of its topics. */
  public void waitForCommits(String group) {
    waitForCommits(group, DEFAULT_TIMEOUT);
  }

  /** Waits up to {@code timeout}, and then throws AssertionError with the lag of the group. */
  public void waitForCommits(String group, Duration timeout) {
    control().await("/wait/commits", Map.of("group", group), timeout);
  }

  /**
   * Creates the topics and appends the records of a JSON Lines file: <code>
   * {"topic": "orders", "value": "order-1"}</code>.
   */
  public void load(Path file) {
    try {
      Json response = control().store("/records.jsonl", Files.readAllBytes(file));
      Json warning = response.fields().get("warning");
      if (warning != null) {
        System.getLogger("eventlog")
            .log(System.Logger.Level.WARNING, file + ": " + warning.string());
      }
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes the records of these topics, or of all topics, to a file for {@link #load}. */
  public void save(Path file, String... topics) {
    var path = new StringJoiner("&", "/records.jsonl?", "");
    for (String topic : topics) path.add("topic=" + encode(topic));
    try {
      Files.write(file, control().download(path.toString()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Advances time: records expire, members that send no heartbeats are removed, and transactions
   * that have been open for too long are aborted.
   */
  public void advance(Duration by) {
    post("/time", Map.of("advance_ms", by.toMillis()));
  }

  /** Makes another broker the leader of a partition. Clients have to find it. */
  public void moveLeader(String topic, int partition, int broker) {
    post("/leaders", Map.of("topic", topic, "partition", partition, "broker", broker));
  }

  /** Makes another broker the coordinator of a group or of a transactional id. */
  public void moveCoordinator(String key, int broker) {
    post("/coordinators", Map.of("key", key, "broker", broker));
  }

  /**
   * Stops one of the brokers, which are numbered from 1, until {@link #startBroker} or {@link
   * #reset}. It refuses Kafka clients, and others take over its roles.
   */
  public void stopBroker(int broker) {
    post("/brokers/stop", Map.of("broker", broker));
  }

  /** Starts a stopped broker. It is in sync immediately. */
  public void startBroker(int broker) {
    post("/brokers/start", Map.of("broker", broker));
  }

  /**
   * Saves the current topics, records, committed offsets and schemas as the state that each later
   * {@link #reset} restores. Baselines form a stack.
   */
  public void saveBaseline() {
    control().call("POST", "/baselines", null);
  }

  /** Drops the newest baseline. The next {@link #reset} restores the one before it. */
  public void dropBaseline() {
    control().call("DELETE", "/baselines", null);
  }

  /** Restores the newest baseline, or else the initial state. The time is not restored. */
  public synchronized void reset() {
    if (control != null) control.reset();
  }

  /** Throws IllegalStateException if the memory limit has rejected a producer since the reset. */
  synchronized void checkMemoryError() {
    if (control != null) control.checkMemoryError();
  }

  /** Checks for a memory error, and lets other tests use the running broker. */
  synchronized void giveBack() {
    try {
      checkMemoryError();
    } finally {
      if (control != null) control.giveBack();
      control = null;
    }
  }

  /** Makes the brokers exit. */
  synchronized void exit() {
    if (control != null) control.stop();
    control = null;
  }

  /** Takes no lock once the broker runs: a reset holds the lock while it waits for consumers. */
  private Control control() {
    Control running = control;
    return running != null ? running : takeControl();
  }

  private synchronized Control takeControl() {
    if (control == null) control = Control.take(options);
    return control;
  }

  private List<Json> get(String path) {
    return control().call("GET", path, null).elements();
  }

  private Json post(String path, Map<String, ?> fields) {
    return control().call("POST", path, fields);
  }

  private static String encode(String text) {
    return URLEncoder.encode(Json.requireUnicode(text), UTF_8).replace("+", "%20");
  }
}
