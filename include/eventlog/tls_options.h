// TLS certificates, for every listener that other machines can reach.
#pragma once

#include <string>

namespace eventlog::inline v1 {

// Paths of PEM files, which must not be password-protected. Replicas, and a KafkaServer whose
// clients do not log in, use mutual TLS and need all three. A KafkaServer whose clients log in
// needs no ca_file. For etcd see EtcdCoordinatorOptions::tls.
struct TlsOptions {
  // This side's certificate, followed by its chain. Default: none, no TLS.
  std::string certificate_file = {};
  // The private key of that certificate.
  std::string private_key_file = {};
  // The certificate authority (CA) that has signed the certificates of the permitted peers.
  std::string ca_file = {};
};

}  // namespace eventlog::inline v1
