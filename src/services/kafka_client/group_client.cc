#include "kafka_client/group_client.h"

#include <utility>

namespace eventlog::inline v1::kafka_client {

GroupClient::GroupClient(KafkaClientOptions options) : options_(std::move(options)) {
  std::erase_if(options_.configs, [](const auto& config) { return config.first == "group.id"; });
}

absl::StatusOr<std::shared_ptr<const Client>> GroupClient::Connect(const std::string& group) {
  internal::MutexLock lock(&mutex_);
  if (client_ == nullptr) {
    // The client never joins its group, so any group would do. But the cluster's ACLs may reject
    // the lookups of a group that the application does not use.
    const Configs own = {{"group.id", group.empty() ? "eventlog" : group}};
    EVENTLOG_ASSIGN_OR_RETURN(Client opened, Client::Open(RD_KAFKA_CONSUMER, options_, own));
    client_ = std::make_shared<const Client>(std::move(opened));
  }
  return client_;
}

void GroupClient::Discard(const std::shared_ptr<const Client>& client) {
  internal::MutexLock lock(&mutex_);
  if (client_ == client) client_ = nullptr;
}

}  // namespace eventlog::inline v1::kafka_client
