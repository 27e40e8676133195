#include "eventlog/metrics.h"

#include "client/handle_access.h"
#include "client/remote_handles.h"
#include "engine/metrics.h"

namespace eventlog::inline v1 {

std::string PrometheusText(const Log& log) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->PrometheusText();
  return internal::PrometheusText(internal::HandleAccess::State(log).get());
}

}  // namespace eventlog::inline v1
