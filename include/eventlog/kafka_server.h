// Lets every Kafka client, in every language, use a log that this process has open. Link
// eventlog::kafka.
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

// The users and their rights, by Kafka's SASL and ACLs. Without users everybody who connects may
// do everything.
struct KafkaSecurityOptions {
  // The passwords of users, by name. They are not stored. For the same user they take precedence
  // over a password that a client has set, which the log keeps. Default: none.
  std::map<std::string, std::string> passwords = {};
  // Users who may do everything. Others may do what ACLs allow them. Default: none.
  std::vector<std::string> super_users = {};
};

// One more address of a server.
struct KafkaListener {
  std::string listen = {};              // as in KafkaServerOptions
  std::string advertised_address = {};  // the same, for the clients that come by this address
};

// Where clients connect. Checked by KafkaServer::Start.
struct KafkaServerOptions {
  // "address:port", with an address of this machine, or a name: all addresses that it has here.
  // Port 0 is any that is free. Default: only programs on this machine can connect.
  std::string listen = "127.0.0.1:0";
  // Needed for addresses that other machines reach. When clients have to log in they need a
  // certificate only if there is a ca_file. Default: none.
  TlsOptions tls = {};
  // Allows these addresses without TLS: whoever reaches the port can read and write the log.
  // Default false.
  bool insecure_plaintext = false;
  // How many partitions a topic gets when a client does not say: above all one that is created
  // because a client wants to use it. Default 1; 1 to 10,000.
  int32_t num_partitions = 1;
  // If it has passwords or super users, clients have to log in. Default: nobody has to.
  KafkaSecurityOptions security = {};
  // "host:port" where clients find this server, if that is not where their first connection has
  // reached it: behind a port mapping, as of containers, or with a certificate for a name. Default:
  // the address that they have reached.
  std::string advertised_address = {};
  // Serves a page for browsers at http://`address()`/ that shows topics, records and groups while
  // the log is in use, and can move a group that has no consumer. Where clients have to log in, it
  // is for super users. A TestBroker always has it, for every user. Default false.
  bool console = false;
  // Topics that take events over HTTP, by POST http://`address()`/topics/NAME, each with the token
  // that a sender has to know. Who knows it need not log in, and pages of any web server may use
  // it. Without a token a topic takes events from clients that may Write to it. Topics are created
  // when they are needed. Default: none.
  std::map<std::string, std::string> http_topics = {};
  // More addresses, for clients that cannot go on where the others do: a service in a container
  // beside this one, say, and programs of the host. What the other options say holds there too.
  // Default: none.
  std::vector<KafkaListener> more_listeners = {};
  // Where browsers open the console if a proxy passes their requests on:
  // "https://log.example/shop/". Needed for an address without TLS. Default: none does.
  std::string console_url = {};
};

// Serves a log over Kafka's protocol until it is destroyed, or the log is closed. On the same port
// GET /metrics answers with PrometheusText, to users who may describe the cluster. A log has one
// server at a time, which knows the members of groups and the transactions. It has a thread
// of its own, and some more for requests that wait for the disk. Thread-safe; movable while nobody
// is in it.
//
// Clients receive only an error code when the disk is full or a segment is corrupt. To log the
// cause, set LogOptions::observer and print each LogEvent::Kind::kStorageError.
class KafkaServer {
 public:
  // InvalidArgument (kInvalidOption: the address, or a file of `tls`; kInvalidTopicName);
  // PermissionDenied (kReservedTopic); FailedPrecondition (kClosed,
  // kForked; the address is taken; another server serves the log); ResourceExhausted (too many open
  // files); DataLoss (kCorruptData: the users or ACLs that the log keeps); Unimplemented: the log
  // is a cluster itself. Blocks on the disk to read and write those.
  [[nodiscard]] static absl::StatusOr<KafkaServer> Start(Log& log,
                                                         const KafkaServerOptions& options = {});

  KafkaServer();  // serves nothing
  // Closes all connections. Waits for requests that wait for the disk.
  ~KafkaServer();
  KafkaServer(KafkaServer&&) noexcept;
  KafkaServer& operator=(KafkaServer&&) noexcept;

  // For the clients' bootstrap.servers, with the port that was found: "127.0.0.1:43121". Empty when
  // it serves nothing. Does not block.
  std::string address() const;

 private:
  struct State;
  explicit KafkaServer(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

// Lets this process read records that Kafka's clients have compressed by gzip, snappy or zstd;
// those by LZ4 can always be read. KafkaServer::Start does it too. Without it a reader of such
// records gets Unimplemented. Thread-safe; does not block.
void AddKafkaCodecs();

}  // namespace eventlog::inline v1
