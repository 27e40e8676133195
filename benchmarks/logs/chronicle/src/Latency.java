import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import net.openhft.chronicle.bytes.BytesStore;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;

/** The latency between two processes. On Linux, all processes share System.nanoTime's clock. */
final class Latency {
  /** Enough for the JIT compilers of both processes. */
  private static final int WARM_UP_RECORDS = 300_000;

  private static final long WARM_UP_NUMBER = 0;
  private static final long CATCH_UP_MILLIS = 700;
  private static final long SEND_INTERVAL_NANOS = 200_000;

  private Latency() {}

  static void send(Job job) throws IOException, InterruptedException {
    try (ChronicleQueue queue = Queues.open(job);
        ExcerptAppender appender = queue.createAppender()) {
      BytesStore<?, ?> value = Queues.incompressibleValue(job.valueBytes());
      Queues.append(appender, WARM_UP_NUMBER, value); // creates the file that the receiver maps
      Queues.checkSyncMode(job, appender);
      System.out.println("ready");
      waitForEmptyLine();
      for (int i = 0; i < WARM_UP_RECORDS; i++) {
        Queues.append(appender, WARM_UP_NUMBER, value);
      }
      Thread.sleep(CATCH_UP_MILLIS);
      for (int i = 0; i < job.maxRecords(); i++) {
        LockSupport.parkNanos(SEND_INTERVAL_NANOS);
        Queues.append(appender, System.nanoTime(), value);
      }
      waitForEmptyLine();
    }
  }

  static void receive(Job job) {
    try (ChronicleQueue queue = Queues.open(job);
        ExcerptTailer tailer = queue.createTailer()) {
      long[] latencies = new long[job.maxRecords()];
      System.out.println("ready");
      int count = 0;
      while (count < latencies.length) {
        long sent = Queues.readNumber(tailer, job.valueBytes());
        if (sent != Queues.END_OF_QUEUE && sent != WARM_UP_NUMBER) {
          latencies[count++] = System.nanoTime() - sent;
        }
      }
      Arrays.sort(latencies);
      long median = latencies[count / 2];
      long p99 = latencies[count * 99 / 100];
      System.out.println("= " + count + " " + median + " " + p99);
    }
  }

  private static void waitForEmptyLine() throws IOException {
    if (System.in.read() != '\n') {
      throw new IOException("expected an empty line on stdin");
    }
  }
}
