// The eventlog API on top of an Apache Kafka cluster. Link eventlog::kafka_client, which depends on
// librdkafka 2.0 or later.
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
// Kafka transaction. Keys map to the same partitions, and errors have the same codes.
//
// `name` must be unique among the processes that use the cluster, and the same on every start. A
// restarted process then resumes immediately, without waiting for what its previous run left
// behind. A second process with the same name fences the first, whose Write returns
// FailedPrecondition (kLocked). After a kPoisoned error, Log::Reopen reconnects.
//
// Blocks until a broker responds. InvalidArgument (kInvalidOption); FailedPrecondition: a file
// cannot be used; Unavailable: no broker responds; Unauthenticated: all brokers reject the login or
// have an untrusted certificate; PermissionDenied.
//
// Features that Kafka or librdkafka lack return Unimplemented, with a message that names them:
// - Topic::Latest, Topic::History, key_index, expected_version, expected_offset and
//   WriteBatch::ExpectVersion, and therefore the event store;
// - work queues: NewShareConsumer, WriteBatch::Accept;
// - retain_for_groups, Log::HoldRecords, Topic::Compact, Log::Backup;
// - CommitOffsets for a topic that does not exist in the cluster;
// - Connector, Streams and KafkaServer, which need a local log.
//
// Other differences from a local log:
// - Topic::Append waits for the brokers. For throughput, use AppendAll, a Producer or more threads.
//   Inside a producer callback, Append returns kInCallback.
// - Log::Write calls run one at a time. A call that exceeds transaction.timeout.ms (one minute)
//   returns kPoisoned.
// - An acknowledged record is on all in-sync replicas. durability, linger, batch_bytes,
//   segment_bytes and compression_type have no effect.
// - held_back() reports open transactions, but there is no observer.
// - Each transaction leaves a gap in the offsets, and `lag` counts these gaps.
// - A new group member waits for its partition assignment. In a new group, this takes three
//   seconds.
// - A second consumer of a kExclusive group replaces the first if the two run in different
//   processes. The first consumer then returns kGroupActive.
// - A consumer that stops polling loses its partitions after max.poll.interval.ms (five minutes).
//   The partitions of a killed consumer are reassigned after session.timeout.ms (45 seconds),
//   unless its process restarts with the same `name`.
// - AlterTopic and DeleteTopic wait up to five seconds until a broker reports the change. Other
//   brokers may apply it slightly later. Added partitions are discovered within ten seconds.
// - leader_epoch is -1, topic_id and PrometheusText are empty, and sizes in bytes are 0.
// - If Producer::Close times out, the callbacks of unacknowledged records run later, when the
//   brokers respond.
// - While a partition leader or a group coordinator starts or moves, calls are retried for five to
//   ten seconds, and then return Unavailable. Requests that create, alter or delete a topic are not
//   retried.
// - While the cluster is unavailable, Append returns kTimedOut after message.timeout.ms (five
//   minutes), and Poll returns Unavailable.
[[nodiscard]] absl::StatusOr<Log> OpenKafka(const KafkaClientOptions& options,
                                            std::string_view name);

}  // namespace eventlog::inline v1
