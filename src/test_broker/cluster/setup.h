// Turns the settings, users and ACLs that a test declares into the configuration of its brokers.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/protocol/acl_messages.h"
#include "kafka/topics/broker_settings.h"

namespace eventlog::inline v1::kafka {

struct ClusterSetup {
  BrokerSettings settings;
  KafkaSecurityOptions security = {};  // includes that of the options
  std::vector<Acl> acls = {};

  // Fails with InvalidArgument, and names the setting, user or rule that is wrong.
  static absl::StatusOr<ClusterSetup> From(const KafkaServerOptions& options,
                                           const BrokerSetup& declared);
};

}  // namespace eventlog::inline v1::kafka
