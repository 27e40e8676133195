import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Branched;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.EmitStrategy;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Named;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.WindowedSerdes;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.test.TestRecord;

/**
 * Runs the topologies of basic_topologies.cc and of Operators in Kafka Streams. Reads the records
 * that judge.cc generated, and writes the results in the same format.
 */
final class Judge {
  /** With the default retention, Kafka Streams expires windows before it emits them. */
  static final Duration RETENTION = Duration.ofHours(5);

  static final Serde<String> TEXT = Serdes.String();
  static final Serde<Long> NUMBER = Serdes.Long();
  static final Serde<Double> DECIMAL = Serdes.Double();

  final StreamsBuilder builder = new StreamsBuilder();
  final KStream<String, String> left = builder.stream("left", Consumed.with(TEXT, TEXT));
  final KStream<String, String> right = builder.stream("right", Consumed.with(TEXT, TEXT));
  final KStream<String, String> values = left.filter((key, value) -> value != null);
  final KTable<String, String> table1 = table("table1");
  final KTable<String, String> table2 = table("table2");

  private Judge() {
    streams();
    deletions();
    aggregations();
    windows();
    finalWindows();
    windowTableJoins();
    sessions();
    tables();
    tableJoins();
    streamJoins();
    processors();
  }

  private KTable<String, String> table(String topic) {
    return builder.table(topic, Consumed.with(TEXT, TEXT), Materialized.as(topic));
  }

  <K, V> void tell(KStream<K, V> stream, String topic, Serde<K> key, Serde<V> value) {
    stream.to(topic, Produced.with(key, value));
  }

  void tell(KStream<String, String> stream, String topic) {
    tell(stream, topic, TEXT, TEXT);
  }

  static <K> Serde<Windowed<K>> windowed(Serde<K> key) {
    return new WindowedSerdes.TimeWindowedSerde<>(key, 1);
  }

  static <K> Serde<Windowed<K>> session(Serde<K> key) {
    return new WindowedSerdes.SessionWindowedSerde<>(key);
  }

  static <K, V> Materialized<K, V, WindowStore<Bytes, byte[]>> windowStore(
      String name, Serde<V> value) {
    return Materialized.<K, V, WindowStore<Bytes, byte[]>>as(name)
        .withRetention(RETENTION)
        .withValueSerde(value);
  }

  static <K, V> Materialized<K, V, SessionStore<Bytes, byte[]>> sessionStore(
      String name, Serde<V> value) {
    return Materialized.<K, V, SessionStore<Bytes, byte[]>>as(name)
        .withRetention(RETENTION)
        .withValueSerde(value);
  }

  static String pair(String one, String other) {
    return one + "+" + other;
  }

  /** Concatenates values and keeps the last 12 characters, so that their order matters. */
  static String append(String soFar, String value) {
    String text = soFar + value;
    return text.substring(Math.max(0, text.length() - 12));
  }

  static boolean isLarge(String value) {
    return value.compareTo("v5") >= 0;
  }

  private static long toNumber(String value) {
    return value.charAt(1) - '5';
  }

  static Duration seconds(double seconds) {
    return Duration.ofMillis((long) (seconds * 1000));
  }

  private void streams() {
    tell(left.filter((key, value) -> value == null || isLarge(value)), "filter");
    tell(left.mapValues(value -> value == null ? null : value + "!"), "map-values");
    tell(left.merge(left.mapValues(value -> value == null ? null : value + "!")), "merge-twice");
    tell(left.merge(right), "merge");
    var branches =
        left.split(Named.as("branch-"))
            .branch((key, value) -> value != null && isLarge(value), Branched.as("large"))
            .branch((key, value) -> value != null && value.startsWith("v3"), Branched.as("three"))
            .defaultBranch(Branched.as("rest"));
    branches.forEach((name, stream) -> tell(stream, name));
    tell(values.flatMapValues(value -> Arrays.asList(value.split("-"))), "flat-map-values");
    tell(values.selectKey((key, value) -> value), "select-key");
    tell(
        values.map((key, value) -> KeyValue.pair(toNumber(value), value)), "map", NUMBER, TEXT);
    tell(
        values.flatMap(
            (key, value) ->
                List.of(KeyValue.pair(value, "whole"), KeyValue.pair(value.substring(1), "end"))),
        "flat-map");
  }

  private static String name(String value) {
    return value == null ? "gone" : value;
  }

  private static String turn(String value) {
    return value == null ? "new" : null;
  }

