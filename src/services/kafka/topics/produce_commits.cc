#include "kafka/topics/produce_commits.h"

#include <algorithm>
#include <utility>

#include "engine/call.h"

namespace eventlog::inline v1::kafka {
namespace {

bool HasFailed(const ProduceResponse& response) {
  return std::any_of(response.topics.begin(), response.topics.end(), [](const auto& topic) {
    return std::any_of(topic.partitions.begin(), topic.partitions.end(), [](const auto& partition) {
      return partition.error_code != ErrorCode::kNone;
    });
  });
}

}  // namespace

void AnswerProduce(Exchange exchange, int16_t acks, ProduceResponse response) {
  if (acks != 0) return exchange.Answer(std::move(response));
  HasFailed(response) ? exchange.Close() : exchange.Finish();
}

void ProduceCommits::Add(Exchange exchange, int16_t acks, PendingProduce produce) {
  exchange.ReadAhead();
  queued_.push_back({std::move(exchange), acks, std::move(produce)});
  // Post it, so that the requests that have already arrived on other connections begin first.
  if (!std::exchange(is_committing_, true)) loop_->Post([this] { StartCommit(); });
}

void ProduceCommits::StartCommit() {
  is_committing_ = !queued_.empty();
  if (!is_committing_) return;
  loop_->RunBlocking([this, requests = std::exchange(queued_, {})]() mutable {
    const bool is_open = Commit(&requests);
    loop_->Post([this, is_open, committed = std::move(requests)]() mutable {
      for (auto& [exchange, acks, produce] : committed) {
        is_open ? AnswerProduce(std::move(exchange), acks, std::move(produce.response()))
                : exchange.Close();
      }
      loop_->Post([this] { StartCommit(); });
    });
  });
}

bool ProduceCommits::Commit(Requests* requests) const {
  const internal::Call call(engine_);
  if (!call.status().ok()) return false;
  std::vector<internal::PendingAppend> appends;
  for (const Request& request : *requests) request.produce.Collect(&appends);
  const absl::Status awaited = internal::AwaitResolved(engine_->journal(), appends);
  for (Request& request : *requests) request.produce.Finish(awaited);
  return true;
}

}  // namespace eventlog::inline v1::kafka
