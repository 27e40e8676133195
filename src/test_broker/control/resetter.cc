#include "test_broker/control/resetter.h"

#include <map>

#include "engine/call.h"
#include "eventlog/status_macros.h"
#include "test_broker/control/group_conditions.h"

namespace eventlog::inline v1::kafka {

absl::Status Resetter::SaveBaseline() {
  EVENTLOG_ASSIGN_OR_RETURN(Baseline baseline, Baseline::Save(engine_, *parts_.schemas));
  baselines_.push_back(std::move(baseline));
  return absl::OkStatus();
}

absl::Status Resetter::DropBaseline() {
  if (baseline_count() == 0) return absl::InvalidArgumentError("there is no baseline to drop");
  baselines_.pop_back();
  return absl::OkStatus();
}

absl::Status Resetter::BeginReset() {
  const LiveMembers& members = parts_.interceptor->live_members();
  const GroupConditions conditions(engine_, parts_.groups, &members);
  subscribed_.clear();
  std::vector<Drain::Consumer> busy;
  for (const std::string& group : members.RunningGroups()) {
    const std::set<std::string> topics = conditions.RunningTopicsOf(group);
    subscribed_.insert(topics.begin(), topics.end());
    // A group that began after the last reset usually belongs to a test that did not close it.
    if (!members.IsResumed(group)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_finished, conditions.HasCommitted(group, topics));
    if (!has_finished) members.AddConsumers(group, &busy);
  }
  if (busy.empty()) return absl::OkStatus();
  parts_.interceptor->drain()->Begin(std::move(busy));
  parts_.interceptor->EvictMembers();
  return absl::OkStatus();
}

absl::StatusOr<bool> Resetter::TryReset(bool keeps_subscribed) {
  const internal::Call call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(parts_.outages->StartAll());
  if (!parts_.interceptor->drain()->is_active()) EVENTLOG_RETURN_IF_ERROR(BeginReset());
  if (parts_.interceptor->drain()->is_active() && !parts_.interceptor->drain()->IsComplete())
    return false;
  std::map<std::string, internal::TopicConfig> subscribed;
  for (const std::string& name : subscribed_) {
    const auto topic = engine_->topics().Find(name);
    if (topic.ok() && keeps_subscribed) subscribed[name] = (*topic)->config();
  }
  parts_.interceptor->Reset();
  parts_.cluster->Reset();
  const absl::Status restored = baselines_.back().Restore(engine_, parts_.schemas);
  parts_.interceptor->placeholder_topics()->Create(subscribed);
  parts_.interceptor->Resume();
  EVENTLOG_RETURN_IF_ERROR(restored);
  return true;
}

}  // namespace eventlog::inline v1::kafka
