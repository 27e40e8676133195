#include "client/job_index_topic.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "client/existing_topic.h"
#include "client/handle_access.h"
#include "client/partition_scanner.h"
#include "engine/call.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

const JobMove* LastMoveInto(const std::vector<JobMove>& moves, const Topic& topic) {
  const auto last = std::find_if(moves.rbegin(), moves.rend(), [&topic](const JobMove& move) {
    return move.place.IsIn(*HandleAccess::State(topic));
  });
  return last == moves.rend() ? nullptr : &*last;
}

absl::StatusOr<bool> JobIndexTopic::OpenIfExists() {
  if (!topic_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(topic_, FindTopic(log_, name_));
  }
  return topic_.has_value();
}

absl::StatusOr<std::vector<JobMove>> JobIndexTopic::MovesOf(std::string_view id) {
  std::vector<JobMove> moves;
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, OpenIfExists());
  if (!exists) return moves;
  ConsumerRecords entries;
  EVENTLOG_RETURN_IF_ERROR(topic_->History(JobIndexKeyOf(id), 0, &entries));
  for (const RecordView& entry : entries) {
    std::optional<JobPlace> place = JobPlace::Parse(entry.value());
    if (!place.has_value()) return Corrupt(name_, "an entry names no topic and offset");
    moves.push_back({*std::move(place), entry.offset()});
  }
  return moves;
}

absl::Status JobIndexTopic::Append(const JobIndexEntries& entries, WriteBatch* batch) {
  if (entries.records().empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, OpenIfExists());
  if (!exists) {
    EVENTLOG_ASSIGN_OR_RETURN(topic_, log_->OpenTopic(name_, LookupTopicOptions()));
  }
  for (const ProducerRecord& record : entries.records()) batch->Append(*topic_, record);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<JobMove>> JobIndexTopic::ReadEntries(int64_t begin,
                                                                int64_t count) const {
  PartitionScanner scanner(HandleAccess::State(*topic_), 0, /*group=*/"");
  const Call call(scanner.topic()->engine());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(scanner.Refresh());
  std::vector<JobMove> moves;
  EVENTLOG_RETURN_IF_ERROR(scanner.Read(begin, begin + count, [&moves](const RecordView& entry) {
    moves.push_back({JobPlace::Parse(entry.value()).value_or(JobPlace()), entry.offset()});
    return true;
  }));
  return moves;
}

// Returns the lower bound below which no entry for this partition can still lead to a record.
absl::StatusOr<int64_t> JobIndexTopic::GoneBelow(const JobPlace& place) const {
  if (place.topic.empty()) return kMaxOffset;
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<Topic> topic, FindTopic(log_, place.topic));
  if (!topic.has_value() || !place.IsIn(*HandleAccess::State(*topic))) return kMaxOffset;
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, topic->GetWatermarks(place.from.partition));
  const bool is_empty = ends.log_start_offset == ends.high_watermark;
  return ends.log_start_offset - (is_empty ? 0 : kMaxDisplacement);
}

absl::Status JobIndexTopic::Trim(int64_t removed) {
  constexpr int64_t kStep = 1000;  // a deletion costs a checkpoint
  constexpr int64_t kEntriesPerJob = 4;
  int64_t most = kEntriesPerJob * removed;
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, OpenIfExists());
  if (!exists) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, topic_->GetWatermarks(0));
  int64_t end = ends.log_start_offset;
  for (bool is_gone = true; is_gone && end + kStep <= ends.high_watermark && most > 0;) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<JobMove> moves, ReadEntries(end, kStep));
    std::map<std::pair<std::string, int32_t>, int64_t> gone_below;
    for (const auto& [place, entry] : moves) {
      const auto [known, is_new] =
          gone_below.try_emplace({place.from.topic_id, place.from.partition});
      if (is_new) {
        EVENTLOG_ASSIGN_OR_RETURN(known->second, GoneBelow(place));
      }
      is_gone = is_gone && place.from.position.offset < known->second;
    }
    if (is_gone) end += kStep;
    most -= kStep;
  }
  return end > ends.log_start_offset ? topic_->DeleteRecords(0, end) : absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
