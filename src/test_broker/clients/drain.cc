#include "test_broker/clients/drain.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// One second more than the default heartbeat interval of each protocol.
constexpr absl::Duration kMaxClassicDrain = absl::Seconds(4);
constexpr absl::Duration kMaxDrain = absl::Seconds(6);
// Producers send in the background, by default after 5 ms.
constexpr absl::Duration kProducerIdleTime = absl::Milliseconds(100);

}  // namespace

void Drain::Begin(std::vector<Consumer> consumers) {
  const bool is_classic = std::all_of(consumers.begin(), consumers.end(),
                                      [](const Consumer& each) { return each.is_classic; });
  const absl::Duration now = Clock::System()->Monotonic();
  is_active_ = true;
  awaited_ = std::move(consumers);
  deadline_ = now + (is_classic ? kMaxClassicDrain : kMaxDrain);
  idle_at_ = now + kProducerIdleTime;
}

template <typename Request>
bool Drain::NoteJoinOrLeave(const Exchange& exchange) {
  Request request;
  if (exchange.api().key != Request::kApi.key || !exchange.Decode(&request)) return false;
  bool joins = Request::kApi.key == api::kJoinGroup.key;
  if constexpr (requires { request.member_epoch; }) {
    if (request.member_epoch > 0) return false;
    joins = request.member_epoch == 0;
  }
  const auto is_sender = [&](const Consumer& each) {
    return each.group == request.group_id &&
           (each.member_id == request.member_id || each.connection == exchange.peer().connection);
  };
  if (std::erase_if(awaited_, is_sender) > 0) {
    idle_at_ = Clock::System()->Monotonic() + kProducerIdleTime;
  }
  return joins;
}

bool Drain::Hold(Exchange* exchange) {
  if (!is_active_) return false;
  if (exchange->api().key == api::kProduce.key) {
    idle_at_ = Clock::System()->Monotonic() + kProducerIdleTime;
  }
  const bool joins = NoteJoinOrLeave<JoinGroupRequest>(*exchange) ||
                     NoteJoinOrLeave<LeaveGroupRequest>(*exchange) ||
                     NoteJoinOrLeave<ConsumerGroupHeartbeatRequest>(*exchange) ||
                     NoteJoinOrLeave<ShareGroupHeartbeatRequest>(*exchange);
  if (joins) held_.push_back(std::move(*exchange));
  return joins;
}

void Drain::Disconnect(uint64_t connection) {
  std::erase_if(awaited_, [&](const Consumer& each) { return each.connection == connection; });
  held_.remove_if([&](const Exchange& each) { return each.peer().connection == connection; });
}

bool Drain::IsComplete() const {
  const absl::Duration now = Clock::System()->Monotonic();
  return now >= deadline_ || (awaited_.empty() && now >= idle_at_);
}

std::list<Exchange> Drain::End() {
  is_active_ = false;
  awaited_.clear();
  return std::exchange(held_, {});
}

}  // namespace eventlog::inline v1::kafka
