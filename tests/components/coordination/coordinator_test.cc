// Tests the coordinators against real etcd and ZooKeeper servers.
#include <fstream>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "components/coordination/servers.h"
#include "eventlog/errors.h"
#include "eventlog/etcd_coordinator.h"
#include "eventlog/replica.h"
#include "eventlog/zookeeper_coordinator.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/free_port.h"
#include "support/must.h"
#include "support/temp_dir.h"

#ifdef __SANITIZE_THREAD__
// The ZooKeeper library formats log messages into one buffer from all of its threads.
extern "C" const char* __tsan_default_suppressions() { return "race_top:vsprintf\n"; }
#endif

namespace eventlog::test {
namespace {

absl::StatusOr<Coordinator::Entry> AwaitRead(Coordinator* coordinator) {
  absl::StatusOr<Coordinator::Entry> entry = coordinator->Read();
  for (int i = 0; i < 300 && !entry.ok(); ++i) {
    absl::SleepFor(absl::Milliseconds(100));
    entry = coordinator->Read();
  }
  return entry;
}

void CheckCompareAndSet(Coordinator* one, Coordinator* other) {
  const auto nothing = Must(AwaitRead(one));
  CHECK(nothing.version == 0);
  const std::string value("a\0b\xff", 4);
  const auto first = Must(one->CompareAndSet(0, value));
  const auto stored = AwaitRead(other);
  CHECK(stored->value == value);
  CHECK(stored->version == first);
  CHECK(absl::IsAborted(other->CompareAndSet(0, "too late").status()));
  const auto second = Must(other->CompareAndSet(first, "second"));
  CHECK(second > first);
  CHECK(absl::IsAborted(one->CompareAndSet(first, "too late").status()));
  CHECK(one->Read()->value == "second");
}

// Checks that concurrent compare-and-set increments are each applied exactly once.
void CheckRace(const std::vector<Coordinator*>& coordinators) {
  constexpr int kEach = 20;
  const std::string before = coordinators.front()->Read()->value;
  std::vector<std::thread> threads;
  for (Coordinator* const coordinator : coordinators) {
    threads.emplace_back([coordinator] {
      for (int counted = 0; counted < kEach;) {
        const auto entry = coordinator->Read();
        if (!entry.ok()) continue;
        counted += coordinator->CompareAndSet(entry->version, entry->value + "x").ok() ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(coordinators.front()->Read()->value.size() == before.size() + kEach * threads.size());
}

#ifdef EVENTLOG_ETCD
TEST_CASE("the etcd coordinator supports compare-and-set and survives a server restart",
          "[coordination]") {
  const TempDir directory;
  const std::string url = "http://127.0.0.1:" + std::to_string(FreePort());
  const std::string peers = "http://127.0.0.1:" + std::to_string(FreePort());
  Server etcd({EVENTLOG_ETCD, "--data-dir=" + directory.path(), "--listen-client-urls=" + url,
               "--advertise-client-urls=" + url, "--listen-peer-urls=" + peers,
               "--initial-advertise-peer-urls=" + peers, "--initial-cluster=default=" + peers});
  // The first of these servers does not exist.
  const auto one = NewEtcdCoordinator({.endpoints = {"http://127.0.0.1:1", url}, .key = "/shop"});
  const auto other = NewEtcdCoordinator({.endpoints = {url}, .key = "/shop"});
  CheckCompareAndSet(one->get(), other->get());
  CheckRace({one->get(), other->get()});
  etcd.Stop();
  CHECK(absl::IsUnavailable((*one)->Read().status()));
  CHECK(absl::IsUnavailable((*one)->CompareAndSet(1, "x").status()));
  etcd.Start();
  CHECK(AwaitRead(one->get())->value.starts_with("second"));
}

TEST_CASE("the etcd coordinator authenticates with a password and renews an expired token",
          "[coordination]") {
  const TempDir directory;
  const int port = FreePort();
  const std::string url = "http://127.0.0.1:" + std::to_string(port);
  const std::string peers = "http://127.0.0.1:" + std::to_string(FreePort());
  const Server etcd({EVENTLOG_ETCD, "--data-dir=" + directory.path(), "--listen-client-urls=" + url,
                     "--advertise-client-urls=" + url, "--listen-peer-urls=" + peers,
                     "--initial-advertise-peer-urls=" + peers, "--initial-cluster=default=" + peers,
                     "--auth-token-ttl=1"});
  EtcdCoordinatorOptions options = {.endpoints = {url}, .key = "/shop"};
  const auto stranger = NewEtcdCoordinator(options);
  REQUIRE(AwaitRead(stranger->get()).ok());
  for (const auto& [path, body] : std::vector<std::pair<std::string, std::string>>{
           {"user/add", R"({"name":"root","password":"secret"})"},
           {"role/add", R"({"name":"root"})"},
           {"user/grant", R"({"user":"root","role":"root"})"},
           {"enable", "{}"}}) {
    REQUIRE(Caller(port).Post("/v3/auth/" + path, body).find(" 200 ") != std::string::npos);
  }
  const absl::Status refused = (*stranger)->Read().status();
  CHECK(absl::IsUnauthenticated(refused));
  CHECK(refused.message().find("user name is empty") != std::string::npos);
  options.user = "root";
  options.password = "wrong";
  CHECK(absl::IsUnauthenticated((*NewEtcdCoordinator(options))->Read().status()));
  options.password = "secret";
  const auto user = NewEtcdCoordinator(options);
  CheckCompareAndSet(user->get(), user->get());
  absl::SleepFor(absl::Seconds(3));  // let the token expire
  CHECK((*user)->Read()->value == "second");
}

TEST_CASE("the etcd coordinator authenticates with mutual TLS", "[coordination]") {
  const TempDir directory;
  const std::string url = "https://127.0.0.1:" + std::to_string(FreePort());
  const std::string peers = "http://127.0.0.1:" + std::to_string(FreePort());
  const bool is_for_both = GENERATE(true, false);
  const TlsOptions server =
      Certify(directory / "server", is_for_both ? "serverAuth,clientAuth" : "serverAuth");
  const TlsOptions client = is_for_both ? server : Certify(directory / "client", "clientAuth");
  const Server etcd(
      {EVENTLOG_ETCD, "--data-dir=" + directory / "data", "--listen-client-urls=" + url,
       "--advertise-client-urls=" + url, "--listen-peer-urls=" + peers,
       "--initial-advertise-peer-urls=" + peers, "--initial-cluster=default=" + peers,
       "--client-cert-auth", "--trusted-ca-file=" + client.ca_file,
       "--cert-file=" + server.certificate_file, "--key-file=" + server.private_key_file});
  EtcdCoordinatorOptions options = {.endpoints = {url}, .key = "/shop", .tls = client};
  options.tls.ca_file = server.ca_file;
  const auto replica = NewEtcdCoordinator(options);
  if (!is_for_both) {  // etcd's HTTP gateway cannot connect to etcd itself
    const auto has_server_error = [&] {
      return (*replica)->Read().status().message().find(" returned HTTP 503: ") !=
             std::string::npos;
    };
    for (int i = 0; i < 300 && !has_server_error(); ++i) absl::SleepFor(absl::Milliseconds(100));
    INFO((*replica)->Read().status());
    CHECK(has_server_error());
    return;
  }
  CheckCompareAndSet(replica->get(), replica->get());
  options.tls = Certify(directory / "locked", "clientAuth", "-passout pass:secret");
  options.tls.ca_file = server.ca_file;
  CHECK(absl::IsUnauthenticated((*NewEtcdCoordinator(options))->Read().status()));
}
#endif

#ifdef EVENTLOG_ZOOKEEPER_JAR
TEST_CASE("the ZooKeeper coordinator supports compare-and-set, ACLs and a server restart",
          "[coordination]") {
  const TempDir directory;
  const std::string port = std::to_string(FreePort());
  const std::string config = directory / "zoo.cfg";
  std::ofstream(config) << "tickTime=500\ndataDir=" << directory / "data" << "\nclientPort=" << port
                        << "\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n";
  Server zookeeper({EVENTLOG_JAVA, "-cp", EVENTLOG_ZOOKEEPER_JAR,
                    "org.apache.zookeeper.server.ZooKeeperServerMain", config});
  const ZooKeeperCoordinatorOptions options = {.hosts = "127.0.0.1:" + port,
                                               .path = "/shops/one/leader"};
  const auto one = NewZooKeeperCoordinator(options);
  const auto other = NewZooKeeperCoordinator(options);
  CheckCompareAndSet(one->get(), other->get());
  CheckRace({one->get(), other->get()});
  // This node exists as the parent of the other one, but has no value yet.
  const auto parent = NewZooKeeperCoordinator({.hosts = options.hosts, .path = "/shops/one"});
  CheckCompareAndSet(parent->get(), parent->get());
  const std::string hosts = " 127.0.0.1:" + port + " , ";
  const auto user = NewZooKeeperCoordinator(
      {.hosts = hosts, .path = "/shops/two", .user = "ann", .password = "secret"});
  CheckCompareAndSet(user->get(), user->get());
  const auto stranger = NewZooKeeperCoordinator({.hosts = hosts, .path = "/shops/two"});
  CHECK(absl::IsPermissionDenied((*stranger)->Read().status()));
  CHECK(absl::IsPermissionDenied((*stranger)->CompareAndSet(2, "x").status()));
  zookeeper.Stop();
  CHECK(absl::IsUnavailable((*one)->Read().status()));
  zookeeper.Start();
  CHECK(AwaitRead(one->get())->value.starts_with("second"));
}

TEST_CASE("invalid ZooKeeper coordinator options are rejected", "[coordination]") {
  const auto reason = [](const ZooKeeperCoordinatorOptions& options) {
    return ReasonOf(NewZooKeeperCoordinator(options).status());
  };
  CHECK(reason({}) == ErrorReason::kInvalidOption);
  CHECK(reason({.path = "/a/"}) == ErrorReason::kInvalidOption);
  CHECK(reason({.path = "/a", .password = "secret"}) == ErrorReason::kInvalidOption);
  for (const char* const hosts : {"", ",", "a", "a:", "a:0", "a:port", ":2181", "zk://a:2181"}) {
    INFO(hosts);
    CHECK(reason({.hosts = hosts, .path = "/a"}) == ErrorReason::kInvalidOption);
  }
  CHECK(NewZooKeeperCoordinator({.hosts = "[::1]:2181,a:2181/root", .path = "/a"}).ok());
}

TEST_CASE("a call to an unresponsive ZooKeeper times out after three seconds", "[coordination]") {
  const Listener silent;
  const auto coordinator = NewZooKeeperCoordinator({.hosts = silent.address(), .path = "/a"});
  for (int call = 0; call < 2; ++call) {
    const absl::Time begin = absl::Now();
    CHECK(absl::IsUnavailable((*coordinator)->Read().status()));
    CHECK(absl::Now() - begin < absl::Milliseconds(4'500));
  }
}
#endif

}  // namespace
}  // namespace eventlog::test
