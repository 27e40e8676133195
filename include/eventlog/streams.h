// In-process stream processing, modeled on Kafka Streams. Link eventlog::streams.
//
//   StreamsBuilder builder;
//   builder.Stream<std::string, std::string>("lines")
//       .FlatMapValues([](const std::string& line) { return Words(line); })
//       .GroupBy([](const std::string& word) { return word; })
//       .Count("counts")
//       .ToStream()
//       .To("word-counts");
//   auto streams = Streams::Start(log, builder, {.application_id = "word-count"});
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"
#include "eventlog/serde.h"                                  // IWYU pragma: export
#include "eventlog/streams/grouped.h"                        // IWYU pragma: export
#include "eventlog/streams/internal/aggregations.h"          // IWYU pragma: export
#include "eventlog/streams/internal/cogroup.h"               // IWYU pragma: export
#include "eventlog/streams/internal/foreign_key_join.h"      // IWYU pragma: export
#include "eventlog/streams/internal/grouped_table.h"         // IWYU pragma: export
#include "eventlog/streams/internal/held_results.h"          // IWYU pragma: export
#include "eventlog/streams/internal/process.h"               // IWYU pragma: export
#include "eventlog/streams/internal/session_aggregations.h"  // IWYU pragma: export
#include "eventlog/streams/internal/stream_joins.h"          // IWYU pragma: export
#include "eventlog/streams/internal/stream_operators.h"      // IWYU pragma: export
#include "eventlog/streams/internal/stream_table_joins.h"    // IWYU pragma: export
#include "eventlog/streams/internal/table_joins.h"           // IWYU pragma: export
#include "eventlog/streams/internal/table_operators.h"       // IWYU pragma: export
#include "eventlog/streams/internal/versioned_table.h"       // IWYU pragma: export
#include "eventlog/streams/internal/window_aggregations.h"   // IWYU pragma: export
#include "eventlog/streams/kstream.h"                        // IWYU pragma: export
#include "eventlog/streams/ktable.h"                         // IWYU pragma: export
#include "eventlog/streams/processor_context.h"              // IWYU pragma: export
#include "eventlog/streams/read_only_store.h"                // IWYU pragma: export
#include "eventlog/streams/state_store.h"                    // IWYU pragma: export
#include "eventlog/streams/streams_builder.h"                // IWYU pragma: export
#include "eventlog/streams/windows.h"                        // IWYU pragma: export

namespace eventlog::inline v1 {
namespace streams_internal {
class Runner;
}  // namespace streams_internal

// Options of a streams application. Checked by Streams::Start.
struct StreamsOptions {
  // The name of the application's consumer group, and the prefix of its internal topics. Never
  // empty. An application resumes where the last one with this ID stopped.
  std::string application_id = {};
  // The number of threads that process records. It affects throughput, but never the results. 0: no
  // threads; Streams::CatchUp processes on the calling thread, and nothing happens between calls.
  // With a manual clock the number is always 0. Default 1; 0 to 100.
  int32_t num_stream_threads = 1;
  // How long results may wait so that more records share one write. Zero: only as long as it takes
  // to process the available records. Default 0; 0 to 1 h.
  absl::Duration commit_interval = absl::ZeroDuration();
  // A record for which a function or a Serde returns an error is copied to this topic as a
  // DeadLetter, with Kafka's additional headers __streams.errors.exception and .message. The record
  // has no other effect. Empty: the application stops at the record. It always stops at an error in
  // a deferred result, such as that of a closed window, because no single record caused it.
  std::string dead_letter_topic = {};
  // Closes windows and fires other timers even when no records arrive: the time of a fully read
  // partition advances with the log's clock, lagging it by this duration. A replay may then close
  // windows at different points. Infinite: only records advance the time. Default infinite; 1 ms or
  // more.
  absl::Duration idle_time = absl::InfiniteDuration();
  // The durability of the application's internal topics. Default: kProcess if all of the topics
  // that it reads and writes have kProcess, and otherwise kDisk.
  std::optional<Durability> durability = {};
};

// The status of a streams application.
struct StreamsDescription {
  // Whether the application is processing records.
  enum class State {
    kRunning,    // processing records, or waiting for new ones
    kRetrying,   // retrying after `error`; resumes automatically
    kFollowing,  // the log is a follower; the application starts when it becomes the leader
    kStopped,    // by Close, with the log, by another instance, or at a bad record: see `error`
  };
  // One sub-topology running on one partition.
  struct Task {
    int32_t part = 0;  // the sub-topology, as numbered by StreamsBuilder::Describe
    int32_t partition = 0;
    int64_t lag = 0;           // records not yet processed
    int64_t records = 0;       // records processed since the start
    int64_t dropped = 0;       // records ignored because they had no key or value
    int64_t late = 0;          // records that were too old for a window, a join or a table
    int64_t dead_letters = 0;  // records that could not be processed
    absl::Time stream_time = absl::InfinitePast();  // the highest record time seen
  };
  State state = State::kStopped;  // state of the whole application
  absl::Status error = {};        // why it is not running
  std::vector<Task> tasks = {};   // sorted by part and partition
};

// A running streams application. Each record takes effect exactly once, even across crashes: its
// results, its store updates and the position after it are committed together. Thread-safe. It can
// be moved while no method runs. The destructor closes it. It may outlive its Log, and stops when
// the log is closed. In a shared log, it restarts from its committed state if its process misses an
// owner failover, or stops with kGroupActive if another instance has started.
//
// Processing a backlog gives the same results as processing the same records live in timestamp
// order, with two exceptions: if a global table changes during processing, and if the topology
// repartitions a stream and then joins its records with results derived from those same records.
//
// On a follower, the application keeps its stores up to date and serves queries.
//
// LogOptions::max_record_bytes limits each result and each store entry, not their total size.
// Results that do not fit into one atomic write are held in memory, committed to a staging topic
// (see docs/format.md) together with the input offset, and then published in several writes. After
// a crash, the application finishes publishing before it continues. Consumers, and queries on a
// follower, may see the first results before the last. Staged results for a deleted topic are
// discarded. Until all are published, Describe reports a lag of at least 1 for every task, although
// the lag of the consumer group can already be 0.
class Streams {
 public:
  // Starts or resumes the application, and creates its internal topics. Blocks until the stores are
  // restored. On a follower it returns immediately, and starts when the log becomes the leader.
  // InvalidArgument (kInvalidOption: the message lists all validation errors of the topology and
  // the options); NotFound (kUnknownTopic: the message names all missing topics);
  // FailedPrecondition (kGroupActive: it is already running; kConfigMismatch: its internal topics
  // are incompatible, because partitions were added to a topic, or a store has a different window
  // size or entry type than the application now uses); PermissionDenied (kReadOnly); Unimplemented:
  // the log is a Kafka cluster (OpenKafka); ResourceExhausted: no thread can be started; and the
  // errors of Log::OpenTopic and Consumer::Poll.
  [[nodiscard]] static absl::StatusOr<Streams> Start(Log& log, const StreamsBuilder& program,
                                                     const StreamsOptions& options);

