// Stream processing inside your process: what Kafka Streams is to Kafka. Link eventlog::streams.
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
#include "eventlog/streams/serde.h"                          // IWYU pragma: export
#include "eventlog/streams/state_store.h"                    // IWYU pragma: export
#include "eventlog/streams/streams_builder.h"                // IWYU pragma: export
#include "eventlog/streams/windows.h"                        // IWYU pragma: export

namespace eventlog::inline v1 {
namespace streams_internal {
class Runner;
}  // namespace streams_internal

// How a program runs. Checked by Streams::Start.
struct StreamsOptions {
  // Names the program: its consumer group, and the beginning of the names of its own topics. Never
  // empty. A program with this name continues where the last one has stopped.
  std::string application_id = {};
  // Threads that process records. They change how fast it is, and never a result. 0: none;
  // Streams::CatchUp processes on the thread that calls it, and nothing happens in between. A
  // manual clock counts as 0. Default 1; 0 to 100.
  int32_t num_stream_threads = 1;
  // How long results may wait so that more records share one write. Zero: no longer than it takes
  // to process what is there. Default 0; 0 to 1 h.
  absl::Duration commit_interval = absl::ZeroDuration();
  // A record for which a function or a Serde returns an error is copied to this topic as a
  // DeadLetter, also with Kafka's headers __streams.errors.exception and .message. It has no other
  // effect. Empty: the program stops at the record. It also stops at an error for a result that
  // has waited for its time, such as that of a closed window, which is no record's fault.
  std::string dead_letter_topic = {};
  // Closes windows, and ends other waits for a time, also when no records come: the time of a
  // partition that has been read to its end goes on with the log's clock, so much behind it. A
  // replay may then close windows elsewhere. Infinite: only records move the time. Default
  // infinite; 1 ms or more.
  absl::Duration idle_time = absl::InfiniteDuration();
  // The durability of the program's own topics. Default: the weakest of the topics that it reads,
  // because what is lost can be computed again from them.
  std::optional<Durability> durability = {};
};

// What a program does now.
struct StreamsDescription {
  // Whether it processes records.
  enum class State {
    kRunning,    // it does, or waits for some
    kRetrying,   // after `error`; it goes on by itself
    kFollowing,  // the log follows another one; the program begins when it leads
    kStopped,    // by Close, with the log, or at a record that it could not process: see `error`
  };
  // A part of the program for one partition.
  struct Task {
    int32_t part = 0;  // as StreamsBuilder::Describe numbers its sub-topologies
    int32_t partition = 0;
    int64_t lag = 0;           // records that are still to process
    int64_t records = 0;       // that were processed since the start
    int64_t dropped = 0;       // without effect, because they had no key or value
    int64_t late = 0;          // without effect, because they were too old for a window or table
    int64_t dead_letters = 0;  // that could not be processed
    absl::Time stream_time = absl::InfinitePast();  // the highest time of its records
  };
  State state = State::kStopped;  // of the whole program
  absl::Status error = {};        // why it does not run
  std::vector<Task> tasks = {};   // by part and partition
};

// A program that runs. Each record has its effect exactly once, whatever crashes: its results, the
// changes of stores and the position behind it are one Log::Write. Thread-safe. It can be moved
// while no method runs. The destructor closes it. It may outlive its Log, and stops with that.
class Streams {
 public:
  // Starts the program, or continues it. Creates its own topics. Blocks until the stores are
  // restored. On a log that follows another one it returns at once, and begins when the log leads.
  // InvalidArgument (kInvalidOption: the message lists all mistakes of the program and of the
  // options); NotFound (kUnknownTopic: the message names all that are missing); FailedPrecondition
  // (kGroupActive: it runs already; kConfigMismatch: its own topics do not fit, because a topic has
  // got more partitions, or a store has windows of another size or entries of another type than the
  // program now wants); PermissionDenied (kReadOnly); Unimplemented: the log is
  // a cluster (OpenKafka); ResourceExhausted: no thread can be
  // started; and the errors of Log::OpenTopic and Consumer::Poll.
  [[nodiscard]] static absl::StatusOr<Streams> Start(Log& log, const StreamsBuilder& program,
                                                     const StreamsOptions& options);

  Streams();  // closed
  ~Streams();
  Streams(Streams&&) noexcept;
  Streams& operator=(Streams&&) noexcept;

  // Waits until everything that was in its topics at the time of the call is processed and written.
  // Without threads it does this itself, and returns the first error. FailedPrecondition (kClosed);
  // DeadlineExceeded (kTimedOut: the message has what it is waiting for); the error that has
  // stopped the program.
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout = absl::InfiniteDuration());

  // The values of a table of this program. InvalidArgument (kInvalidOption: a table of another
  // program; one that Filter, MapValues, Suppress or a join by key has made, which is not kept:
  // give it a name with ToStream and ToTable); FailedPrecondition (kClosed). Does not block.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(const KTable<K, V>& table) const {
    return Open<K, V>(table.topology_.get(), table.is_stored_ ? table.store_ : -1);
  }
  // Those of a global table.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(
      const GlobalKTable<K, V>& table) const {
    return Open<K, V>(table.topology_.get(), table.store_);
  }
  // Those of a store that functions of the program fill.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<K, V>> Store(
      const StateStoreHandle<K, V>& store) const {
    return Open<K, V>(store.topology_, store.store_);
  }
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<ReadOnlyKeyValueStore<Windowed<K>, V>> Store(
      const WindowStoreHandle<K, V>& store) const {
    return Open<Windowed<K>, V>(store.topology_, store.store_);
  }
  // Does not wait for records that are being processed.
  [[nodiscard]] StreamsDescription Describe() const;

  // Stops after the records that are being processed. Returns the error that has stopped it before.
  // Closing it again is OK.
  absl::Status Close();

  // Deletes what a program that does not run has stored, so that it begins anew: its own topics and
  // its position. NotFound (kUnknownGroup: it has never run); FailedPrecondition (kGroupActive: it
  // runs); and the errors of Log::DeleteTopic.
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
