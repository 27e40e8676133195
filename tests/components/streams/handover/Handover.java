import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.EmitStrategy;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.SlidingWindows;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.WindowedSerdes;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;

/** The topology of handover.cc in Kafka Streams. Exits when all input is processed. */
final class Handover {
  private static final String ID = "handover";
  private static final List<String> TOPICS =
      List.of("left", "right", ID + "-counts-repartition", ID + "-groups-repartition");
  private static final Duration RETENTION = Duration.ofHours(5);
  private static final Serde<String> TEXT = Serdes.String();
  private static final Produced<String, Long> NUMBERS = Produced.with(TEXT, Serdes.Long());

  private Handover() {}

  private static void tellWindows(KTable<Windowed<String>, Long> table, String topic) {
    var key = new WindowedSerdes.TimeWindowedSerde<>(TEXT, 1);
    table.toStream().to(topic, Produced.with(key, Serdes.Long()));
  }

  private static void tellSessions(KTable<Windowed<String>, Long> table, String topic) {
    var key = new WindowedSerdes.SessionWindowedSerde<>(TEXT);
    table.toStream().to(topic, Produced.with(key, Serdes.Long()));
  }

  private static Materialized<String, Long, WindowStore<Bytes, byte[]>> windowStore(String name) {
    return Materialized.<String, Long, WindowStore<Bytes, byte[]>>as(name)
        .withRetention(RETENTION);
  }

  private static Materialized<String, Long, SessionStore<Bytes, byte[]>> sessionStore(String name) {
    return Materialized.<String, Long, SessionStore<Bytes, byte[]>>as(name)
        .withRetention(RETENTION);
  }

  private static String pair(String one, String other) {
    return one + "+" + other;
  }

  private static <V> Materialized<String, V, KeyValueStore<Bytes, byte[]>> store(
      String name, Serde<V> value) {
    return Materialized.<String, V, KeyValueStore<Bytes, byte[]>>as(name)
        .withKeySerde(TEXT)
        .withValueSerde(value);
  }

  private static StreamJoined<String, String, String> joined(String name) {
    return StreamJoined.with(TEXT, TEXT, TEXT).withName(name).withStoreName(name);
  }

  private static Long add(String key, String value, Long sum) {
    return sum + value.length();
  }

