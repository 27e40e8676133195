// Moves events between a log and other systems, inside the process. Link eventlog::connect.
//
// One rule holds for every connector: the position is stored where the records are stored. A source
// writes records and its position into the log by one Log::Write. A sink stores the offsets in its
// target if that has transactions, and otherwise gives each record a name by which a repetition
// is recognized. So a crash neither loses nor doubles a record.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "eventlog/log.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {
namespace internal {
class ConnectorRunner;
}  // namespace internal

// What sources and sinks have in common. Kafka's Task. One thread at a time calls all methods but
// Wakeup. No method throws. Messages of errors are shown to people and have no secrets.
class ConnectorTask {
 public:
  virtual ~ConnectorTask() = default;
  // Connector::Start returns the error: InvalidArgument for options that can never work. Does not
  // connect.
  [[nodiscard]] virtual absl::Status CheckOptions() const { return absl::OkStatus(); }
  // Disconnects, and gives back what keeps others out, such as a lock: a connector on another
  // machine may take over. Called after every error, also one of Start or Open, and by
  // Connector::Close.
  virtual void Stop() {}
  // Ends a call that waits, so that Connector::Close does not wait for it. Called from any thread,
  // at any time.
  virtual void Wakeup() {}
};

// What one SourceTask::Poll has read.
struct SourceRecords {
  // `topic` and `key` decide where a record goes, as for Topic::Append. Its `partition` and
  // `offset` are ignored. A topic that does not exist is created. Letters that its name cannot have
  // are written as numbers: "order items" is the topic `order_20items`.
  std::vector<Record> records = {};
  // Any text from which Start can go on behind these records. The log stores it with them, all or
  // nothing. Empty: there is no new one, as from a source that forgets nothing before Commit.
  std::string position = {};
  // Whether the source had nothing more at that moment, for Connector::CatchUp. A poll without
  // records and without a new position says so, too.
  bool caught_up = false;
  // What people have to know although the source goes on: that something is lost, or will be. Shown
  // as ConnectorDescription::warning, and by an event of the log. Also counts if Poll fails.
  std::string warning = {};
};

// Reads another system. Kafka's SourceTask.
class SourceTask : public ConnectorTask {
 public:
  // Connects and goes on behind `position`, the last that the log has. Empty: from the beginning.
  // Called again after every error.
  [[nodiscard]] virtual absl::Status Start(std::string_view position) = 0;
  // Reads what is there, into `out`, which is empty. If there is nothing it may wait for something,
  // up to `timeout`; if it does not, the connector pauses for 100 ms. What one transaction of the
  // source has changed belongs into one Poll, because the log writes each atomically.
  // LogOptions::max_write_bytes limits its size.
  [[nodiscard]] virtual absl::Status Poll(absl::Duration timeout, SourceRecords* out) = 0;
  // The log has everything up to `position`: the source may forget it. After a crash it may have
  // missed this call, so Start may have to do the same.
  [[nodiscard]] virtual absl::Status Commit(std::string_view /*position*/) {
    return absl::OkStatus();
  }
};

// Writes to another system. Kafka's SinkTask.
class SinkTask : public ConnectorTask {
 public:
  // Connects. Returns the offsets that the target keeps, as Put was given them: the connector goes
  // on there, and begins at the start of partitions that are not among them. nullopt: the target
  // keeps none, so the connector's group in the log does. Locks what it reads, because a write of a
  // killed predecessor may still be under way. Called again after every error.
  [[nodiscard]] virtual absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() {
    return std::nullopt;
  }
  // For targets that keep no offsets, and replace by its name what was stored before: how the task
  // names things, which must not change while the connector goes on. `begun` is what this returned
  // when the connector began, "" if the task had no such method, and nullopt if it begins now. The
  // group keeps the result. Called after Open.
  [[nodiscard]] virtual std::string Naming(const std::optional<std::string>& begun) {
    return begun.value_or("");
  }
  // Stores records, in order. A target that keeps offsets stores `next` in the same transaction,
  // with all fields; there may be offsets without records. Their metadata is the topic's id.
  // InvalidArgument: the target will never take one of these records, and has stored nothing. The
  // connector then finds out which, by smaller calls. After any other error it opens the task again
  // and repeats. OutOfRange: the target has no room for them yet, such as a partition; the pauses
  // then grow to eight times retry_backoff only.
  [[nodiscard]] virtual absl::Status Put(absl::Span<const Record> records,
                                         absl::Span<const TopicPartitionOffset> next) = 0;
  // For targets that are not done when Put returns. Gets the offsets of all that was put since
  // Open, and lowers those behind which something is not safe yet. The group commits the result.
  // Called after each Put, and every second while something is not safe. Kafka's preCommit.
  [[nodiscard]] virtual absl::Status PreCommit(std::vector<TopicPartitionOffset>* /*offsets*/) {
    return absl::OkStatus();
  }
  // Makes safe now what was put: somebody waits for it in Connector::CatchUp. PreCommit follows.
  [[nodiscard]] virtual absl::Status Flush() { return absl::OkStatus(); }
  // There is nothing to put. For what a target keeps besides records. Called after each wait for
  // records, which takes up to a second, and before Connector::CatchUp returns.
  [[nodiscard]] virtual absl::Status Idle() { return absl::OkStatus(); }
  // What the task leaves out for now while it takes the rest, such as one of many topics. The
  // connector goes on, and is kRetrying with this error. Called after each turn. OK: nothing.
  [[nodiscard]] virtual absl::Status Trouble() const { return absl::OkStatus(); }
  // Returns and clears a message for the operator about a condition that does not stop the sink. It
  // appears as ConnectorDescription::warning and as an event of the log. Called after each turn,
  // also after a failed one. Empty: there is no warning.
  [[nodiscard]] virtual std::string TakeWarning() { return {}; }
};

