import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptTailer;

/** Reads a whole queue. */
final class Replay {
  private record Pass(Tally tally, long nanos) {}

  private Replay() {}

  /** Repeats the replay to warm up the JIT compiler, and reports the last pass. */
  static void measure(Job job) {
    long deadline = System.nanoTime() + job.maxNanos();
    Pass pass;
    do {
      pass = readAll(job);
    } while (System.nanoTime() < deadline);
    pass.tally().printThroughput(pass.tally().count(), pass.nanos());
  }

  private static Pass readAll(Job job) {
    try (ChronicleQueue queue = Queues.open(job);
        ExcerptTailer tailer = queue.createTailer()) {
      long count = 0;
      long sum = 0;
      long start = System.nanoTime();
      long number;
      while ((number = Queues.readNumber(tailer, job.valueBytes())) != Queues.END_OF_QUEUE) {
        count++;
        sum += number;
      }
      long nanos = System.nanoTime() - start;
      return new Pass(new Tally(count, sum), nanos);
    }
  }
}
