package eventlog.junit;

import com.dylibso.chicory.runtime.ByteArrayMemory;
import com.dylibso.chicory.runtime.Memory;
import com.dylibso.chicory.wasm.types.MemoryLimits;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The part of the JVM's heap that one WebAssembly broker may use. WebAssembly memory never shrinks:
 * after a reset, only the same broker can use it again. Not thread-safe.
 */
final class HeapShare {
  private static final long HEAP = Runtime.getRuntime().maxMemory();

  /** Three quarters of the 2 GB that Chicory can address. */
  private static final long MAX_LIMIT = 3L << 29;

  /** A broker may use this much even if other brokers occupy half of the heap. */
  private static final long MIN_LIMIT = Math.min(HEAP / 16, MAX_LIMIT);

  private static final AtomicLong occupiedByAll = new AtomicLong();

  private long occupied;

  /** Creates a memory that cannot grow beyond three quarters of the heap. */
  static Memory createMemory(MemoryLimits limits) {
    long pages = Math.min(HEAP / 4 * 3 / Memory.PAGE_SIZE, limits.maximumPages());
    return new ByteArrayMemory(new MemoryLimits(limits.initialPages(), (int) pages));
  }

  /** Records the current size of this broker's memory. */
  void setPages(int pages) {
    long bytes = (long) pages * Memory.PAGE_SIZE;
    occupiedByAll.addAndGet(bytes - occupied);
    occupied = bytes;
  }

  /** Whether this broker occupies memory that other brokers may need. */
  boolean isLarge() {
    return occupied > MIN_LIMIT;
  }

  /** Returns the bytes that this broker may allocate: all brokers share half of the heap. */
  long limit() {
    long left = HEAP / 2 - (occupiedByAll.get() - occupied);
    return Math.clamp(left, MIN_LIMIT, MAX_LIMIT);
  }

  /** Returns the error message for records that exceed this limit. */
  static String describe(long limit) {
    String remedy = limit == MAX_LIMIT ? "" : ", or raise -Xmx (maxHeapSize in Gradle)";
    return "the test broker has reached its memory limit of " + (limit >> 20) + " MB. On this"
        + " platform, all brokers share half of the JVM's heap of " + (HEAP >> 20) + " MB. Send"
        + " fewer records between resets" + remedy;
  }
}
