// From the log to a SinkTask.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/shared_log.h"
#include "connect/sink_place.h"
#include "connect/transfer.h"
#include "eventlog/connector.h"
#include "eventlog/consumer.h"

namespace eventlog::inline v1::internal {

// The group of the connector has the offsets behind which everything is safe in the target. It is
// in use there only for targets that keep none; for them it also has the ids of the topics and
// SinkTask::Naming, as the metadata of offsets for a topic that the log does not have.
class SinkTransfer : public Transfer {
 public:
  SinkTransfer(Log& log, std::unique_ptr<SinkTask> task, ConnectorOptions options);

  // What a consumer can read, for Open. InvalidArgument (kInvalidOption), NotFound (kUnknownTopic).
  absl::StatusOr<Consumer> NewReader();
  absl::Status Open() override;
  absl::Status Move(absl::Duration timeout, Moved* moved) override;
  absl::Status Trouble() const override { return task_->Trouble(); }
  void Stop() override;
  void BeginCatchUp() override;
  void WakeReader() override;
  void Wakeup() override;
  int64_t Lag() override;

 private:
  absl::Status GoToPlaces();
  // What the group keeps besides offsets.
  void TakeNotes(const OffsetMap& kept);
  void AddNotes(const TopicIds& ids, WriteBatch* batch);
  // `kept`: null if neither the target nor the group has a place in this partition.
  absl::Status GoTo(const TopicPartition& partition, const TopicPartitionOffset* kept);
  OffsetKeeper keeper() const {
    return target_keeps_offsets_ ? OffsetKeeper::kTarget : OffsetKeeper::kGroup;
  }
  absl::StatusOr<std::string> TopicId(const std::string& topic);
  absl::Status PollAndPut(absl::Duration timeout, Moved* moved);
  void Transform();
  // These three are about a part of kept_.
  absl::Status Put(std::size_t begin, std::size_t end, Moved* moved);
  absl::StatusOr<std::vector<TopicPartitionOffset>> NextOffsets(std::size_t begin, std::size_t end);
  absl::Status SetAside(std::size_t record, const absl::Status& why);
  void NoteTaken(std::size_t begin, std::size_t end);
  void PassMarkers();
  absl::Status CommitSafe();
  absl::StatusOr<bool> HasCaughtUp();

  SharedLog log_;
  const std::unique_ptr<SinkTask> task_;
  const ConnectorOptions options_;
  bool target_keeps_offsets_ = false;
  TopicIds stored_ids_;  // those in the group
  std::string naming_;
  std::string stored_naming_;

  ConsumerRecords polled_;
  std::vector<Record> kept_;            // of these, as the transform has left them
  std::vector<std::size_t> places_;     // of kept_ in polled_
  OffsetMap put_;                       // behind all that the target was given
  OffsetMap committed_;                 // behind what is safe of it
  bool has_put_ = false;                // since the last poll without records
  std::map<std::string, int> refused_;  // records of a topic since the target has last taken one
  bool catching_up_ = false;
  std::optional<std::vector<TopicPartitionOffset>> ends_;  // when that began

  Mutex mutex_;
  Consumer reader_;  // without the group. Only Open replaces it, under the mutex, for Wakeup
  TopicIds topic_ids_ ABSL_GUARDED_BY(mutex_);  // of all that it reads
  // As committed_, for Lag: a log that is only read has no group of the connector's.
  OffsetMap stored_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
