import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.GlobalKTable;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/**
 * Runs a topology of ../../workloads/streams.cc over the topic "records", and prints how many
 * million records it processed per second, from the first record to the last.
 */
public final class Programs {
  private Programs() {}

  /** Stores each value, and counts the keys that share its key's prefix. */
  private static final class Scan extends ContextualFixedKeyProcessor<String, String, Long> {
    private final StringSerializer text = new StringSerializer();

    @Override
    public void process(FixedKeyRecord<String, String> record) {
      final KeyValueStore<String, String> store = context().getStateStore("store");
      final String padded = "0".repeat(4 - record.key().length()) + record.key();
      store.put(padded, record.value());
      long found = 0;
      try (var entries = store.prefixScan(padded.substring(0, 3), text)) {
        for (; entries.hasNext(); entries.next()) {
          ++found;
        }
      }
      context().forward(record.withValue(found));
    }
  }

  private static void leftJoin(KStream<String, String> records) {
    final Duration size = Duration.ofSeconds(2);
    records
        .leftJoin(
            records.filter((key, value) -> key.charAt(key.length() - 1) % 2 == 0),
            (value, other) -> other == null ? value : other,
            JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofSeconds(1)),
            StreamJoined.with(
                Stores.inMemoryWindowStore("left", size, size, true),
                Stores.inMemoryWindowStore("right", size, size, true)))
        .to("results");
  }

  private static void build(String program, StreamsBuilder builder, KStream<String, String> in) {
    final Materialized<String, Long, KeyValueStore<Bytes, byte[]>> counts =
        Materialized.as(Stores.inMemoryKeyValueStore("counts"));
    switch (program) {
      case "count" -> in.groupByKey().count(counts);
      case "count_repartitioned" -> in.selectKey((key, value) -> key).groupByKey().count(counts);
      case "left_join" -> leftJoin(in);
      case "global_join" -> {
        final GlobalKTable<String, String> table =
            builder.globalTable("table", Materialized.as(Stores.inMemoryKeyValueStore("table")));
        in.join(table, (key, value) -> key, (value, found) -> found).to("results");
      }
      case "put_and_scan" -> {
        builder.addStateStore(
            Stores.keyValueStoreBuilder(
                Stores.inMemoryKeyValueStore("store"), Serdes.String(), Serdes.String()));
        in.processValues(Scan::new, "store").to("results", Produced.valueSerde(Serdes.Long()));
      }
      default -> throw new IllegalArgumentException("unknown program " + program);
    }
  }

  /** Arguments: the number of records, and the name of the program. */
  public static void main(String[] args) throws Exception {
    final String server = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    final long records = Long.parseLong(args[0]);
    final String program = args[1];
    final StreamsBuilder builder = new StreamsBuilder();
    final long first = System.currentTimeMillis() - records;
    final KStream<String, String> all =
        builder.stream("records", Consumed.with((record, before) -> first + record.offset()));
    final long[] begin = {0};
    build(
        program,
        builder,
        all.peek(
            (key, value) -> {
              if (begin[0] == 0) {
                begin[0] = System.nanoTime();
              }
            }));

    final Properties config = new Properties();
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, program);
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, server);
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    config.put("auto.offset.reset", "earliest");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", server));
        KafkaStreams streams = new KafkaStreams(builder.build(), config)) {
      streams.start();
      while (lag(admin, program, records) > 0) {
        Thread.sleep(20);
      }
      final double seconds = (System.nanoTime() - begin[0]) / 1e9;
      System.out.printf("%s %.3f%n", program, records / seconds / 1e6);
      streams.close(Duration.ofSeconds(20));
    }
  }

  /** Returns the number of records that the group has not committed. */
  private static long lag(Admin admin, String group, long records) throws Exception {
    final var committed =
        admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    if (!committed.containsKey(new TopicPartition("records", 0))) {
      return records;
    }
    final Map<TopicPartition, OffsetSpec> latest =
        committed.keySet().stream()
            .collect(Collectors.toMap(partition -> partition, partition -> OffsetSpec.latest()));
    final var ends = admin.listOffsets(latest).all().get();
    return committed.entrySet().stream()
        // A transaction marker also occupies an offset.
        .mapToLong(entry -> ends.get(entry.getKey()).offset() - entry.getValue().offset() - 1)
        .filter(behind -> behind > 0)
        .sum();
  }
}
