// Connectors: in-process tasks that copy records between a log and other systems. Link
// eventlog::connect.
//
// Every connector stores its position together with the records. A source writes the records and
// its position to the log in one Log::Write. A sink stores the offsets in its target if the target
// has transactions; otherwise it gives each record an ID by which a duplicate is recognized. A
// crash therefore neither loses nor duplicates a record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "eventlog/health.h"
#include "eventlog/log.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {
namespace internal {
class ConnectorRunner;
}  // namespace internal

// What the log knows about a connector, with which a task checks that its table belongs to this
// log.
struct TaskContext {
  std::string name = {};  // ConnectorOptions::name
  // See LineageOf. Empty if a read-only replica lacks it; a task with a Kind waits for it instead.
  std::string lineage = {};
  // Whether the log stores a position past the start, so the connector has made progress before.
  bool has_position = false;
  // Whether AdoptTable was called. The request ends when Start or Open has succeeded.
  bool is_adopting = false;
  // For a sink: the offsets up to which the log knows that the target has stored the records.
  std::vector<TopicPartitionOffset> offsets = {};
  // Returns the TopicDescription::topic_id of a topic of the log, or "" if there is no such topic.
  // Valid for the lifetime of the task, except in its destructor.
  std::function<std::string(const std::string& topic)> topic_id = {};
  // The RecordView::leader_epoch of the records that are appended now, or -1 if it is unknown.
  int32_t leader_epoch = -1;
  // For SinkTask::Put, with one of its records: whether that record's partition contains the same
  // key at `offset` or later, after ConnectorOptions::transform. Reads up to the first match.
  // OutOfRange (kBelowLogStart, ActualOffset); also the errors of Consumer::Poll.
  std::function<absl::StatusOr<bool>(const Record& record, int64_t offset)> has_key_since = {};
};

// Base class of sources and sinks, like Kafka Connect's Task. All methods except Wakeup are called
// by one thread at a time. No method may throw. Error messages are shown to users and must not
// contain secrets.
class ConnectorTask {
 public:
  virtual ~ConnectorTask() = default;
  // Validates the options without connecting. Returns InvalidArgument for options that can never
  // work; Connector::Start returns that error.
  [[nodiscard]] virtual absl::Status CheckOptions() const { return absl::OkStatus(); }
  // Returns the HealthReport::kind of an outbox or an inbox. Empty: "source" or "sink".
  [[nodiscard]] virtual std::string_view Kind() const { return {}; }
  // Returns the HealthReport::table_id of an outbox, once it is known.
  [[nodiscard]] virtual std::string TableId() const { return {}; }
  // Called before each SourceTask::Start or SinkTask::Open.
  virtual void Initialize(const TaskContext& /*context*/) {}
  // Disconnects and releases exclusive resources such as locks, so that a connector on another
  // machine can take over. Called after every error, including an error of Start or Open, and by
  // Connector::Close.
  virtual void Stop() {}
  // Interrupts a blocked call, so that Connector::Close need not wait for it. May be called from
  // any thread, at any time.
  virtual void Wakeup() {}
};

// The result of one SourceTask::Poll.
struct SourceRecords {
  // The records to append. `topic` and `key` determine the destination, as for Topic::Append. A
  // missing topic is created. Characters that are invalid in a topic name are escaped as numbers:
  // "order items" becomes the topic `order_20items`. `partition` is ignored. A positive `offset`,
  // such as a row ID, only identifies the record in errors and dead letters.
  std::vector<Record> records = {};
  // Opaque text from which Start can resume after these records. The log stores it atomically with
  // them. Empty: no new position, as with a source that discards nothing before Commit.
  std::string position = {};
  // Whether the source had no more data at that moment, for Connector::CatchUp. A poll that returns
  // neither records nor a new position implies the same.
  bool caught_up = false;
  // A message for the operator about a condition that does not stop the source: data has been lost,
  // or will be. It appears as ConnectorDescription::warning and as a log event, even if Poll fails.
  std::string warning = {};
  // Why records could not be read correctly, by their index in `records`. They are treated like
  // records that the log rejects; see ConnectorOptions::dead_letter_topic.
  std::map<std::size_t, absl::Status> errors = {};
  // About how many more records the source has after these, for ConnectorDescription::lag and
  // HealthReport::backlog. Unset: the source does not know.
  std::optional<int64_t> remaining = {};
};

