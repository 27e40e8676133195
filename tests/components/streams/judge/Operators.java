import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.EmitStrategy;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.Joined;
import org.apache.kafka.streams.kstream.KGroupedTable;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.SlidingWindows;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TableJoined;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.Windows;
import org.apache.kafka.streams.kstream.internals.TimeWindow;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;

/** The topologies of more_topologies.cc in Kafka Streams. */
final class Operators {
  private static final Serde<String> TEXT = Judge.TEXT;
  private static final Serde<Long> NUMBER = Judge.NUMBER;

  private final Judge in;

  Operators(Judge judge) {
    in = judge;
  }

  void addAll() {
    globalTable();
    topics();
    streamJoins();
    tableJoins();
    groupedTables();
    slidingWindows();
    heldBack();
    versions();
    cogroup();
    scans();
  }

  private static Duration seconds(double seconds) {
    return Judge.seconds(seconds);
  }

  private static <V> Materialized<String, V, KeyValueStore<Bytes, byte[]>> store(
      String name, Serde<V> value) {
    return Materialized.<String, V, KeyValueStore<Bytes, byte[]>>as(name)
        .withKeySerde(TEXT)
        .withValueSerde(value);
  }

  private <V> void tellWindows(KTable<Windowed<String>, V> table, String topic, Serde<V> value) {
    in.tell(table.toStream(), topic, Judge.windowed(TEXT), value);
  }

  private static String keyIn(String value) {
    if (value == null || value.charAt(1) >= '8') return null;
    return "" + (char) ('a' + (value.charAt(1) - '0') % 5);
  }

  private static KGroupedTable<String, String> byValue(KTable<String, String> table, String name) {
    return table.groupBy(
        (key, value) -> KeyValue.pair(value.substring(0, 2), key), Grouped.with(name, TEXT, TEXT));
  }

  private void tellGroups(KTable<String, String> table, String name, String topic) {
    in.tell(byValue(table, name).count(store(name, NUMBER)).toStream(), topic, TEXT, NUMBER);
  }

  private static String without(String soFar, String value) {
    return Judge.append(soFar, "~" + value);
  }

  private static String append(String key, String value, String soFar) {
    return Judge.append(soFar, value);
  }

  private static String appendOrForget(String key, String value, String soFar) {
    return value.startsWith("v0") ? null : Judge.append(soFar, value);
  }

  private void globalTable() {
    var global = in.builder.globalTable("global", Consumed.with(TEXT, TEXT));
    in.tell(in.left.join(global, (key, value) -> keyIn(value), Judge::pair), "global-join");
    in.tell(
        in.left.leftJoin(global, (key, value) -> keyIn(value), Judge::pair), "global-left-join");
  }

  private void topics() {
    KStream<String, String> timed =
        in.builder.stream(
            "timed",
            Consumed.with(TEXT, TEXT)
                .withTimestampExtractor(
                    (record, before) ->
                        record.value() instanceof String value
                            ? Long.parseLong(value.substring(value.indexOf('@') + 1))
                            : record.timestamp()));
    in.tell(timed, "own-time");
    tellWindows(
        timed
            .filter((key, value) -> value != null)
            .groupByKey()
            .windowedBy(TimeWindows.ofSizeAndGrace(seconds(10), seconds(3)))
            .count(Judge.windowStore("own-time-windows", NUMBER)),
        "own-time-windows", NUMBER);
    var many = in.builder.stream(Pattern.compile("many\\..*"), Consumed.with(TEXT, TEXT));
    in.tell(many.groupByKey().reduce(Judge::append, store("pattern", TEXT)).toStream(), "pattern");
    many.to(
        (key, value, context) ->
            value != null && Judge.isLarge(value) ? "chosen-large" : "chosen-small");
    in.tell(timed.merge(many).merge(in.right), "one-task");
  }

  private void streamJoins() {
    var windows = JoinWindows.ofTimeDifferenceAndGrace(seconds(1), seconds(15)).after(seconds(3));
    in.tell(
        in.left.leftJoin(in.right, Judge::pair, windows, Judge.joined("left-pairs")),
        "unjoined-left");
    in.tell(
        in.left.outerJoin(in.right, Judge::pair, windows, Judge.joined("outer-pairs")),
        "unjoined-outer");
    var turned = JoinWindows.ofTimeDifferenceAndGrace(seconds(4), seconds(15)).after(seconds(0));
    in.tell(
        in.right.outerJoin(in.left, Judge::pair, turned, Judge.joined("turned-pairs")),
        "unjoined-turned");
  }