  Streams();  // closed
  ~Streams();
  Streams(Streams&&) noexcept;
  Streams& operator=(Streams&&) noexcept;

  // Waits until everything that was in the input topics at the time of the call is processed and
  // written. Without threads it does the processing itself, and returns the first error.
  // FailedPrecondition (kClosed); DeadlineExceeded (kTimedOut: the message states what it is
  // waiting for); or the error that stopped the application.
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout = absl::InfiniteDuration());

  // Returns a read-only view of a table of this application. InvalidArgument (kInvalidOption: the
  // table belongs to another application, or is not materialized because it comes from Filter,
  // MapValues, Suppress or a join by key: name it with ToStream and ToTable); FailedPrecondition
  // (kClosed). Does not block.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(const KTable<K, V>& table) const {
    return Open<K, V>(table.topology_.get(), table.is_stored_ ? table.store_ : -1);
  }
  // Returns a read-only view of a global table.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(
      const GlobalKTable<K, V>& table) const {
    return Open<K, V>(table.topology_.get(), table.store_);
  }
  // Returns a read-only view of a state store that the application's functions write.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(
      const StateStoreHandle<K, V>& store) const {
    return Open<K, V>(store.topology_, store.store_);
  }
  // The same for a window store.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<Windowed<K>, V>> Store(
      const WindowStoreHandle<K, V>& store) const {
    return Open<Windowed<K>, V>(store.topology_, store.store_);
  }
  // Returns the current status. Does not wait for records that are being processed.
  [[nodiscard]] StreamsDescription Describe() const;

  // Stops after the records that are being processed. If an error had already stopped the
  // application, returns that error. Closing it again is OK.
  absl::Status Close();

  // Deletes the internal topics and the position of a stopped application, so that it starts over.
  // NotFound (kUnknownGroup: it has never run); FailedPrecondition (kGroupActive: it is running);
  // and the errors of Log::DeleteTopic.
  [[nodiscard]] static absl::Status Reset(Log& log, const StreamsBuilder& program,
                                          std::string_view application_id);

 private:
  template <typename K, typename V>
  absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Open(const streams_internal::Topology* topology,
                                                   int store) const {
    auto view = View(topology, store);
    if (!view.ok()) return std::move(view).status();
    return ReadOnlyKeyValueStore<K, V>(*std::move(view));
  }
  absl::StatusOr<std::shared_ptr<const streams_internal::StoreView>> View(
      const streams_internal::Topology* topology, int store) const;
  std::unique_ptr<streams_internal::Runner> runner_;
};

}  // namespace eventlog::inline v1