// Details of a SinkTask::Put that has failed.
struct PutFailure {
  // For a target that stores one record at a time, and no offsets: how many records it had stored
  // when the next one failed. The connector continues with that one. Unset: the call failed as a
  // whole.
  std::optional<std::size_t> stored = {};
  // The minimum delay before the retry, as in HTTP's Retry-After.
  absl::Duration retry_after = absl::ZeroDuration();
  // Nothing has failed: the task has ended a slow call after `stored` records, at least one. The
  // connector commits them, checks that it has not been replaced, and continues at once.
  bool is_partial_success = false;
  // For a target that stores offsets: nothing was stored, the task is still usable, and one record
  // may be the cause. The connector isolates it, and retries it without holding back other
  // partitions.
  bool is_isolable = false;
  // With `is_isolable`: the index of that record, if the task knows it.
  std::optional<std::size_t> failed = {};
};

// Reads from another system, like Kafka Connect's SourceTask.
class SourceTask : public ConnectorTask {
 public:
  // Connects and resumes after `position`, the last position stored in the log. If it is empty,
  // starts from the beginning. Called again after every error.
  [[nodiscard]] virtual absl::Status Start(std::string_view position) = 0;
  // Reads the available data into `out`, which is empty on entry. If there is none, it may wait up
  // to `timeout`; if it does not wait, the connector pauses for 100 ms. Return all changes of one
  // source transaction in one Poll, because the log writes each result atomically.
  // LogOptions::max_write_bytes limits the size of a result.
  [[nodiscard]] virtual absl::Status Poll(absl::Duration timeout, SourceRecords* out) = 0;
  // Signals that the log has stored everything up to `position`, so the source may discard it. A
  // crash can skip this call, so Start may have to do the same cleanup.
  [[nodiscard]] virtual absl::Status Commit(std::string_view /*position*/) {
    return absl::OkStatus();
  }
};

