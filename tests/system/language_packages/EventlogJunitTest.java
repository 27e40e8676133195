import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import eventlog.junit.KafkaBroker;
import eventlog.junit.KafkaExtension;
import eventlog.junit.KafkaFault;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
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

  private static Process start(String... options) throws IOException {
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    command.add("-Dos.arch=" + System.getProperty("os.arch"));
    command.addAll(List.of(options));
    // Use an argument file: Java 17 encodes arguments in file.encoding, which a test may change.
    Path path = Files.createTempFile(Path.of("target"), "path", "");
    Files.writeString(path, "-cp '" + System.getProperty("java.class.path") + "'");
    command.addAll(List.of("@" + path, "EventlogJunitTest"));
    return new ProcessBuilder(command).start();
  }

  @Test
  void aKilledJvmLeavesNoBrokerOrFiles(@TempDir Path folder) throws Exception {
    Process run = start("-Djava.io.tmpdir=" + folder);
    String address = run.inputReader().readLine();
    run.destroyForcibly().waitFor();
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    for (int tries = 0; tries < 100 && listens(port); tries++) Thread.sleep(50);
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
    Process run = start("-Dos.arch=riscv64");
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