  private void deletions() {
    tell(left.filter((key, value) -> value == null || !isLarge(value)), "filter-all");
    tell(left.mapValues(value -> turn(value)), "map-values-all");
    tell(left.selectKey((key, value) -> name(value)), "select-key-all");
    tell(left.map((key, value) -> KeyValue.pair(name(value), turn(value))), "map-all");
    tell(
        left.flatMap(
            (key, value) ->
                List.of(KeyValue.pair(name(value), value), KeyValue.pair("every", turn(value)))),
        "flat-map-all");
    tell(left.flatMapValues(value -> Arrays.asList(value, turn(value))), "flat-map-values-all");
    tell(left.filter((key, value) -> value == null), "branch-gone");
    tell(left.filter((key, value) -> value != null), "branch-values");
    tell(right.process(Loud::new), "process-all");
  }

  /** Appends "!" to each key. */
  private static final class Loud extends ContextualProcessor<String, String, String, String> {
    @Override
    public void process(Record<String, String> record) {
      context().forward(record.withKey(record.key() + "!"));
    }
  }

  private void aggregations() {
    var grouped = left.groupByKey();
    var words =
        values
            .flatMapValues(value -> Arrays.asList(value.split("-")))
            .groupBy((key, value) -> value, Grouped.with("words", TEXT, TEXT));
    tell(words.count(Materialized.as("words")).toStream(), "count", TEXT, NUMBER);
    tell(grouped.reduce(Judge::append, Materialized.as("reduce")).toStream(), "reduce");
    tell(
        grouped
            .aggregate(
                () -> 100L,
                (key, value, sum) -> sum + toNumber(value),
                Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("aggregate")
                    .withValueSerde(NUMBER))
            .toStream(),
        "aggregate", TEXT, NUMBER);
    tell(numbers("numbers").count(Materialized.as("numbers")).toStream(), "numbers", NUMBER, NUMBER);
    tell(
        decimals("decimals").reduce(Judge::append, Materialized.as("decimals")).toStream(),
        "decimals", DECIMAL, TEXT);
  }

  /** Groups by a numeric key, which can be negative. */
  private KGroupedStream<Long, String> numbers(String name) {
    return values
        .groupBy((key, value) -> toNumber(value), Grouped.with(name, NUMBER, TEXT));
  }

  private KGroupedStream<Double, String> decimals(String name) {
    return values
        .groupBy((key, value) -> toNumber(value) / 4.0, Grouped.with(name, DECIMAL, TEXT));
  }

  private void windows() {
    var grouped = values.groupByKey();
    var hopping = TimeWindows.ofSizeAndGrace(seconds(10), seconds(3)).advanceBy(seconds(5));
    var counts = grouped.windowedBy(hopping).count(windowStore("hopping", NUMBER));
    tell(counts.toStream(), "hopping", windowed(TEXT), NUMBER);
    tell(
        counts.filter((key, count) -> count % 3 != 0).toStream(),
        "hopping-filter", windowed(TEXT), NUMBER);
    tell(
        counts.mapValues(count -> "n" + count).toStream(),
        "hopping-map-values", windowed(TEXT), TEXT);
    var uneven = TimeWindows.ofSizeAndGrace(seconds(10), seconds(0)).advanceBy(seconds(3));
    tell(
        grouped.windowedBy(uneven).reduce(Judge::append, windowStore("uneven", TEXT)).toStream(),
        "uneven", windowed(TEXT), TEXT);
    var tumbling = TimeWindows.ofSizeAndGrace(seconds(7), seconds(60));
    tell(
        numbers("number-windows")
            .windowedBy(tumbling)
            .aggregate(
                () -> "",
                (key, value, soFar) -> append(soFar, value),
                windowStore("number-windows", TEXT))
            .toStream(),
        "number-windows", windowed(NUMBER), TEXT);
  }

  private void finalWindows() {
    var grouped = values.groupByKey();
    var tumbling = TimeWindows.ofSizeAndGrace(seconds(10), seconds(3));
    tell(
        grouped
            .windowedBy(tumbling)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(windowStore("final", NUMBER))
            .toStream(),
        "final", windowed(TEXT), NUMBER);
    var uneven = TimeWindows.ofSizeAndGrace(seconds(10), seconds(1)).advanceBy(seconds(3));
    tell(
        grouped
            .windowedBy(uneven)
            .emitStrategy(EmitStrategy.onWindowClose())
            .reduce(Judge::append, windowStore("final-uneven", TEXT))
            .toStream(),
        "final-uneven", windowed(TEXT), TEXT);
    tell(
        numbers("final-numbers")
            .windowedBy(tumbling)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(windowStore("final-numbers", NUMBER))
            .toStream(),
        "final-numbers", windowed(NUMBER), NUMBER);
    tell(
        decimals("final-decimals")
            .windowedBy(TimeWindows.ofSizeWithNoGrace(seconds(4)))
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(windowStore("final-decimals", NUMBER))
            .toStream(),
        "final-decimals", windowed(DECIMAL), NUMBER);
  }

