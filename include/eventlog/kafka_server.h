// Serves a log that this process has open to Kafka clients in any language. Link eventlog::kafka.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Authentication and authorization, with Kafka's SASL and ACLs. Without users, every client has
// full access.
struct KafkaSecurityOptions {
  // Passwords by user name. They are not persisted. They take precedence over a password that a
  // client has set for the same user, which the log stores. Default: none.
  std::map<std::string, std::string> passwords = {};
  // Users with full access. Other users may do only what ACLs allow. Default: none.
  std::vector<std::string> super_users = {};
};

// An additional address of a server.
struct KafkaListener {
  std::string listen = {};              // as in KafkaServerOptions
  std::string advertised_address = {};  // as in KafkaServerOptions, for this listener's clients
};

// Options of a Kafka server. Checked by KafkaServer::Start.
struct KafkaServerOptions {
  // "address:port" to listen on. The address is a local IP address, or a host name, which selects
  // all of its local addresses. Port 0 selects any free port. Default: only processes on this
  // machine can connect.
  std::string listen = "127.0.0.1:0";
  // Required for addresses that other machines can reach. If clients must log in, they need a
  // client certificate only if ca_file is set. Default: none.
  TlsOptions tls = {};
  // Allows such addresses without TLS: any client that can reach the port can read and write the
  // log. Default false.
  bool insecure_plaintext = false;
  // The number of partitions of a topic if the client specifies none, mainly for topics that are
  // created automatically on first use. Default 1; 1 to 10,000.
  int32_t num_partitions = 1;
  // If it has passwords or super users, clients must log in. Default: no authentication.
  KafkaSecurityOptions security = {};
  // "host:port" that the server advertises to clients, if it differs from the address of their
  // first connection: for example behind a container's port mapping, or with a certificate for a
  // host name. Default: the address on which the client reached the server.
  std::string advertised_address = {};
  // Serves a web console at http://`address()`/ that shows topics, records and groups while the log
  // is in use, and can reset the offsets of a group that has no consumer. If clients must log in,
  // only super users have access. A TestBroker always serves it, to every user. Default false.
  bool console = false;
  // Topics that accept events by HTTP POST to http://`address()`/topics/NAME, each with the token
  // that senders must present. A sender with the token need not log in, and may be a web page from
  // any origin. A topic without a token accepts events from clients with Write permission on it.
  // Topics are created on demand. Default: none.
  std::map<std::string, std::string> http_topics = {};
  // Additional addresses, for clients that cannot all use the same one: for example a service in
  // another container and processes on the host. The other options apply to them too. Default:
  // none.
  std::vector<KafkaListener> more_listeners = {};
  // The URL at which browsers open the console through a reverse proxy:
  // "https://log.example/shop/". Required for an address without TLS. Default: no proxy.
  std::string console_url = {};
  // Kafka's auto.create.topics.enable: whether a client's first use of a topic creates it, unless
  // the client opts out. Does not apply to `http_topics` or a TestBroker's own methods. Default
  // true.
  bool auto_create_topics = true;
  // Lets every user of this machine read and write a log on disk through a loopback address without
  // TLS or a login. Required for such an address on systems other than Linux. Default false: only
  // this process's user, the owner of the log's directory and root can connect.
  bool allow_local_users = false;
  // The size at which a log in memory rejects more records from clients, with POLICY_VIOLATION or
  // the HTTP status 503. Default 1 GiB; 1 or more.
  int64_t max_memory_bytes = int64_t{1} << 30;
};

// Serves a log over the Kafka protocol until the server or the log is closed. On the same port, GET
// /metrics returns PrometheusText to users who may describe the cluster. A log can have only one
// server at a time, because the server tracks group members and transactions. The server has its
// own thread, and more threads for requests that wait for the disk. Thread-safe, but close or move
// it only while no other method runs.
//
// Start a server on every Replica, with the same listeners and security. Each is then a broker, and
// clients follow the leader. GET /ready needs no login, and returns 200 unless the log has failed
// or is a replica that is not in sync; /ready?role=leader also requires that it accepts writes.
//
// Clients receive only an error code when the disk is full or a segment is corrupt. To log the
// cause, set LogOptions::observer and print each LogEvent::Kind::kStorageError.
class KafkaServer {
 public:
  // Starts a server. InvalidArgument (kInvalidOption: the address, or a file of `tls`;
  // kInvalidTopicName); PermissionDenied (kReservedTopic); FailedPrecondition (kClosed, kForked;
  // the address is in use; another server serves the log); ResourceExhausted (too many open files);
  // DataLoss (kCorruptData: the users or ACLs stored in the log); Unimplemented: the log is itself
  // a Kafka cluster. Blocks on the disk to read and write the users and ACLs.
  //
  // A guest of a shared log first becomes its owner, and blocks like a change during a failover.
  // FailedPrecondition (kNotLeader): the owner serves Kafka clients itself, or is in a long call
  // such as Compact; retry later. InvalidArgument (kInvalidOption): `may_own` is false, or this
  // process has a lower max_record_bytes or max_write_bytes than the owner.
  [[nodiscard]] static absl::StatusOr<KafkaServer> Start(Log& log,
                                                         const KafkaServerOptions& options = {});

  KafkaServer();   // serves nothing
  ~KafkaServer();  // calls Close
  KafkaServer(KafkaServer&&) noexcept;
  KafkaServer& operator=(KafkaServer&&) noexcept;

  // Returns the address for the clients' bootstrap.servers, with the actual port:
  // "127.0.0.1:43121". Empty for a default-constructed, moved-from or closed server. Does not
  // block.
  std::string address() const;
  // Stops listening and closes all connections, so that another server can serve the log. Waits for
  // requests that are blocked on the disk. The log stays open. Closing it again does nothing.
  void Close();

 private:
  struct State;
  explicit KafkaServer(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

// Enables this process to read records that Kafka clients have compressed with gzip, snappy or
// zstd; LZ4 is always supported. KafkaServer::Start calls it too. Without it, reading such records
// returns Unimplemented. Thread-safe; does not block.
void AddKafkaCodecs();

}  // namespace eventlog::inline v1
