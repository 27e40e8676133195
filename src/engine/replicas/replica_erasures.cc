#include "engine/replicas/replica_erasures.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "engine/append/appender.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

// Combines the requests during Replay, so that each topic is rewritten once.
struct CombinedErasures {
  int64_t next = 0;
  int64_t end = 0;
  std::map<int32_t, ErasureRequest> by_topic = {};

  int64_t upto() const { return next; }
  void SkipTo(int64_t offset) { next = std::max(next, offset); }
  absl::Status ApplyRecord(std::string_view /*key*/, std::optional<std::string_view> value,
                           int64_t offset) {
    if (offset < next || offset >= end) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(ErasureRequest request, DecodeErasureRequest(value.value_or("")));
    ErasureRequest& combined = by_topic[request.topic_id];
    if (combined.kind == ErasureRequest::Kind::kRemove) {
      combined.offsets.insert(combined.offsets.end(), request.offsets.begin(),
                              request.offsets.end());
    } else {
      combined = std::move(request);
    }
    return absl::OkStatus();
  }
};

ErasureRequest CompactionOf(const TopicState& topic) {
  ErasureRequest request = {ErasureRequest::Kind::kCompact, topic.id()};
  for (const auto& partition : topic.partitions()) {
    request.offsets.push_back(partition->high_watermark());
  }
  return request;
}

}  // namespace

absl::Status ReplicaErasures::Request(absl::Span<const ErasureRequest> requests) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                            environment_.topic_manager->OpenStateTopic(kErasuresTopic));
  int64_t offset = 0;
  for (const ErasureRequest& request : requests) {
    const std::string key = ErasureRequestKey(request);
    const std::string value = EncodeErasureRequest(request);
    const ProducerRecord record = {.key = key, .value = value};
    EVENTLOG_ASSIGN_OR_RETURN(offset, environment_.appender->AppendProgress(
                                          *topic, 0, {&record, 1}, environment_.time->Now()));
  }
  return environment_.replicas->AwaitErasure(offset + 1);
}

absl::Status ReplicaErasures::Compact(const TopicState& topic) const {
  return Request({CompactionOf(topic)});
}

absl::Status ReplicaErasures::Remove(const TopicState& topic,
                                     absl::Span<const int64_t> offsets) const {
  constexpr std::size_t kOffsetsPerRequest = 32'000;  // a quarter of the smallest journal
  std::vector<ErasureRequest> requests;
  do {
    const auto part = offsets.subspan(0, kOffsetsPerRequest);
    requests.push_back({ErasureRequest::Kind::kRemove, topic.id(), {part.begin(), part.end()}});
    offsets.remove_prefix(part.size());
  } while (!offsets.empty());
  return Request(requests);
}

void ReplicaErasures::EraseLeftovers() const {
  const absl::Status erased = Request({ErasureRequest()});
  if (erased.ok()) return;
  environment_.notifier->ReportSoon(
      {.kind = LogEvent::Kind::kErasureIncomplete, .message = std::string(erased.message())});
}

int64_t ReplicaErasures::end() const {
  const auto topic = environment_.topics->Find(kErasuresTopic);
  return topic.ok() ? (*topic)->partition(0)->high_watermark() : 0;
}

absl::Status ReplicaErasures::Execute(int64_t begin, int64_t end) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.topics->Find(kErasuresTopic));
  CombinedErasures combined = {begin, end};
  EVENTLOG_RETURN_IF_ERROR(Replay(topic->partition(0).get(), end, &combined));
  std::vector<ErasureRequest> requests;
  requests.reserve(combined.by_topic.size());
  for (auto& [topic_id, request] : combined.by_topic) requests.push_back(std::move(request));
  return Execute(requests);
}

absl::Status ReplicaErasures::Execute(absl::Span<const ErasureRequest> requests) const {
  const Eraser::Intent intent(environment_.eraser);
  absl::Status status;
  for (const ErasureRequest& request : requests) status.Update(Execute(request));
  status.Update(environment_.eraser->Erase());
  return status;
}

absl::Status ReplicaErasures::Execute(const ErasureRequest& request) const {
  const std::shared_ptr<TopicState> topic = environment_.topics->ById(request.topic_id);
  if (topic == nullptr) return absl::OkStatus();
  absl::Status status;
  if (request.kind == ErasureRequest::Kind::kRemove) {
    std::vector<int64_t> offsets = request.offsets;
    std::sort(offsets.begin(), offsets.end());
    offsets.erase(std::unique(offsets.begin(), offsets.end()), offsets.end());
    status = environment_.compactor->RemoveRecords(*topic, offsets);
  } else if (topic->config().cleanup_policy != CleanupPolicy::kDelete) {
    for (std::size_t i = 0; i < std::min(request.offsets.size(), topic->partitions().size()); ++i) {
      const auto& partition = topic->partition(static_cast<int32_t>(i));
      status.Update(environment_.compactor->Compact(partition, request.offsets[i]).status());
    }
  }
  return topic->CheckNotDeleted().ok() ? status : absl::OkStatus();
}

absl::Status ReplicaErasures::MeetDeadlines() const {
  std::vector<ErasureRequest> requests;
  for (const auto& [name, topic] : environment_.topics->all()) {
    const TopicConfig config = topic->config();
    if (config.max_compaction_lag_ms != kUnlimited && config.min_compaction_lag_ms == 0) {
      requests.push_back(CompactionOf(*topic));
    }
  }
  return requests.empty() ? absl::OkStatus() : Execute(requests);
}

absl::Status ReplicaErasures::DropRequests() const {
  const auto topic = environment_.topics->Find(kErasuresTopic);
  if (!topic.ok()) return absl::OkStatus();
  const LogStart all = {(*topic)->partition(0), end()};
  return environment_.checkpointer->DeleteBelow({&all, 1});
}

}  // namespace eventlog::inline v1::internal
