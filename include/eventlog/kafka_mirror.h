// Continuously copies a log to an Apache Kafka cluster. Link eventlog::kafka_client.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/kafka_client.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {

// Checked by KafkaMirror::Start.
struct KafkaMirrorOptions {
  // The connection to the cluster.
  KafkaClientOptions kafka = {};
  // The name of the mirror, with the syntax of a topic name. A mirror resumes where the last mirror
  // with this name stopped, in any process or on any machine, so each log that is mirrored to a
  // cluster needs its own name. Never empty.
  std::string name = {};
  // The topics to copy, as in ConsumerOptions::topics: {"*"} selects all. Never empty.
  std::vector<std::string> topics = {};
  // The groups whose committed offsets are also mirrored. {"*"}: all except work queues. Default:
  // none.
  std::vector<std::string> groups = {};
  // The replication factor of the topics that the mirror creates. -1: the cluster's default.
  // Default -1; 1 or more, or -1.
  int32_t replication_factor = -1;
  // As in ConnectorOptions: wait while another mirror of this log has the name. Default false.
  bool standby = false;
};

// The status of a mirror.
struct KafkaMirrorDescription {
  // `lag` counts the offsets that the cluster does not have yet. A topic that the cluster rejects
  // does not block the others: the mirror copies them, and reports kRetrying with that topic's
  // error.
  ConnectorDescription connector = {};
  // The groups whose offsets in the cluster are not up to date, each with the reason. The mirror
  // does not change the offsets of a group that is in use in the cluster.
  std::map<std::string, std::string> groups_left = {};
  // The partitions in which retention will soon delete records that the cluster does not have yet:
  // their timestamps, or their total size, have reached three quarters of a retention limit.
  std::vector<TopicPartition> expiring = {};
  // The topics in which the cluster will soon delete records that the log retains, each with a
  // remedy. Kafka measures retention.ms from record timestamps, and these records have old ones.
  std::map<std::string, std::string> deleted_there = {};
};

// A running mirror. The cluster receives the same topics with the same number of partitions, and
// the same records in the same order: keys, values, headers and timestamps. A consumer of the
// cluster with isolation.level=read_committed receives each record exactly once, even across
// crashes. Only the offsets differ, because Kafka's transaction markers also occupy offsets.
//
// A group of the log resumes in the cluster at exactly the next record, and keeps the metadata of
// its offsets. The mirror updates the group's offsets as long as no other client does.
// It recommits them daily, because Kafka expires the offsets of idle groups after a week.
//
// A timestamp of exactly 1970-01-01 is replaced by the time of the copy. When the mirror creates a
// topic, it raises max.message.bytes to fit the largest record that a log can store (64 MiB),
// unless the cluster's policy or ACLs prevent that.
//
// While the cluster is unavailable, records wait in the log, and the mirror holds them (see
// Log::HoldRecords) unless the log is read-only. The mirror retries indefinitely,
// and Describe reports the error. If a newer mirror uses the same name, the older one waits until
// the newer one has been inactive for a minute.
//
// `log` may be a read-only log (OpenMode::kReadOnly) that another process is writing.
// Thread-safe; movable while no method runs. May outlive its Log. The destructor closes it.
class KafkaMirror {
 public:
  // Starts a mirror, and returns without waiting for the cluster. Same errors as Connector::Start.
  [[nodiscard]] static absl::StatusOr<KafkaMirror> Start(Log& log,
                                                         const KafkaMirrorOptions& options);

  // Returns human-readable descriptions of the problems that such a mirror would have: partitions,
  // names, sizes and timestamps that the cluster does not accept, and configs that would make it
  // delete records that the log retains. Creates nothing in the cluster. Blocks until it has read
  // the log. Same errors as Start; also Unavailable, PermissionDenied and Unauthenticated.
  [[nodiscard]] static absl::StatusOr<std::vector<std::string>> FindObstacles(
      Log& log, const KafkaMirrorOptions& options);
  // Like FindObstacles, and also lists what HandOver would strand: unfinished and dead jobs, open
  // transactions, event stores, source connectors, and sink connectors that lag. The next tick of a
  // schedule is an unfinished job. Dead jobs count only in a queue's default dead-letter topic.
  [[nodiscard]] static absl::StatusOr<std::vector<std::string>> FindHandOverObstacles(
      Log& log, const KafkaMirrorOptions& options);

  // Permanently migrates the log in this directory to the cluster. Makes the log read-only, and
  // then waits until the cluster has all records and the offsets of each group in `options.groups`,
  // or of all groups if that is empty. Run a mirror with the same name beforehand, while the
  // application is still running, so that this takes only seconds. No process may have the log open
  // for writing.
  //
  // FailedPrecondition if it would strand something, see FindHandOverObstacles; the log then stays
  // writable. FailedPrecondition (kLocked; a group cannot be migrated, or the cluster would soon
  // delete records that the log retains, as the message explains); DeadlineExceeded (kTimedOut);
  // other errors as FindObstacles and Log::Open. If the hand-over has begun, the log remains
  // read-only after an error: call this again, or call CancelHandOver. Once it has returned OK, it
  // cannot be undone.
  [[nodiscard]] static absl::Status HandOver(std::string_view directory,
                                             const KafkaMirrorOptions& options,
                                             absl::Duration timeout);
  // Makes the log writable again. OK for a log that is not being handed over. FailedPrecondition
  // (kLocked; HandOver has returned OK).
  [[nodiscard]] static absl::Status CancelHandOver(std::string_view directory);

  KafkaMirror();  // closed
  ~KafkaMirror();
  KafkaMirror(KafkaMirror&&) noexcept;
  KafkaMirror& operator=(KafkaMirror&&) noexcept;

  // Returns the current status. Does not block on I/O.
  KafkaMirrorDescription Describe() const;
  // Waits until the cluster has all records that existed at the time of the call, and the groups'
  // offsets, except those in KafkaMirrorDescription::groups_left. Same errors as
  // Connector::CatchUp.
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout);
  // Stops the mirror. First finishes a pending call to the cluster, which may take half a minute if
  // the cluster is unavailable. Same errors as Connector::Close.
  [[nodiscard]] absl::Status Close();

 private:
  struct State;
  std::unique_ptr<State> state_;  // null: closed
};

}  // namespace eventlog::inline v1
