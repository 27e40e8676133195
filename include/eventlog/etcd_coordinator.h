// A Coordinator that stores leadership in etcd. Link eventlog::coordination_etcd, which depends on
// libcurl.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/replica.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// The etcd connection and key. Checked by NewEtcdCoordinator.
struct EtcdCoordinatorOptions {
  // The etcd servers: "http://10.0.0.1:2379". The coordinator uses one server until it fails, and
  // then rotates to the next. An unresponsive server costs half a second, as long as another one
  // remains. Default: the server on this machine.
  std::vector<std::string> endpoints = {"http://127.0.0.1:2379"};
  // The key of the single stored value. It must be the same for all replicas of a log, and
  // different for each log. Never empty.
  std::string key = {};
  // For "https" endpoints: the CA of their certificates, unless the system trusts it, and a client
  // certificate if they require one. Its private key must not have a password. Default: none.
  TlsOptions tls = {};
  // The user name, for an etcd with authentication. The user needs read and write access to `key`.
  // Without "https" the password is sent in clear text. Default: none.
  std::string user = {};
  // The password of that user.
  std::string password = {};
};

// Creates a coordinator backed by etcd. The leader renews its lease several times per
// replica_lag_time_max, and etcd keeps every revision until it is compacted. Start etcd with
// --auto-compaction-retention=1h, or it fills up within months.
//
// Set replica_lag_time_max to 5 s or more, because one unresponsive server in an etcd cluster can
// delay a request by 3 s.
//
// AwaitLeadership returns the first two of these responses directly. The others appear in the
// replica's status, and in the message when AwaitLeadership times out.
// - 404 "page not found": etcd 3.4 disables its JSON gateway when started with --config-file. Add
//   `enable-grpc-gateway: true` to that file.
// - 400 "user name is empty": authentication is enabled, and a certificate is not sufficient. Set
//   `user` and `password`.
// - 503 "connection closed": with --client-cert-auth, etcd connects to itself using its server
//   certificate. Add the clientAuth extended key usage to that certificate.
// - 429 "database space exceeded": compact and defragment the database, then run `etcdctl alarm
//   disarm`.
//
// InvalidArgument (kInvalidOption). Does not connect; requests to an unavailable etcd are retried.
[[nodiscard]] absl::StatusOr<std::unique_ptr<Coordinator>> NewEtcdCoordinator(
    const EtcdCoordinatorOptions& options);

}  // namespace eventlog::inline v1