  private void tableJoins() {
    var left = in.table1.leftJoin(in.table2, Judge::pair);
    var outer =
        in.table1.filter((key, value) -> Judge.isLarge(value)).outerJoin(in.table2, Judge::pair);
    in.tell(left.toStream(), "tables-left");
    in.tell(outer.toStream(), "tables-outer");
    in.tell(in.left.leftJoin(outer, Judge::pair), "join-tables-outer");
    tellGroups(outer, "outer-groups", "tables-outer-groups");
    var own = in.table1.join(in.table1.mapValues(value -> value + "!"), Judge::pair);
    tellGroups(own, "self-groups", "tables-self-groups");
    KTable<String, String> foreign =
        in.table1.join(
            in.table2,
            (String value) -> keyIn(value),
            Judge::pair,
            TableJoined.as("own-foreign"),
            store("own-foreign", TEXT));
    in.tell(foreign.toStream(), "foreign-key");
    tellGroups(foreign, "foreign-groups", "foreign-key-groups");
    KTable<String, String> foreignLeft =
        in.table1.leftJoin(
            in.table2.filter((key, value) -> Judge.isLarge(value)),
            (String value) -> keyIn(value),
            Judge::pair,
            TableJoined.as("own-foreign-left"),
            store("own-foreign-left", TEXT));
    in.tell(foreignLeft.toStream(), "foreign-key-left");
  }

  private void groupedTables() {
    tellGroups(in.table1, "groups", "groups");
    in.tell(
        byValue(in.table1, "groups-reduce")
            .reduce(Judge::append, Operators::without, store("groups-reduce", TEXT))
            .toStream(),
        "groups-reduce");
    in.tell(
        in.table2
            .groupBy(KeyValue::pair, Grouped.with("groups-aggregate", TEXT, TEXT))
            .aggregate(
                () -> "<",
                Operators::appendOrForget,
                (key, value, soFar) -> without(soFar, value),
                store("groups-aggregate", TEXT))
            .toStream(),
        "groups-aggregate");
    var grouped = in.values.groupByKey();
    in.tell(
        grouped.aggregate(() -> "<", Operators::appendOrForget, store("forget", TEXT)).toStream(),
        "forget");
    tellWindows(
        grouped
            .windowedBy(TimeWindows.ofSizeAndGrace(seconds(30), seconds(3)))
            .aggregate(
                () -> "<", Operators::appendOrForget, Judge.windowStore("forget-windows", TEXT)),
        "forget-windows", TEXT);
  }

