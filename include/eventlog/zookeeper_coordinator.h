// A Coordinator that stores leadership in ZooKeeper. Link eventlog::coordination_zookeeper, which
// depends on ZooKeeper's C client.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/replica.h"

namespace eventlog::inline v1 {

// The ZooKeeper connection and node. Checked by NewZooKeeperCoordinator.
struct ZooKeeperCoordinatorOptions {
  // The ZooKeeper servers: "10.0.0.1:2181,10.0.0.2:2181". Default: the server on this machine.
  std::string hosts = "127.0.0.1:2181";
  // The node that holds the single stored value. It must begin with "/", be the same for all
  // replicas of a log, and be different for each log. Missing parents are created.
  std::string path = {};
  // The user name, for "digest" authentication. Created nodes then belong to this user alone. The
  // client supports neither TLS nor SASL, so the password is sent in clear text. Default: none.
  std::string user = {};
  // The password of that user.
  std::string password = {};
};

// Creates a coordinator backed by ZooKeeper. InvalidArgument (kInvalidOption). Does not wait for a
// connection; requests to an unavailable ZooKeeper are retried.
[[nodiscard]] absl::StatusOr<std::unique_ptr<Coordinator>> NewZooKeeperCoordinator(
    const ZooKeeperCoordinatorOptions& options);

}  // namespace eventlog::inline v1
