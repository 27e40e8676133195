#include "eventlog/health.h"

#include "base/own_log.h"
#include "client/handle_access.h"
#include "client/remote_handles.h"
#include "engine/call.h"
#include "engine/offsets/runner_health.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {

absl::StatusOr<std::vector<RunnerHealth>> DescribeHealth(const Log& log) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->DescribeHealth();
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "DescribeHealth"));
  internal::Engine* const engine = internal::HandleAccess::State(log).get();
  const internal::ReadingCall call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return internal::LoadHealth(engine);
}

absl::Status ReportHealth(Log& log, const HealthReport& report) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->ReportHealth(report);
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "ReportHealth"));
  internal::Engine* const engine = internal::HandleAccess::State(log).get();
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return internal::StoreHealth(engine, report);
}

}  // namespace eventlog::inline v1