  private void slidingWindows() {
    var grouped = in.values.groupByKey();
    var windows = SlidingWindows.ofTimeDifferenceAndGrace(seconds(10), seconds(3));
    tellWindows(
        grouped
            .windowedBy(windows)
            .aggregate(() -> "<", Operators::append, Judge.windowStore("sliding", TEXT)),
        "sliding", TEXT);
    in.tell(
        in.values
            .groupBy(
                (key, value) -> Judge.isLarge(value),
                Grouped.with("sliding-reduce", Serdes.Boolean(), TEXT))
            .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(seconds(2), seconds(20)))
            .reduce(Judge::append, Judge.windowStore("sliding-reduce", TEXT))
            .toStream(),
        "sliding-reduce", Judge.windowed(Serdes.Boolean()), TEXT);
    tellWindows(
        grouped
            .windowedBy(windows)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(Judge.windowStore("final-sliding", NUMBER)),
        "final-sliding", NUMBER);
    tellWindows(
        grouped.windowedBy(new OffsetWindows()).count(Judge.windowStore("offset", NUMBER)),
        "offset", NUMBER);
  }

  /** Ten-second windows with a four-second offset, which Kafka Streams does not provide. */
  private static final class OffsetWindows extends Windows<TimeWindow> {
    @Override
    public Map<Long, TimeWindow> windowsFor(long time) {
      long start = time - (time - 4000) % size();
      return Map.of(start, new TimeWindow(start, start + size()));
    }

    @Override
    public long size() {
      return 10_000;
    }

    @Override
    public long gracePeriodMs() {
      return 3000;
    }
  }

  private void heldBack() {
    var held =
        in.table1.suppress(
            Suppressed.<String>untilTimeLimit(seconds(20), Suppressed.BufferConfig.unbounded())
                .withName("own-held"));
    in.tell(held.toStream(), "suppress");
    in.tell(in.left.leftJoin(held, Judge::pair), "join-suppressed");
    in.tell(
        in.left
            .groupByKey()
            .count(store("to-hold", NUMBER))
            .suppress(
                Suppressed.<String>untilTimeLimit(
                        seconds(8), Suppressed.BufferConfig.maxRecords(3).emitEarlyWhenFull())
                    .withName("own-few"))
            .toStream(),
        "suppress-few", TEXT, NUMBER);
  }

  private void versions() {
    KTable<String, String> table =
        in.builder.table(
            "versioned",
            Consumed.with(TEXT, TEXT),
            Materialized.as(Stores.persistentVersionedKeyValueStore("own-versions", seconds(10))));
    in.tell(table.toStream(), "versions");
    in.tell(table.filter((key, value) -> Judge.isLarge(value)).toStream(), "versions-filter");
    in.tell(in.left.leftJoin(table, Judge::pair), "versions-join");
    in.tell(
        in.left.join(table.mapValues(value -> value + "!"), Judge::pair),
        "versions-join-map-values");
    in.tell(
        in.right.leftJoin(
            table, Judge::pair, Joined.with(TEXT, TEXT, TEXT, "own-waiting", seconds(4))),
        "versions-grace");
    in.tell(table.outerJoin(in.table2, Judge::pair).toStream(), "versions-tables");
    tellGroups(table, "version-groups", "versions-groups");
  }

  private void cogroup() {
    var numbers =
        in.right.filter((key, value) -> value != null).mapValues(value -> (long) value.charAt(1));
    var both =
        in.values
            .groupByKey()
            .cogroup(Operators::append)
            .cogroup(
                numbers.groupByKey(Grouped.with(TEXT, NUMBER)),
                (key, number, soFar) -> Judge.append(soFar, "" + number));
    in.tell(both.aggregate(() -> "<", store("cogroup", TEXT)).toStream(), "cogroup");
    tellWindows(
        both.windowedBy(TimeWindows.ofSizeAndGrace(seconds(10), seconds(15)))
            .aggregate(() -> "<", Judge.windowStore("cogroup-windows", TEXT)),
        "cogroup-windows", TEXT);
    tellWindows(
        both.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(seconds(5), seconds(15)))
            .aggregate(() -> "<", Judge.windowStore("cogroup-sliding", TEXT)),
        "cogroup-sliding", TEXT);
    in.tell(
        both.windowedBy(SessionWindows.ofInactivityGapAndGrace(seconds(5), seconds(15)))
            .aggregate(
                () -> "<",
                (key, one, other) -> Judge.pair(one, other),
                Judge.sessionStore("cogroup-sessions", TEXT))
            .toStream(),
        "sessions-cogroup", Judge.session(TEXT), TEXT);
  }

  private void scans() {
    in.builder.addStateStore(
        Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("scanned"), TEXT, TEXT));
    var scanned = in.right.processValues(KeyScans::new, "scanned");
    in.tell(scanned, "scans");
    in.tell(
        scanned.groupByKey().count(store("scans", NUMBER)).toStream(), "scans-count", TEXT, NUMBER);
    in.builder.addStateStore(
        Stores.windowStoreBuilder(
            Stores.persistentWindowStore("seconds", Duration.ofDays(9), seconds(1), false),
            TEXT,
            TEXT));
    var results = in.right.process(WindowScans::new, "seconds");
    in.tell(results.filter((key, value) -> key.equals("often")), "window-scans-often");
    in.tell(results.filter((key, value) -> key.equals("rarely")), "window-scans-rarely");
    in.tell(results.filter((key, value) -> key.length() < 3), "window-scans");
  }

  /** Stores each value under key + value, and emits the results of scans. */
  private static final class KeyScans extends ContextualFixedKeyProcessor<String, String, String> {
    @Override
    public void process(FixedKeyRecord<String, String> record) {
      String key = record.key();
      String value = record.value();
      if (value == null) {
        context().forward(record);
        return;
      }
      KeyValueStore<String, String> store = context().getStateStore("scanned");
      if (Judge.isLarge(value)) {
        store.put(key + value, value);
      } else {
        store.delete(key + "v" + (char) (value.charAt(1) + 5));
      }
      var found = new StringBuilder();
      note(key.isEmpty() ? store.all() : store.prefixScan(key, TEXT.serializer()), found);
      found.append("|");
      note(store.range(key + value, "cv7"), found);
      context().forward(record.withValue(found.toString()));
    }

    private static void note(KeyValueIterator<String, String> entries, StringBuilder found) {
      try (entries) {
        while (entries.hasNext()) {
          if (found.append(entries.next().key).append(",").length() >= 40) return;
        }
      }
    }
  }

  /** Stores each value in a one-second window. Sets the time and headers of its results. */
  private static final class WindowScans
      extends ContextualProcessor<String, String, String, String> {
    private WindowStore<String, String> store;

    @Override
    public void init(ProcessorContext<String, String> context) {
      super.init(context);
      store = context.getStateStore("seconds");
      context.schedule(seconds(7), PunctuationType.STREAM_TIME, now -> count("often", now, 7));
      context.schedule(seconds(60), PunctuationType.STREAM_TIME, now -> count("rarely", now, 60));
    }

    @Override
    public void process(Record<String, String> record) {
      if (record.value() == null) return;
      long second = record.timestamp() / 1000 * 1000;
      store.put(record.key(), record.value(), second);
      var found = new StringBuilder();
      try (var windows = store.fetch(record.key(), second - 30_000, second + 2000)) {
        windows.forEachRemaining(
            window -> found.append(window.value).append((second - window.key) / 1000).append(","));
      }
      var headers = new RecordHeaders().add("trace", record.value().getBytes(UTF_8));
      context().forward(new Record<>(record.key(), found.toString(), second, headers));
    }

    private void count(String name, long now, int back) {
      int count = 0;
      Instant end = Instant.ofEpochMilli(now);
      try (var windows = store.fetchAll(end.minusSeconds(back), end)) {
        for (; windows.hasNext(); windows.next()) ++count;
      }
      context().forward(new Record<>(name, "" + count, now));
    }
  }
}
