#include "system/modes/workload.h"

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "base/assert.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::test::modes {

void Pacer::Pause(absl::Duration pause) {
  absl::SleepFor(pause);
  // The pauses grow from the 40th step on, up to 200 ms.
  for (int64_t left = std::min<int64_t>(++steps_ - 40, 40); left > 0 && facts_.round == round_;
       --left) {
    absl::SleepFor(absl::Milliseconds(5));
  }
  if (const int64_t round = facts_.round; std::exchange(round_, round) != round) steps_ = 0;
}

bool Workload::is_current() const {
  return member_.plan().deployment != Deployment::kReplicated && member_.mode() != Mode::kReadOnly;
}

absl::Status Workload::OpenTopic(std::string_view name, Topic* topic, TopicOptions options) {
  const TopicOptions& planned = member_.plan().topic;
  if (options.partitions == 0) options.partitions = planned.partitions;
  if (options.segment_bytes == 0) options.segment_bytes = planned.segment_bytes;
  options.durability = planned.durability;
  options.compression_type = options.compression_type.value_or(*planned.compression_type);
  if (options.batch_bytes == 0) options.batch_bytes = planned.batch_bytes;
  EVENTLOG_ASSIGN_OR_RETURN(*topic, log_.OpenTopic(name, options));
  return absl::OkStatus();
}

absl::Status Workload::Feed(SeriesWriter* writer, const Topic& topic) {
  return log_.CheckWritable().ok() && WantsInput() ? writer->AppendTo(topic) : absl::OkStatus();
}

absl::Status Workload::YieldToGuests() {
  if (member_.mode() != Mode::kOwner || rng_.Chance(4)) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kGroupActive, "a guest may take the name first");
}

std::string Workload::SinceRestore(std::string_view name) const {
  return fmt::format("{}-{}", name, member_.facts().restores.load());
}

std::unique_ptr<Workload> NewWorkload(const WorkloadRequest& request) {
  std::unique_ptr<Workload> workload;
  for (const auto make :
       {NewRecordWorkload, NewGroupWorkload, NewRemovalWorkload, NewStoppedReaderWorkload,
        NewBackupWorkload, NewEventStoreWorkload, NewStreamsWorkload, NewConnectorWorkload,
        NewHealthWorkload, NewKafkaWorkload, NewKafkaRequestWorkload}) {
    if (workload == nullptr) workload = make(request);
  }
  EVENTLOG_ASSERT(workload != nullptr);  // every row of the table needs a workload
  return workload;
}

}  // namespace eventlog::test::modes