  private static String share(Long one, Long other) {
    return one + "/" + (other == null ? 0 : other);
  }

  private void windowTableJoins() {
    var lefts = values.groupByKey();
    var rights = right.filter((key, value) -> value != null).groupByKey();
    var size = TimeWindows.ofSizeAndGrace(seconds(10), seconds(3));
    var ones = lefts.windowedBy(size).count(windowStore("left-windows", NUMBER));
    var others = rights.windowedBy(size).count(windowStore("right-windows", NUMBER));
    tell(ones.join(others, Judge::share).toStream(), "windows", windowed(TEXT), TEXT);
    tell(
        ones.toStream().leftJoin(others, Judge::share), "windows-left-join", windowed(TEXT), TEXT);
    tell(
        ones.toStream().join(others.filter((key, count) -> count % 3 != 0), Judge::share),
        "windows-join-filter", windowed(TEXT), TEXT);
    tell(
        lefts
            .windowedBy(size)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(windowStore("final-left-windows", NUMBER))
            .toStream()
            .leftJoin(others, Judge::share),
        "final-windows-left-join", windowed(TEXT), TEXT);
    var gap = SessionWindows.ofInactivityGapAndGrace(seconds(9), seconds(3));
    var leftSessions = lefts.windowedBy(gap).count(sessionStore("left-sessions", NUMBER));
    var rightSessions = rights.windowedBy(gap).count(sessionStore("right-sessions", NUMBER));
    tell(
        leftSessions.join(leftSessions.mapValues(count -> 2 * count), Judge::share).toStream(),
        "sessions-own-join", session(TEXT), TEXT);
    tell(
        leftSessions.toStream().leftJoin(rightSessions, Judge::share),
        "sessions-left-join", session(TEXT), TEXT);
  }