// Writes to another system, like Kafka Connect's SinkTask.
//
// The effect of a crash after Put depends on the target:
// - If it has transactions, store `next` with the records, and return it from Open. A crash then
//   has no effect.
// - If it stores objects by ID, derive the ID from topic, partition and offset, and from the topic
//   ID in `next` if several logs write to the target. Repeated records overwrite their copies.
// - If it does neither, send an event ID as an idempotency key, by which the receiver deduplicates.
// - If it buffers records, implement PreCommit and Flush. Records that it has not stored are read
//   again.
class SinkTask : public ConnectorTask {
 public:
  // Connects, and returns the offsets stored in the target, as they were passed to Put. The
  // connector resumes at these offsets, and reads unlisted partitions from the start. Returns
  // nullopt if the target stores no offsets; the connector's group in the log then stores them.
  // Must lock the offsets that it reads, because a write by a killed predecessor may still be in
  // progress. Called again after every error.
  [[nodiscard]] virtual absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() {
    return std::nullopt;
  }
  // Returns the scheme by which the task names what it stores, which must not change when the
  // connector resumes. For targets that store no offsets and deduplicate by name. `begun` is the
  // value that this method returned last, "" if the task did not have the method then, and nullopt
  // if the connector has committed nothing yet. Called after Open. The group stores the result
  // before the next Put.
  [[nodiscard]] virtual std::string Naming(const std::optional<std::string>& begun) {
    return begun.value_or("");
  }
  // Stores records, in order. A target that stores offsets must store `next`, with all its fields,
  // in the same transaction; there may be offsets without records. Their metadata is the topic ID.
  //
  // InvalidArgument: the target permanently rejects one of these records, and has stored nothing.
  // The connector then isolates that record with smaller calls. After any other error it reopens
  // the task and retries. OutOfRange: the target has no room for the records yet, for example no
  // partition; the backoff then grows only to eight times retry_backoff.
  [[nodiscard]] virtual absl::Status Put(absl::Span<const Record> records,
                                         absl::Span<const TopicPartitionOffset> next) = 0;
  // Returns the details of the last Put. Called after each Put that has failed.
  [[nodiscard]] virtual PutFailure DescribeFailure() const { return {}; }
  // Like Kafka Connect's preCommit, for targets whose writes are not complete when Put returns.
  // Receives the offsets of everything put since Open, and lowers each offset whose preceding
  // records are not all durable yet. The group commits the result. Called after each Put, and every
  // second while any record is not durable.
  [[nodiscard]] virtual absl::Status PreCommit(std::vector<TopicPartitionOffset>* /*offsets*/) {
    return absl::OkStatus();
  }
  // Makes everything that was put durable now, because a caller is waiting in Connector::CatchUp.
  // PreCommit is called next.
  [[nodiscard]] virtual absl::Status Flush() { return absl::OkStatus(); }
  // Called when there is nothing to put, to update state that the target stores in addition to
  // records. Runs after each wait for records, which takes up to a second, and before
  // Connector::CatchUp returns.
  [[nodiscard]] virtual absl::Status Idle() { return absl::OkStatus(); }
  // Returns the error for data that the task is skipping for now while it stores the rest, such as
  // one of many topics, or OK if there is none. The connector continues, and reports kRetrying with
  // this error. Called after each iteration.
  [[nodiscard]] virtual absl::Status Trouble() const { return absl::OkStatus(); }
  // Returns and clears a message for the operator about a condition that does not stop the sink. It
  // appears as ConnectorDescription::warning and as a log event. Called after each iteration,
  // including a failed one. Empty: there is no warning.
  [[nodiscard]] virtual std::string TakeWarning() { return {}; }
};

// Checked by Connector::Start.
struct ConnectorOptions {
  // The name of the connector, and of the group that stores its position in the log. Never empty. A
  // connector with a new name starts from the beginning.
  std::string name = {};
  // For sinks: the topics to read, as in ConsumerOptions::topics. A topic need not exist yet. The
  // connector holds its records until the target has stored them (see Log::HoldRecords).
  std::vector<std::string> topics = {};
  // Modifies a record in transit, or drops it by returning false. Runs on the connector's thread
  // and must not throw. Not set: records pass through unchanged.
  std::function<bool(Record& record)> transform = {};
  // The dead-letter topic, for records that a sink's target rejects permanently, or that the log
  // does not accept from a source. It receives them with the headers of DeadLetter, and may receive
  // one twice after a crash. Redrive retries them. Default: no record is skipped, and the connector
  // retries the first rejected one.
  //
  // If a target rejects 1,000 consecutive records of a topic, the target itself may be at fault.
  // The connector then retries the next record until it is accepted or the connector is restarted.
  // If a source's value exceeds a quarter of LogOptions::max_write_bytes, it is split into several
  // dead letters, whose header `__dlq.errors.part` is "1/3", "2/3" and so on.
  std::string dead_letter_topic = {};
  // The delay before a retry. It doubles after each further error, up to a minute. Default 1 s; 1
  // ms to 1 min.
  absl::Duration retry_backoff = absl::Seconds(1);
  // For sinks: the maximum number of records in one Put. Default 500; 1 to 100,000.
  int32_t max_poll_records = 500;
  // True: while another connector has the name, this one waits in the state kFollowing, and takes
  // over when the other is closed or its process exits. Every worker of a service can then start
  // the connector. Default false: Start fails, and a connector that has been replaced stops.
  bool standby = false;
};

