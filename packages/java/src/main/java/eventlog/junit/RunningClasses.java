package eventlog.junit;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The test classes that are currently using one broker, and the baselines that each has saved. A
 * broker has one stack of baselines, so a class may save one only if nothing else runs concurrently
 * with it, apart from the classes that enclose it. Not thread-safe.
 */
final class RunningClasses {
  private static final class Entry {
    final ExtensionContext context;
    int baselines;
    String overlapsWith; // the name of a concurrent class or test, or null

    Entry(ExtensionContext context) {
      this.context = context;
    }

    boolean encloses(ExtensionContext other) {
      return other.getUniqueId().startsWith(context.getUniqueId() + "/");
    }
  }

  private final List<Entry> entries = new ArrayList<>(); // in the order in which they started

  boolean isEmpty() {
    return entries.isEmpty();
  }

  boolean contains(ExtensionContext testClass) {
    return find(testClass) != null;
  }

  /** Whether all running classes enclose this class. */
  boolean allEnclose(ExtensionContext testClass) {
    return entries.stream().allMatch(entry -> entry.encloses(testClass));
  }

  /** Registers the start of a class. {@code test} is the running test, or null. */
  void add(ExtensionContext testClass, ExtensionContext test) {
    var entry = new Entry(testClass);
    entry.overlapsWith = noteOverlaps(testClass);
    if (test != null) entry.overlapsWith = test.getDisplayName();
    entries.add(entry);
  }

  /** Registers the end of a class, and returns the number of its baselines. */
  int remove(ExtensionContext testClass) {
    Entry entry = find(testClass);
    entries.remove(entry);
    return entry.baselines;
  }

  /**
   * Marks the classes that run concurrently with a class or test that is starting, and returns the
   * name of one, or null. Throws IllegalStateException if one of them has a baseline.
   */
  String noteOverlaps(ExtensionContext starting) {
    String name = null;
    for (Entry entry : entries) {
      if (entry.encloses(starting)) continue;
      if (entry.baselines > 0) throw overlapError(entry, starting.getDisplayName());
      entry.overlapsWith = starting.getDisplayName();
      name = entry.context.getDisplayName();
    }
    return name;
  }

  /** Throws IllegalStateException if a baseline could contain, or affect, another class's data. */
  void checkNoOverlap() {
    for (Entry entry : entries) {
      if (entry.overlapsWith != null) throw overlapError(entry, entry.overlapsWith);
    }
  }

  boolean hasBaselines() {
    return entries.stream().anyMatch(entry -> entry.baselines > 0);
  }

  /** Attributes a new baseline to the innermost class, if any is running. */
  void pushBaseline() {
    if (!entries.isEmpty()) entries.getLast().baselines++;
  }

  void popBaseline() {
    for (var entry : entries.reversed()) {
      if (entry.baselines == 0) continue;
      entry.baselines--;
      return;
    }
  }

  private Entry find(ExtensionContext testClass) {
    for (Entry entry : entries) {
      if (entry.context.getUniqueId().equals(testClass.getUniqueId())) return entry;
    }
    return null;
  }

  private static IllegalStateException overlapError(Entry entry, String other) {
    return new IllegalStateException(
        entry.context.getDisplayName() + " and " + other + " use the same broker at the same time,"
            + " so a baseline of one would apply to both. Give each class its own broker, or run"
            + " them with @Execution(SAME_THREAD)");
  }
}