  private void sessions() {
    var grouped = values.groupByKey();
    var gap = SessionWindows.ofInactivityGapAndGrace(seconds(2), seconds(3));
    var counts = grouped.windowedBy(gap).count(sessionStore("sessions", NUMBER));
    tell(counts.toStream(), "sessions", session(TEXT), NUMBER);
    tell(
        counts.filter((key, count) -> count % 3 != 0).toStream(),
        "sessions-filter", session(TEXT), NUMBER);
    tell(
        grouped.windowedBy(gap).reduce(Judge::append, sessionStore("sessions-reduce", TEXT))
            .toStream(),
        "sessions-reduce", session(TEXT), TEXT);
    tell(
        decimals("sessions-decimals")
            .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(seconds(1)))
            .aggregate(
                () -> "<",
                (key, value, soFar) -> append(soFar, value),
                (key, one, other) -> append(one, other),
                sessionStore("sessions-decimals", TEXT))
            .toStream(),
        "sessions-decimals", session(DECIMAL), TEXT);
    tell(
        grouped
            .windowedBy(gap)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(sessionStore("final-sessions", NUMBER))
            .toStream(),
        "final-sessions", session(TEXT), NUMBER);
    tell(
        numbers("final-sessions-numbers")
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(seconds(4), seconds(0.5)))
            .emitStrategy(EmitStrategy.onWindowClose())
            .reduce(Judge::append, sessionStore("final-sessions-numbers", TEXT))
            .toStream(),
        "final-sessions-numbers", session(NUMBER), TEXT);
  }

  private void tables() {
    tell(table1.toStream(), "table");
    tell(table1.filter((key, value) -> isLarge(value)).toStream(), "table-filter");
    tell(table1.mapValues(value -> value + "!").toStream(), "table-map-values");
    tell(
        table1.mapValues(value -> value + "!").filter((key, value) -> isLarge(value)).toStream(),
        "table-map-filter");
    tell(left.toTable(Materialized.as("left-table")).toStream(), "to-table");
    tell(
        right
            .selectKey((key, value) -> value)
            .toTable(Named.as("right-table"), Materialized.as("right-table"))
            .toStream(),
        "to-table-by-value");
  }

  private void tableJoins() {
    var large = table1.filter((key, value) -> isLarge(value));
    var marked = table2.mapValues(value -> value + "!");
    var joined = table1.join(table2, Judge::pair);
    tell(joined.toStream(), "tables");
    tell(large.join(marked, Judge::pair).toStream(), "tables-computed");
    tell(joined.filter((key, value) -> isLarge(value)).toStream(), "tables-filter");
    tell(joined.join(large, Judge::pair).toStream(), "tables-thrice");
    tell(left.join(table1, Judge::pair), "join");
    tell(left.leftJoin(table1, Judge::pair), "left-join");
    tell(left.join(large, Judge::pair), "join-filter");
    tell(left.leftJoin(marked, Judge::pair), "left-join-map-values");
    tell(
        left.repartition(Repartitioned.with(TEXT, TEXT).withName("again"))
            .leftJoin(table1, Judge::pair),
        "left-join-again");
    tell(left.join(joined, Judge::pair), "join-tables");
    var last = left.groupByKey().reduce(Judge::append, Materialized.as("last"));
    tell(left.join(last, Judge::pair), "join-own-table");
    tell(last.join(table1, Judge::pair).toStream(), "tables-aggregate");
  }

  private void streamJoins() {
    var windows =
        JoinWindows.ofTimeDifferenceAndGrace(seconds(1), seconds(2)).after(seconds(3));
    tell(
        left.join(right, Judge::pair, windows, joined("pairs")), "pairs");
    tell(
        left.join(left, Judge::pair, JoinWindows.ofTimeDifferenceWithNoGrace(seconds(0.5)),
            joined("own-pairs")),
        "own-pairs");
    tell(
        left.selectKey((key, value) -> value == null ? null : value)
            .join(right.selectKey((key, value) -> value), Judge::pair, windows,
                joined("value-pairs")),
        "value-pairs");
  }

  static StreamJoined<String, String, String> joined(String name) {
    return StreamJoined.with(TEXT, TEXT, TEXT).withName(name).withStoreName(name);
  }

  private void processors() {
    builder.addStateStore(
        Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("memory"), TEXT, TEXT));
    tell(right.process(Memory::new, "memory"), "process");
  }

  /** Stores values, and emits and deletes all of them every ten seconds. */
  private static final class Memory extends ContextualProcessor<String, String, String, String> {
    private KeyValueStore<String, String> memory;

    @Override
    public void init(ProcessorContext<String, String> context) {
      super.init(context);
      memory = context.getStateStore("memory");
      context.schedule(seconds(10), PunctuationType.STREAM_TIME, this::tellAll);
    }

    @Override
    public void process(Record<String, String> record) {
      if (record.value() == null) return;
      String before = memory.get(record.key());
      memory.put(record.key(), append(before == null ? "" : before, record.value()));
      context().forward(record.withValue(pair(record.value(), memory.get(record.key()))));
    }

    void tellAll(long time) {
      var keys = new ArrayList<String>();
      try (var all = memory.all()) {
        all.forEachRemaining(
            entry -> {
              context().forward(new Record<>(entry.key, entry.value, time));
              keys.add(entry.key);
            });
      }
      keys.forEach(memory::delete);
    }
  }

  /** Escapes non-printable bytes as hexadecimal. */
  private static String text(byte[] bytes) {
    if (bytes == null) return "null";
    var text = new StringBuilder();
    for (byte b : bytes) text.append(b > ' ' && b <= '~' ? "" + (char) b : "\\%02x".formatted(b));
    return text.toString();
  }

  private List<String> run(List<String> records) {
    var options = new Properties();
    options.putAll(
        Map.of(
            "application.id", "judge",
            "bootstrap.servers", "nowhere:1",
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class,
            "statestore.cache.max.bytes", 0,
            "__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0,
            "__emit.interval.ms.kstreams.windowed.aggregation__", 0));
    var results = new ArrayList<String>();
    try (var driver = new TopologyTestDriver(builder.build(), options, Instant.EPOCH)) {
      for (String line : records) {
        var fields = Arrays.stream(line.split("\t", -1)).map(f -> f.equals("null") ? null : f);
        var record = fields.toList();
        var headers = new RecordHeaders();
        if (record.get(4) != null) headers.add("trace", record.get(4).getBytes(UTF_8));
        driver
            .createInputTopic(record.get(0), new StringSerializer(), new StringSerializer())
            .pipeInput(
                new TestRecord<>(
                    record.get(1), record.get(2), headers, Long.parseLong(record.get(3))));
      }
      for (String output : new TreeSet<>(driver.producedTopicNames())) {
        if (output.startsWith("judge-own-")) continue;
        if (output.startsWith("judge-")) {
          results.add(output);
          continue;
        }
        boolean isDelayed = output.startsWith("unjoined-");
        int first = results.size();
        var bytes = new ByteArrayDeserializer();
        for (var record : driver.createOutputTopic(output, bytes, bytes).readRecordsToList()) {
          var header = record.headers().lastHeader("trace");
          results.add(
              String.join(
                  "\t",
                  output,
                  text(record.key()),
                  text(record.value()),
                  record.timestamp().toString(),
                  text(header == null || isDelayed ? null : header.value())));
        }
        if (isDelayed) results.subList(first, results.size()).sort(null);
      }
    }
    return results;
  }

  /** Arguments: the input file of records, and the output file for the results. */
  public static void main(String[] args) throws IOException {
    var judge = new Judge();
    new Operators(judge).addAll();
    Files.write(Path.of(args[1]), judge.run(Files.readAllLines(Path.of(args[0]))));
  }
}
