import net.openhft.chronicle.bytes.BytesStore;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;

/** Appends numbered records on several threads, in the same way as the other drivers. */
final class Appends {
  /** Reading the clock for every record would be a large part of an append without fsync. */
  private static final int RECORDS_PER_CLOCK_READ = 64;

  private static final int COMPILER_WARM_UP_ROUNDS = 4;

  private Appends() {}

  /** The usual warm-up is too short for the JIT compiler, so this one fills a separate queue. */
  static void warmUpCompiler(Job job) throws InterruptedException {
    int records = job.durable() ? 50_000 : 250_000;
    String directory = job.directory() + "-warm";
    Job warmUp = new Job("append", directory, 100, 1, false, records, 1_000_000_000);
    try (ChronicleQueue queue = Queues.open(warmUp)) {
      for (int round = 0; round < COMPILER_WARM_UP_ROUNDS; round++) {
        runPhase(warmUp, queue, 0, warmUp.maxRecords(), warmUp.maxNanos());
      }
    }
  }

  static void measure(Job job) throws InterruptedException {
    try (ChronicleQueue queue = Queues.open(job)) {
      Tally warmUp = runPhase(job, queue, 0, job.maxRecords() / 4, job.maxNanos() / 4);
      long firstNumber = (long) job.threads() * job.maxRecords();
      long start = System.nanoTime();
      Tally timed = runPhase(job, queue, firstNumber, job.maxRecords(), job.maxNanos());
      long nanos = System.nanoTime() - start;
      warmUp.plus(timed).printThroughput(timed.count(), nanos);
    }
  }

  private static Tally runPhase(
      Job job, ChronicleQueue queue, long firstNumber, long maxRecords, long maxNanos)
      throws InterruptedException {
    long deadline = System.nanoTime() + maxNanos;
    long perThread = maxRecords / job.threads();
    Thread[] threads = new Thread[job.threads()];
    Tally[] tallies = new Tally[job.threads()];
    for (int i = 0; i < threads.length; i++) {
      int index = i;
      long first = firstNumber + index * maxRecords;
      threads[index] =
          new Thread(() -> tallies[index] = runThread(job, queue, first, perThread, deadline));
      threads[index].start();
    }
    for (Thread thread : threads) {
      thread.join();
    }
    Tally total = new Tally(0, 0);
    for (Tally tally : tallies) {
      total = total.plus(tally);
    }
    return total;
  }

  private static Tally runThread(
      Job job, ChronicleQueue queue, long firstNumber, long maxRecords, long deadline) {
    try (ExcerptAppender appender = queue.createAppender()) {
      BytesStore<?, ?> value = Queues.incompressibleValue(job.valueBytes());
      long count = 0;
      long sum = 0;
      for (; count < maxRecords; count++) {
        boolean readsClock = job.durable() || count % RECORDS_PER_CLOCK_READ == 0;
        if (readsClock && System.nanoTime() > deadline) {
          break;
        }
        Queues.append(appender, firstNumber + count, value);
        if (job.durable()) {
          appender.sync();
        }
        sum += firstNumber + count;
      }
      if (count > 0) {
        Queues.checkSyncMode(job, appender);
      }
      return new Tally(count, sum);
    }
  }
}