  private static void tellGroups(
      KStream<String, String> left, KStream<String, String> right, KTable<String, String> latest) {
    var grouped = left.groupByKey();
    var windows =
        SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(2), Duration.ofSeconds(2));
    tellWindows(grouped.windowedBy(windows).count(windowStore("sliding")), "sliding");
    tellWindows(
        grouped
            .windowedBy(windows)
            .emitStrategy(EmitStrategy.onWindowClose())
            .count(windowStore("final-sliding")),
        "final-sliding");
    grouped
        .cogroup(Handover::add)
        .cogroup(right.groupByKey(), Handover::add)
        .aggregate(() -> 0L, store("cogroup", Serdes.Long()))
        .toStream()
        .to("cogroup", NUMBERS);
    latest
        .outerJoin(left.toTable(store("latest-left", TEXT)), Handover::pair)
        .toStream()
        .to("tables", Produced.with(TEXT, TEXT));
    latest
        .groupBy((key, value) -> KeyValue.pair(key + "!", value), Grouped.with("groups", TEXT, TEXT))
        .aggregate(
            () -> 0L, Handover::add, (key, value, sum) -> sum - 1, store("groups", Serdes.Long()))
        .toStream()
        .to("groups", NUMBERS);
  }

  /** Counts the key's values in the last two seconds. */
  private static final class Recent extends ContextualFixedKeyProcessor<String, String, Long> {
    @Override
    public void process(FixedKeyRecord<String, String> record) {
      WindowStore<String, String> store = context().getStateStore("recent");
      store.put(record.key(), record.value(), record.timestamp());
      long found = 0;
      try (var values = store.fetch(record.key(), record.timestamp() - 2000, record.timestamp())) {
        for (; values.hasNext(); values.next()) ++found;
      }
      context().forward(record.withValue(found));
    }
  }

  private static Topology topology() {
    var builder = new StreamsBuilder();
    KStream<String, String> left = builder.stream("left", Consumed.with(TEXT, TEXT));
    KStream<String, String> right = builder.stream("right", Consumed.with(TEXT, TEXT));
    left.flatMapValues(value -> Arrays.asList(value.split("-")))
        .groupBy((key, word) -> word, Grouped.with("counts", TEXT, TEXT))
        .count(Materialized.as("counts"))
        .toStream()
        .to("counts", Produced.with(TEXT, Serdes.Long()));
    var grouped = left.groupByKey();
    var windows = TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), Duration.ofSeconds(2));
    var once = EmitStrategy.onWindowClose();
    tellWindows(grouped.windowedBy(windows).count(windowStore("windows")), "windows");
    tellWindows(
        grouped.windowedBy(windows).emitStrategy(once).count(windowStore("final-windows")),
        "final-windows");
    var gap = SessionWindows.ofInactivityGapAndGrace(Duration.ofSeconds(1), Duration.ofSeconds(2));
    tellSessions(grouped.windowedBy(gap).count(sessionStore("sessions")), "sessions");
    tellSessions(
        grouped.windowedBy(gap).emitStrategy(once).count(sessionStore("final-sessions")),
        "final-sessions");
    var latest = right.toTable(store("latest", TEXT));
    tellGroups(left, right, latest);
    builder.addStateStore(
        Stores.windowStoreBuilder(
            Stores.persistentWindowStore("recent", RETENTION, Duration.ofMillis(1), false),
            TEXT,
            TEXT));
    left.processValues(Recent::new, "recent").to("recent", NUMBERS);
    var near = JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(500), Duration.ofSeconds(2));
    left.leftJoin(right, Handover::pair, near, joined("left-pairs"))
        .to("left-pairs", Produced.with(TEXT, TEXT));
    left.outerJoin(right, Handover::pair, near, joined("outer-pairs"))
        .to("outer-pairs", Produced.with(TEXT, TEXT));
    left.join(latest, Handover::pair).to("joined", Produced.with(TEXT, TEXT));
    left.join(
            right,
            Handover::pair,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(1), Duration.ofSeconds(2)),
            joined("pairs"))
        .to("pairs", Produced.with(TEXT, TEXT));
    return builder.build();
  }

  /** Returns whether all records of the input and repartition topics are processed. */
  private static boolean hasCaughtUp(Admin admin) throws ExecutionException, InterruptedException {
    var committed = admin.listConsumerGroupOffsets(ID).partitionsToOffsetAndMetadata().get();
    Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
    for (String topic : TOPICS) {
      for (int partition = 0; partition < 3; ++partition) {
        latest.put(new TopicPartition(topic, partition), OffsetSpec.latest());
      }
    }
    for (var end : admin.listOffsets(latest).all().get().entrySet()) {
      var offset = committed.get(end.getKey());
      // The last offset may be a transaction marker.
      long open = end.getKey().topic().startsWith(ID) ? 1 : 0;
      if (end.getValue().offset() - (offset == null ? 0 : offset.offset()) > open) return false;
    }
    return true;
  }

  /** Reads the server address from the environment. The argument is the state directory. */
  public static void main(String[] args) throws ExecutionException, InterruptedException {
    String address = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    var options = new Properties();
    options.putAll(
        Map.of(
            "application.id", ID,
            "bootstrap.servers", address,
            "processing.guarantee", "exactly_once_v2",
            "auto.offset.reset", "earliest",
            "statestore.cache.max.bytes", 0,
            "__emit.interval.ms.kstreams.windowed.aggregation__", 0,
            "__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0,
            "state.dir", args[0]));
    try (var admin = Admin.create(Map.of("bootstrap.servers", address));
        var streams = new KafkaStreams(topology(), options)) {
      streams.start();
      while (streams.state() != KafkaStreams.State.RUNNING || !hasCaughtUp(admin)) {
        if (streams.state().hasCompletedShutdown()) throw new IllegalStateException("shut down");
        Thread.sleep(100);
      }
    }
  }
}
