#include "eventlog/internal/leadership.h"

#include "base/error.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/replicas/replicas.h"

namespace eventlog::inline v1::internal {

bool IsReplicated(const Log& log) {
  const auto& engine = HandleAccess::State(log);
  return engine != nullptr && engine->replicator().replicas() != nullptr;
}

absl::StatusOr<int64_t> LeaderTerm(const Log& log) {
  if (!IsReplicated(log)) return 0;
  const Call call(HandleAccess::State(log).get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const int64_t term = HandleAccess::State(log)->replicator().replicas()->Term();
  if (term == 0) return NotLeaderError();
  return term;
}

absl::Status ConfirmLeadership(const Log& log, int64_t term) {
  if (term == 0) return absl::OkStatus();
  const Call call(HandleAccess::State(log).get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const Replicator& replicator = HandleAccess::State(log)->replicator();
  EVENTLOG_RETURN_IF_ERROR(replicator.ConfirmLeadership());
  return replicator.replicas()->Term() == term ? absl::OkStatus() : NotLeaderError();
}

}  // namespace eventlog::inline v1::internal
