import java.util.Random;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.BytesStore;
import net.openhft.chronicle.bytes.MappedBytesStore;
import net.openhft.chronicle.bytes.SyncMode;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.wire.DocumentContext;

/** How the driver configures, writes and reads a queue. */
final class Queues {
  static final long END_OF_QUEUE = -1;

  /** Keeps the JIT compiler from removing the read of each value's last byte. */
  private static byte lastBytes;

  private Queues() {}

  static ChronicleQueue open(Job job) {
    return ChronicleQueue.singleBuilder(job.directory()).syncMode(syncMode(job)).build();
  }

  /** sync() does nothing with NONE, and SYNC also syncs every chunk that is released. */
  private static SyncMode syncMode(Job job) {
    return job.durable() ? SyncMode.SYNC : SyncMode.NONE;
  }

  /** Checks the mapping that sync() acts on, which exists only after the first append. */
  static void checkSyncMode(Job job, ExcerptAppender appender) {
    SyncMode actual = ((MappedBytesStore) appender.wire().bytes().bytesStore()).syncMode();
    if (actual != syncMode(job)) {
      throw new IllegalStateException("the sync mode is " + actual + ", expected " + syncMode(job));
    }
  }

  /** Returns an off-heap value, which Chronicle copies fastest. */
  static BytesStore<?, ?> incompressibleValue(int size) {
    byte[] random = new byte[size];
    new Random(1).nextBytes(random);
    return Bytes.allocateDirect(size).write(random);
  }

  static void append(ExcerptAppender appender, long number, BytesStore<?, ?> value) {
    value.writeLong(0, number);
    appender.writeBytes(value);
  }

  /** Reads the next record in place. Returns its number, or END_OF_QUEUE. */
  static long readNumber(ExcerptTailer tailer, int valueBytes) {
    try (DocumentContext document = tailer.readingDocument()) {
      if (!document.isPresent()) {
        return END_OF_QUEUE;
      }
      Bytes<?> value = document.wire().bytes();
      if (value.readRemaining() != valueBytes) {
        throw new IllegalStateException(
            "a record has " + value.readRemaining() + " bytes, expected " + valueBytes);
      }
      lastBytes ^= value.readByte(value.readPosition() + valueBytes - 1);
      return value.readLong();
    }
  }
}