// The status of a connector, for logging, alerts and metrics.
struct ConnectorDescription {
  // What the connector is currently doing.
  enum class State {
    kRunning,    // copying records, or waiting for new ones
    kRetrying,   // the last call, or some of the records, failed; it is retrying
    kFollowing,  // another connector does the work: this is a standby, or the log is a follower
    kClosed,     // the connector or its log was closed, or another connector replaced it
  };
  State state = State::kClosed;  // the current state
  absl::Status error = {};       // why the connector is not running
  absl::Time since = {};         // when it entered this state
  int64_t records = 0;           // records stored since the start, excluding dead letters
  int64_t dead_letters = 0;      // records permanently rejected since the start
  int64_t lag = 0;               // a sink's unstored offsets, or a source's remaining records
  absl::Time last_record = absl::InfinitePast();  // when it last stored a record
  std::string warning = {};  // the task's most recent warning since the connector was started
};

// A running connector, with its own thread. It retries indefinitely, whatever error the external
// system returns, and resumes automatically when the cause is resolved. While a target is
// unavailable, records wait in the log and use no memory.
//
// Thread-safe; movable while no method runs. May outlive its Log. The destructor closes it; neither
// the destructor nor Close may be called from its task. With a manual clock it has no thread:
// CatchUp does the work on the calling thread, and advances the clock instead of waiting.
//
// In a shared log, a connector loses its name if its process misses an owner failover. It then
// resumes at the stored position, or stops with kGroupActive if another connector has the name.
//
// A log opened with OpenMode::kReadOnly supports sinks whose target stores the offsets. Such a sink
// can run concurrently with the process that writes the log, or later. It cannot commit offsets to
// the log, so retention does not know its progress, and may delete records before it reads them.
//
// A standby takes over within 100 ms after the process of the active connector exits. The log emits
// a kConnectorError event when a connector starts retrying, and for each warning. The connector's
// group may list `eventlog.source` or `eventlog.sink` among its committed offsets. These entries
// are not topics; they hold the state that the connector needs after a restart.
//
// Redriven dead letters reach a sink through the separate topic `TOPIC.eventlog-redrive`, so the
// other consumers of the original topic see no duplicates. The sink receives them with their
// original topic, partition and offset, and the leader epoch -1. A source's value that was split
// across several dead letters is not reassembled; you must do that yourself.
class Connector {
 public:
  // Starts a connector, and returns without waiting for the external system. InvalidArgument
  // (kInvalidOption: including the options of the task); FailedPrecondition (kGroupActive: a
  // connector or consumer with this name is already running; kInconsistentGroupProtocol; kClosed);
  // PermissionDenied (kReadOnly: a source needs a writable log); ResourceExhausted: no thread can
  // be started; Unimplemented: the log is a Kafka cluster (see OpenKafka).
  [[nodiscard]] static absl::StatusOr<Connector> Start(Log& log, std::unique_ptr<SourceTask> source,
                                                       const ConnectorOptions& options);
  // The same for a sink.
  [[nodiscard]] static absl::StatusOr<Connector> Start(Log& log, std::unique_ptr<SinkTask> sink,
                                                       const ConnectorOptions& options);

  Connector();  // closed
  ~Connector();
  Connector(Connector&&) noexcept;
  Connector& operator=(Connector&&) noexcept;

  // Returns the current status. Does not block on I/O.
  ConnectorDescription Describe() const;
  // Waits until all data that was available at the time of the call is stored at the destination.
  // Use it in tests and before a shutdown. Cuts short a retry backoff. A standby first waits until
  // it is active. DeadlineExceeded (kTimedOut: the message contains the last error);
  // FailedPrecondition (kClosed; kGroupActive: it was replaced; kInCallback: called from its task).
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout);
  // Stops the connector after its current call. Nothing is lost: the next connector with this name
  // resumes at the same position. Closing it again is OK. FailedPrecondition (kInCallback: called
  // from its task).
  [[nodiscard]] absl::Status Close();

 private:
  std::unique_ptr<internal::ConnectorRunner> runner_;  // null: closed
};

}  // namespace eventlog::inline v1
