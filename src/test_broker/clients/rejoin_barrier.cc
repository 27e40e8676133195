#include "test_broker/clients/rejoin_barrier.h"

#include <utility>

#include "eventlog/clock.h"
#include "kafka/protocol/group_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// One second more than the default heartbeat interval.
constexpr absl::Duration kMaxDelay = absl::Seconds(4);

}  // namespace

bool RejoinBarrier::Hold(Exchange* exchange) {
  JoinGroupRequest request;
  if (exchange->api().key != api::kJoinGroup.key || !exchange->Decode(&request)) return false;
  if (!members_->IsStaleJoin({request.group_id, request.member_id}, *exchange)) return false;
  const auto [group, is_new] = groups_.try_emplace(request.group_id);
  if (is_new) group->second.deadline = Clock::System()->Monotonic() + kMaxDelay;
  group->second.joins.push_back(std::move(*exchange));
  return true;
}

std::list<Exchange> RejoinBarrier::Release() {
  std::list<Exchange> released;
  for (auto each = groups_.begin(); each != groups_.end();) {
    auto& [name, group] = *each;
    if (group.joins.size() < members_->CountStale(name) &&
        Clock::System()->Monotonic() < group.deadline) {
      ++each;
      continue;
    }
    released.splice(released.end(), group.joins);
    each = groups_.erase(each);
  }
  return released;
}

void RejoinBarrier::Disconnect(uint64_t connection) {
  for (auto& [name, group] : groups_) {
    group.joins.remove_if(
        [&](const Exchange& each) { return each.peer().connection == connection; });
  }
}

}  // namespace eventlog::inline v1::kafka
