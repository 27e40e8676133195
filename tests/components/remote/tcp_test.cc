// Tests `eventlog serve --remote` over TCP.
#include <signal.h>

#include "components/remote/workload.h"
#include "eventlog/tcp_transport.h"
#include "support/certificates.h"
#include "support/child_process.h"
#include "support/free_port.h"
#include "support/paths.h"
#include "support/server_process.h"

namespace eventlog::test {
namespace {

class ServeProcess {
 public:
  ServeProcess() { Start(); }
  ~ServeProcess() { Stop(SIGKILL); }
  ServeProcess(const ServeProcess&) = delete;
  ServeProcess& operator=(const ServeProcess&) = delete;

  const TlsOptions& tls() const { return tls_; }
  const std::string& address() const { return address_; }
  std::string log() const { return directory_ / "shop"; }
  void Start() {
    process_ =
        StartServer({BuiltPath("bin/eventlog"), "serve", log(), "--remote", address_, "--remote-ca",
                     tls_.ca_file, "--tls-ca", tls_.ca_file, "--tls-certificate",
                     tls_.certificate_file, "--tls-key", tls_.private_key_file},
                    directory_ / "");
  }
  void Stop(int signal) const {
    kill(process_, signal);
    waitpid(process_, nullptr, 0);
  }

 private:
  const TempDir directory_;
  const TlsOptions tls_ = Certify(directory_ / "peer", "serverAuth,clientAuth");
  const std::string address_ = "127.0.0.1:" + std::to_string(FreePort());
  pid_t process_ = 0;
};

TEST_CASE("clients of eventlog serve survive its restarts and kills", "[remote]") {
  const int signal = GENERATE(SIGTERM, SIGKILL);
  ServeProcess server;
  const auto network = Must(NewTcpTransport({.tls = server.tls()}));
  const RemoteOptions options = {network.get(), {server.address()}};
  Log clients[] = {Must(OpenRemote(options)), Must(OpenRemote(options))};
  RemoteWorkload workload({&clients[0], &clients[1]});
  for (int restart = 0; restart < 15; ++restart) {
    const int64_t before = workload.acknowledged();
    REQUIRE(Eventually([&] { return workload.acknowledged() > before + 10; }));
    server.Stop(signal);
    server.Start();
  }
  workload.Finish(clients[0]);
  CHECK(workload.errors().size() == (signal == SIGKILL ? workload.errors().count("TIMED_OUT") : 0));
  if (signal == SIGTERM) CHECK(workload.repeated_jobs() == 0);
}

TEST_CASE("a client without the right certificate is not served", "[remote]") {
  const ServeProcess server;
  const auto network = Must(NewTcpTransport({.tls = server.tls()}));
  Must(OpenRemote({network.get(), {server.address()}}));
  const TempDir directory;
  TlsOptions foreign = Certify(directory / "foreign", "serverAuth,clientAuth");
  foreign.ca_file = server.tls().ca_file;
  for (const TlsOptions& tls : {foreign, TlsOptions()}) {
    const auto other = Must(NewTcpTransport({.tls = tls}));
    CHECK_FALSE(OpenRemote({other.get(), {server.address()}, "", absl::Milliseconds(500)}).ok());
  }
  const auto plain = Must(NewTcpTransport());
  CHECK(absl::IsInvalidArgument(
      OpenRemote({plain.get(), {"0.0.0.0" + server.address().substr(9)}}).status()));
}

TEST_CASE("a forked child cannot use or harm a remote log", "[remote]") {
  const ServeProcess server;
  const auto network = Must(NewTcpTransport({.tls = server.tls()}));
  Log log = Must(OpenRemote({network.get(), {server.address()}}));
  const Topic topic = TopicWith(log, "t", 1);
  ShareConsumer worker = Must(log.NewShareConsumer({.group = "w", .topics = {"t"}}));
  ConsumerRecords job = MustPoll(worker);
  CHECK(RunInChild([&] {
          const bool is_refused = ReasonOf(topic.Append({}).status()) == ErrorReason::kForked;
          job.Clear();
          worker = {};
          log = {};
          return is_refused ? 0 : 1;
        }) == 0);
  Must(worker.Accept(job[0]));
}

}  // namespace
}  // namespace eventlog::test
