#include "test_broker/cluster/outages.h"

#include "engine/call.h"
#include "eventlog/status_macros.h"
#include "net/address.h"

namespace eventlog::inline v1::kafka {

absl::Status Outages::SetRunning(int32_t broker, bool runs) {
  internal::Engine* const engine = service_->handler()->engine().get();
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(cluster_->SetRunning(broker, runs, engine->topics()));
  runs ? members_->NoteStart() : members_->NoteStop(broker);
  return service_->RefuseClients(broker, !runs);
}

absl::Status Outages::StartAll() {
  for (int32_t broker = Topology::kFirst; broker <= cluster_->size(); ++broker) {
    if (!cluster_->IsRunning(broker)) EVENTLOG_RETURN_IF_ERROR(SetRunning(broker, true));
  }
  return absl::OkStatus();
}

std::string Outages::AddressOf(int32_t broker) const {
  const std::string host = net::ParseAddress(service_->address())->host;
  return service_->brokers()->AddressOf(0, host, broker).ToString();
}

}  // namespace eventlog::inline v1::kafka