// Checked by Connector::Start.
struct ConnectorOptions {
  // The name of the connector, and of the group that has its position in the log. Never empty. A
  // connector with another name begins from the start.
  std::string name = {};
  // For sinks: what to read, as ConsumerOptions::topics. A topic need not exist yet. Name the
  // connector in TopicOptions::retain_for_groups if nothing may expire before it was stored.
  std::vector<std::string> topics = {};
  // Changes a record on its way, or drops it by returning false. Runs on the connector's thread and
  // must not throw. Not set: records go on as they are.
  std::function<bool(Record& record)> transform = {};
  // For sinks: the topic for records that the target refuses for good, as they are in the log, with
  // the headers of ShareConsumerOptions::dead_letter_topic. After a crash it may get one twice.
  // When the target has refused 1,000 records of a topic and taken none in between, the fault may
  // be its own: the connector then repeats the next one until it is taken or somebody starts the
  // connector again. Default: nothing is skipped, and it repeats the first one like that.
  std::string dead_letter_topic = {};
  // How long it waits after an error; twice as long after each further one, up to a minute. Default
  // 1 s; 1 ms to 1 min.
  absl::Duration retry_backoff = absl::Seconds(1);
  // For sinks: the most records in one Put. Default 500; 1 to 100,000.
  int32_t max_poll_records = 500;
};

// How a connector stands, for logs, alarms and metrics.
struct ConnectorDescription {
  // What it does now.
  enum class State {
    kRunning,    // it moves records, or waits for some
    kRetrying,   // the last call failed, or a part of the records, and it tries again
    kFollowing,  // the log follows another one (see Replica), whose connector does the work
    kClosed,     // it was closed, or its log was
  };
  State state = State::kClosed;  // now
  absl::Status error = {};       // why it does not run
  absl::Time since = {};         // when it entered this state
  int64_t records = 0;           // stored since it was started, without dead letters
  int64_t dead_letters = 0;      // refused for good since it was started
  int64_t lag = 0;               // of a sink: the offsets that the target does not have yet
  absl::Time last_record = absl::InfinitePast();  // when it has last stored one
  std::string warning = {};  // the task's most recent warning since the connector was started
};

// A running connector, with a thread of its own. It never gives up: whatever error the other side
// returns, it waits and tries again, and goes on by itself when the cause is gone. While a target
// is away, records wait in the log and take no memory.
//
// Thread-safe; movable while no method runs. May outlive its Log. The destructor closes it; neither
// may run in a call of its task. On a log with a manual clock it has no thread: CatchUp does the
// work on yours, and moves the clock in place of waiting.
//
// A log that was opened with OpenMode::kReadOnly takes sinks whose target keeps the offsets. So
// they can run beside the program that writes the log, or later.
class Connector {
 public:
  // Returns before the other side was reached. InvalidArgument (kInvalidOption: also options of the
  // task); FailedPrecondition (kGroupActive: a connector or consumer of this name runs already;
  // kInconsistentGroupProtocol; kClosed); PermissionDenied (kReadOnly: a source needs to write);
  // ResourceExhausted: no thread can be started; Unimplemented: the log is a cluster (see
  // OpenKafka).
  [[nodiscard]] static absl::StatusOr<Connector> Start(Log& log, std::unique_ptr<SourceTask> source,
                                                       const ConnectorOptions& options);
  [[nodiscard]] static absl::StatusOr<Connector> Start(Log& log, std::unique_ptr<SinkTask> sink,
                                                       const ConnectorOptions& options);

  Connector();  // closed
  ~Connector();
  Connector(Connector&&) noexcept;
  Connector& operator=(Connector&&) noexcept;

  // How it stands now. Does not block on input or output.
  ConnectorDescription Describe() const;
  // Waits until everything is stored on the other side that was there when this was called: for
  // tests, and before a shutdown. Ends the pause after an error. DeadlineExceeded (kTimedOut: the
  // message has the last error); FailedPrecondition (kClosed; kInCallback: called by its task).
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout);
  // Ends the connector after the call that it is in. Nothing is lost: the next one of this name
  // goes on there. Closing it again is OK. FailedPrecondition (kInCallback: called by its task).
  [[nodiscard]] absl::Status Close();

 private:
  std::unique_ptr<internal::ConnectorRunner> runner_;  // null: closed
};

}  // namespace eventlog::inline v1
