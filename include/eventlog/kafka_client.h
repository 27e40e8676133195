// The eventlog API on top of an Apache Kafka cluster. Link eventlog::kafka_client, which depends on
// librdkafka.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// The connection to a Kafka cluster. Checked by the function that receives these options.
struct KafkaClientOptions {
  // The addresses of some of the brokers: "kafka1.example:9092,kafka2.example:9092". Never empty.
  std::string bootstrap_servers = {};
  // Connections use TLS if a ca_file or a user is set. ca_file is the CA that signed the brokers'
  // certificates, unless the system trusts it; the certificate is for a cluster that requires a
  // client certificate. Default: none.
  TlsOptions tls = {};
  // The user name for authentication. Default: none.
  std::string user = {};
  // A file whose only line is the user's password.
  std::string password_file = {};
  // librdkafka configs, such as {"sasl.mechanisms", "SCRAM-SHA-512"} instead of PLAIN (SCRAM with
  // Apache Kafka 4 requires librdkafka 2.6.1). They override the settings derived from the fields
  // above: {"security.protocol", "sasl_plaintext"} authenticates without TLS. Configs that eventlog
  // relies on are rejected.
  std::vector<std::pair<std::string, std::string>> configs = {};
};

// Opens a Kafka cluster as a Log, so that an application runs on it unchanged. Log::Write becomes a
// Kafka transaction. Features that Kafka lacks return Unimplemented, with a message that names the
// feature: expected versions and offsets, Topic::Latest and History, key_index, work queues,
// offsets of topics that the cluster lacks, and backups. docs/howto/kafka-cluster.md has the full
// list, and lists what is slower.
//
// `name` must be unique among the processes that use the cluster, and the same on every start. A
// restarted process then resumes immediately, without waiting for what its previous run left
// behind. A second process with the same name fences the first, whose Write returns
// FailedPrecondition (kLocked). After a kPoisoned error, Log::Reopen reconnects.
//
// Blocks until a broker responds. InvalidArgument (kInvalidOption); FailedPrecondition: a file
// cannot be used; Unavailable: no broker responds; Unauthenticated: all brokers reject the login or
// have an untrusted certificate; PermissionDenied.
[[nodiscard]] absl::StatusOr<Log> OpenKafka(const KafkaClientOptions& options,
                                            std::string_view name);

}  // namespace eventlog::inline v1
