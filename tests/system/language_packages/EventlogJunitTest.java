import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import eventlog.junit.Broker;
import eventlog.junit.KafkaBroker;
import eventlog.junit.KafkaExtension;
import eventlog.junit.KafkaFault;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests of eventlog-junit beyond what the examples cover. */
@ExtendWith(KafkaExtension.class)
class EventlogJunitTest {
  private ExtensionContext context;

  @RegisterExtension final BeforeEachCallback keepContext = current -> context = current;

  /** A program that uses a broker until it is killed. */
  public static void main(String[] arguments) throws InterruptedException {
    System.out.println(new KafkaBroker().address());
    Thread.sleep(60_000);
  }

  /** Runs a class in a new JVM with these options. */
  static Process start(Class<?> main, String... options) throws IOException {
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    command.add("-Dos.arch=" + System.getProperty("os.arch"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return new ProcessBuilder(command).start();
  }

  @Test
  void aKilledJvmLeavesNoBrokerOrFiles(@TempDir Path folder) throws Exception {
    Process run = start(EventlogJunitTest.class, "-Djava.io.tmpdir=" + folder);
    String address = run.inputReader().readLine();
    run.destroyForcibly().waitFor();
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    for (int tries = 0; tries < 1200 && listens(port); tries++) Thread.sleep(50);
    assertTrue(!listens(port));
    try (var files = Files.list(folder)) {
      assertEquals(List.of(), files.toList());
    }
  }

  private static boolean listens(int port) {
    try (var socket = new Socket("127.0.0.1", port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void anUnsupportedArchitectureUsesWebAssembly() throws Exception {
    Process run = start(EventlogJunitTest.class, "-Dos.arch=riscv64");
    String address = run.inputReader().readLine();
    assertTrue(listens(Integer.parseInt(address.substring("127.0.0.1:".length()))));
    assertEquals(0, run.children().count());
    run.destroyForcibly();
  }

  @Test
  void waitForReturnsTheRecordsOrReportsWhatArrived(KafkaBroker broker) {
    CompletableFuture.runAsync(() -> broker.append(new ProducerRecord<>("bills", "für 5 €")));
    assertEquals("für 5 €", broker.waitFor("bills", 1, Duration.ofMinutes(1)).get(0).value());
    var error =
        assertThrows(AssertionError.class, () -> broker.waitFor("bills", 2, Duration.ofMillis(50)));
    assertEquals(
        "bills has 1 record after 50 ms, expected 2\n"
            + "  partition 0, offset 0: key null, value \"für 5 €\"\nno other topic has records",
        error.getMessage());
  }

  @Test
  void savedRecordsCanBeLoaded(KafkaBroker broker, @TempDir Path folder) throws Exception {
    Path file = folder.resolve("orders.jsonl");
    broker.append(new ProducerRecord<>("orders", "für 5 € 🎉"));
    broker.append(new ProducerRecord<>("bills", "bill-1"));
    broker.save(file, "orders");
    broker.save(folder.resolve("all.jsonl"));
    assertEquals(2, Files.readAllLines(folder.resolve("all.jsonl")).size());
    broker.reset();
    broker.load(file);
    assertEquals("für 5 € 🎉", broker.records("orders").get(0).value());
    assertEquals(List.of(), broker.records("bills"));
    Files.writeString(file, "\ufeff\r\n{}");
    var error = assertThrows(IllegalArgumentException.class, () -> broker.load(file));
    assertTrue(error.getMessage().startsWith(file + ": line 2"), error.getMessage());
  }

  @Test
  void aStartupFailureIncludesTheReason() {
    var broker = new KafkaBroker().withTopic("my orders", 1);
    var error = assertThrows(IllegalStateException.class, broker::address);
    assertTrue(error.getMessage().contains("topic name \"my orders\""), error.getMessage());
  }

  @Test
  void aRejectedRequestIncludesTheReason(KafkaBroker broker) {
    var fault = KafkaFault.on("Prodduce").error("NOT_LEADER_OR_FOLLOWER");
    var error = assertThrows(IllegalArgumentException.class, () -> broker.inject(fault));
    assertEquals("unknown Kafka API: Prodduce", error.getMessage());
  }

  @Test
  void faultsRemainUntilHealed(KafkaBroker broker) {
    var fault =
        KafkaFault.on("Fetch")
            .topic("orders")
            .clientId("the \"shop\"\n")
            .times(Integer.MAX_VALUE)
            .error("CORRUPT_MESSAGE")
            .delay(Duration.ofDays(30))
            .disconnect(true)
            .broker(1);
    broker.inject(fault);
    assertEquals(List.of(fault), broker.faults());
    broker.heal();
    assertEquals(List.of(), broker.faults());
  }

  @Test
  void recordsRoundTripWithAllFields(KafkaBroker broker) {
    String text = "a \"quoted\\\" $1 line\n\t\u0001 – 🎉";
    var headers = new ProducerRecord<>("texts", 0, 1_700_000_000_000L, text, text).headers();
    headers.add("by", text.getBytes(UTF_8)).add("by", new byte[] {-1}).add("to", null);
    var sent = new ProducerRecord<>("texts", 0, 1_700_000_000_000L, text, text, headers);
    assertEquals(0, broker.append(sent).offset());
    assertEquals(1, broker.append(new ProducerRecord<>("texts", 0, null, null)).offset());

    var records = broker.records("texts");
    assertEquals(2, records.size());
    var first = records.get(0);
    assertEquals(text, first.key());
    assertEquals(text, first.value());
    assertEquals(1_700_000_000_000L, first.timestamp());
    assertEquals(headers, first.headers());
    assertNull(records.get(1).key());
    assertNull(records.get(1).value());
  }

  @Test
  void recordsCanBeBytes(KafkaBroker broker) {
    byte[] value = {0, -1, 34, 92};
    var bytes = new ByteArraySerializer();
    broker.append(new ProducerRecord<>("avro", value), bytes, bytes);
    var records =
        broker.records("avro", new ByteArrayDeserializer(), new ByteArrayDeserializer());
    assertArrayEquals(value, records.get(0).value());
  }

  @Test
  void returnedRecordsCanBeAppendedAgain(KafkaBroker broker) {
    var empty = new ProducerRecord<>("texts", 0, 0L, "", "");
    empty.headers().add("", new byte[0]).add("", null).add("", new byte[0]);
    broker.append(empty);
    var read = broker.records("texts").get(0);
    broker.append(
        new ProducerRecord<>(
            "copy", read.partition(), read.timestamp(), read.key(), read.value(), read.headers()));
    var copy = broker.records("copy").get(0);
    assertEquals(
        List.of(0L, "", "", empty.headers()),
        List.of(copy.timestamp(), copy.key(), copy.value(), copy.headers()));
  }

  @Test
  void theTopicDeterminesTheMaximumRecordSize(KafkaBroker broker) {
    String value = "x".repeat(3_000_000);
    assertRejected("3000", () -> broker.append(new ProducerRecord<>("small", value)));
    broker.createTopic("large", 1, Map.of("max.message.bytes", "4000000"));
    broker.append(new ProducerRecord<>("large", value));
    assertTrue(value.equals(broker.records("large").get(0).value()));
  }

  private static void assertRejected(String reason, Executable call) {
    var error = assertThrows(IllegalArgumentException.class, call);
    assertTrue(error.getMessage().contains(reason), error.getMessage());
  }

  @Test
  void textThatUtf8CannotRepresentIsRejected(KafkaBroker broker) {
    String half = "a🎉".substring(0, 2);
    var withHeader = new ProducerRecord<String, String>("texts", "");
    withHeader.headers().add(half, null);
    for (var record :
        List.of(
            withHeader,
            new ProducerRecord<>("texts", half, ""),
            new ProducerRecord<>("texts", "", half),
            new ProducerRecord<>(half, "", ""))) {
      assertRejected("unpaired surrogate at index 1", () -> broker.append(record));
    }
    assertEquals(List.of(), broker.records("texts"));
  }

  @Test
  void anInvalidTopicNameIsReportedUnchanged(KafkaBroker broker) {
    assertRejected("\"my orders\"", () -> broker.append(new ProducerRecord<>("my orders", "")));
  }

  @Test
  void aHeaderKeyThatIsNotUtf8IsReadAsByAConsumer(KafkaBroker broker, @TempDir Path folder)
      throws IOException {
    String line = "{'topic': 'texts', 'value': '', 'headers': [[{'base64': 'Yf8='}, 'b']]}";
    broker.load(Files.writeString(folder.resolve("texts.jsonl"), line.replace('\'', '"')));
    assertEquals("a\ufffd", broker.records("texts").get(0).headers().toArray()[0].key());
  }

  @Test
  void aTimeoutOutOfRangeIsRejectedByTheBroker(KafkaBroker broker) {
    for (var timeout :
        List.of(Duration.ofDays(30), Duration.ofDays(-1), ChronoUnit.FOREVER.getDuration())) {
      assertRejected("at most one hour", () -> broker.waitFor("bills", 1, timeout));
    }
  }

  @Test
  void waitsForAGroupReportItsState(KafkaBroker broker) {
    broker.append(new ProducerRecord<>("orders", "order-1"));
    broker.append(new ProducerRecord<>("orders", "order-2"));
    try (var billing = new Billing(broker.address())) {
      billing.bill();
      broker.waitForAssignment("billing");
      var error =
          assertThrows(
              AssertionError.class, () -> broker.waitForAssignment("billing", 2, Duration.ZERO));
      assertTrue(error.getMessage().contains("1 of 2 members"), error.getMessage());
      error =
          assertThrows(AssertionError.class, () -> broker.waitForCommits("billing", Duration.ZERO));
      assertTrue(error.getMessage().contains("committed offset 1"), error.getMessage());
      billing.bill();
      broker.waitForCommits("billing");
    }
  }

  /**
   * If the first batch after a reset failed and the second was stored, an idempotent producer would
   * retry the first forever, because its sequence number would be out of order.
   */
  @Test
  void aResetFailsNoRequestOfARunningProducer(KafkaBroker broker) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", broker.address());
    var strings = new StringSerializer();
    try (var producer = new KafkaProducer<>(config, strings, strings)) {
      producer.send(new ProducerRecord<>("bills", "bill-1")).get();
      broker.reset();
      broker.reset();
      assertEquals(0, producer.send(new ProducerRecord<>("bills", "bill-2")).get().offset());
    }
    assertEquals(1, broker.requests("Produce").size());
  }

  @Test
  void autoCreatedTopicsHaveNumPartitions() {
    var broker = new Broker().withNumPartitions(3);
    assertEquals(2, broker.append(new ProducerRecord<>("orders", 2, "", "")).partition());
    assertRejected("partition", () -> broker.append(new ProducerRecord<>("orders", 3, "", "")));
  }

  @Test
  void autoCreationCanBeTurnedOff() {
    var broker = new Broker().withoutAutoCreateTopics();
    var config = Map.<String, Object>of("bootstrap.servers", broker.address(), "max.block.ms", 1000);
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(config, text, text)) {
      assertThrows(Exception.class, () -> producer.send(new ProducerRecord<>("ordres", "v")).get());
    }
    broker.createTopic("ordres", 1); // fails if the topic exists
  }

  /** Kills the broker process that has this topic among its options. */
  private static void killBroker(String topic) {
    var process =
        ProcessHandle.current()
            .children()
            .filter(child -> child.info().commandLine().orElse("").contains("--topic=" + topic))
            .findAny();
    assumeTrue(process.isPresent(), "a WebAssembly broker has no process");
    process.get().destroyForcibly();
    process.get().onExit().join();
  }

  @Test
  void eachCallReportsTheExitOfTheBroker() {
    var broker = new Broker().withTopic("killed-in-use", 1);
    broker.heal();
    killBroker("killed-in-use");
    for (int call = 0; call < 2; call++) {
      var error = assertThrows(IllegalStateException.class, broker::heal);
      assertEquals("the broker has exited: (exit code 137)", error.getMessage());
    }
  }

  @Test
  void anIdleBrokerThatHasExitedIsReplaced() {
    var broker = new KafkaBroker().withTopic("killed-when-idle", 1);
    broker.beforeEach(context);
    broker.heal();
    broker.afterEach(context);
    killBroker("killed-when-idle");
    assertEquals(List.of(), broker.records("orders"));
  }

  @Test
  void testsThatRunAtTheSameTimeCannotShareABroker() {
    var broker = new KafkaBroker();
    broker.beforeEach(context);
    var error = assertThrows(IllegalStateException.class, () -> broker.beforeEach(context));
    assertTrue(error.getMessage().startsWith("testsThatRun"), error.getMessage());
    broker.afterEach(context);
    broker.beforeEach(context);
  }

  /** A Spring application needs this, because it keeps running across tests. */
  @Nested
  @Execution(ExecutionMode.SAME_THREAD)
  class AStaticField {
    @RegisterExtension static final KafkaBroker broker = new KafkaBroker().withTopic("orders", 4);
    private static final String ADDRESS = broker.address();

    @RepeatedTest(2)
    void hasOneAddressAndIsEmptyForEachTest() {
      assertEquals(ADDRESS, broker.address());
      assertEquals(List.of(), broker.records("orders"));
      broker.append(new ProducerRecord<>("orders", 3, null, "order-1"));
    }
  }

  @Nested
  @Execution(ExecutionMode.SAME_THREAD)
  class AMethodBeforeAll {
    private static String address;

    @BeforeAll
    static void startProgram(KafkaBroker broker) {
      address = broker.address();
      broker.append(new ProducerRecord<>("orders", "order-1"));
    }

    @RepeatedTest(2)
    void sharesItsBrokerWithEachTest(KafkaBroker broker) {
      assertEquals(address, broker.address());
      assertEquals(List.of(), broker.records("orders"));
      broker.append(new ProducerRecord<>("orders", "order-2"));
    }
  }

  @Test
  void eachTestHasItsOwnBroker(KafkaBroker broker) {
    assertNotEquals(new KafkaBroker().address(), broker.address());
  }
}
