// Tests how the coordinator handles an etcd that returns errors, hangs or is misconfigured.
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "components/coordination/servers.h"
#include "eventlog/errors.h"
#include "eventlog/etcd_coordinator.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

std::unique_ptr<Coordinator> Etcd(std::vector<std::string> urls) {
  return Must(NewEtcdCoordinator({.endpoints = std::move(urls), .key = "k"}));
}

bool Says(const absl::Status& status, const std::string& words) {
  return status.message().find(words) != std::string::npos;
}

TEST_CASE("a malformed etcd response is reported as an error", "[coordination]") {
  std::atomic<const char*> body = "";
  const HttpServer server([&](const auto&) { return HttpServer::Response{200, body.load()}; });
  const auto etcd = Etcd({server.url()});
  const auto read = [&](const char* response) {
    body = response;
    return etcd->Read().status();
  };
  const auto set = [&](const char* response) {
    body = response;
    return etcd->CompareAndSet(1, "v").status();
  };
  CHECK(read(R"({"kvs":[]})").ok());
  CHECK(absl::IsDataLoss(read(R"({"kvs":[{"mod_revision":5,"value":7}]})")));
  CHECK(absl::IsDataLoss(set(R"({"succeeded":true,"header":3})")));
  CHECK(absl::IsAborted(set(R"({"header":{}})")));
  CHECK(absl::IsUnavailable(read("[1]")));
}

TEST_CASE("etcd's error message is reported by AwaitLeadership and to the observer",
          "[coordination]") {
  struct Refusal {
    HttpServer::Response response;
    std::string words;
    bool is_final;  // retrying cannot help; the configuration must change
  };
  const auto refusal = GENERATE(values<Refusal>(
      {{{404, "404 page not found\n"}, "returned HTTP 404: 404 page not found", true},
       {{400, R"({"error":"etcdserver: user name is empty","code":3})"},
        "user name is empty",
        true},
       {{403, R"({"message":"etcdserver: permission denied"})"}, "permission denied", true},
       {{503, R"({"error":"connection closed","code":14})"}, "connection closed", false},
       {{429, R"({"error":"etcdserver: mvcc: database space exceeded"})"},
        "database space exceeded",
        false}}));
  const HttpServer server([&](const std::string&) { return refusal.response; });
  const auto etcd = Etcd({server.url()});
  FaultNetwork network(Clock::System());
  ReplicaOptions options = network.Node("a");
  options.coordinator = etcd.get();
  options.replica_lag_time_max = absl::Milliseconds(200);
  std::mutex mutex;
  std::string event;
  const Observer observer = [&](const LogEvent& seen) {
    const std::lock_guard lock(mutex);
    if (seen.kind == LogEvent::Kind::kReplicaError) event = seen.message;
  };
  auto replica = Must(Replica::Open({.memory = true, .observer = observer}, options));
  const absl::Status waited =
      replica.AwaitLeadership(refusal.is_final ? absl::InfiniteDuration() : absl::Seconds(1));
  INFO(waited);
  CHECK(Says(waited, refusal.words));
  CHECK((ReasonOf(waited) == ErrorReason::kTimedOut) != refusal.is_final);
  const auto is_told = [&] {
    const std::lock_guard lock(mutex);
    return event.find(refusal.words) != std::string::npos;
  };
  for (int i = 0; i < 600 && !is_told(); ++i) absl::SleepFor(absl::Milliseconds(50));
  CHECK(is_told());
}

TEST_CASE("an etcd error message is truncated and stripped of terminal escape sequences",
          "[coordination]") {
  const HttpServer server([](const std::string&) {
    return HttpServer::Response{500, "\x1b[2J" + std::string(10'000, 'x')};
  });
  const absl::Status read = Etcd({server.url()})->Read().status();
  CHECK(Says(read, "returned HTTP 500:  [2Jxxx"));
  CHECK(read.message().size() < 1'000);
}

TEST_CASE("the etcd coordinator fails over from an unresponsive endpoint to the next one",
          "[coordination]") {
  std::atomic<int> changes = 0;
  const HttpServer healthy([&](const std::string& request) {
    changes += request.find("/v3/kv/txn") == std::string::npos ? 0 : 1;
    return HttpServer::Response{200, R"({"succeeded":true,"header":{"revision":"7"}})"};
  });
  const absl::Time begin = absl::Now();
  SECTION("the endpoint accepts connections but never responds") {
    const Listener silent;
    const auto etcd = Etcd({"http://" + silent.address(), healthy.url()});
    CHECK(etcd->Read().ok());
    CHECK(absl::Now() - begin < absl::Milliseconds(2'500));
    // A write that the server may have received is not retried.
    const auto other = Etcd({"http://" + silent.address(), healthy.url()});
    CHECK(absl::IsUnavailable(other->CompareAndSet(1, "v").status()));
    CHECK(changes == 0);
    CHECK(*other->CompareAndSet(1, "v") == 7);
  }
  SECTION("connecting to the endpoint times out") {
    const Listener full(/*backlog=*/0);
    std::vector<std::unique_ptr<Caller>> callers;
    for (int i = 0; i < 3; ++i)
      callers.push_back(std::make_unique<Caller>(full.port(), SOCK_NONBLOCK));
    const auto etcd = Etcd({"http://" + full.address(), healthy.url()});
    CHECK(*etcd->CompareAndSet(1, "v") == 7);
    CHECK(absl::Now() - begin < absl::Milliseconds(2'500));
    CHECK(changes == 1);
  }
}

TEST_CASE("etcd endpoints may have extra slashes or spaces, and invalid ones are rejected",
          "[coordination]") {
  const HttpServer server([](const std::string& request) {
    const bool is_path = request.starts_with("POST /v3/kv/range ");
    return HttpServer::Response{is_path ? 200 : 301, "{}"};
  });
  for (const std::string& url :
       {server.url() + "/", server.url() + "//", " " + server.url() + " "}) {
    INFO(url);
    CHECK(Etcd({url})->Read().ok());
  }
  for (const char* const url :
       {"", "127.0.0.1:2379", "localhost:2379", "http://", "http:///", "http://::1:2379",
        "http://a:2379,http://b:2379", "http://a:port", "http://a b:2379", "http://a:2379?x=1",
        "http://root:secret@a:2379", "etcd://a:2379"}) {
    INFO(url);
    const absl::Status refused = NewEtcdCoordinator({.endpoints = {url}, .key = "k"}).status();
    CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
    CHECK_FALSE(Says(refused, "secret"));
  }
  CHECK(NewEtcdCoordinator({.endpoints = {"https://[fd00::1]:2379"}, .key = "k"}).ok());
}

TEST_CASE("invalid etcd coordinator options are rejected", "[coordination]") {
  const auto reason = [](const EtcdCoordinatorOptions& options) {
    return ReasonOf(NewEtcdCoordinator(options).status());
  };
  CHECK(reason({}) == ErrorReason::kInvalidOption);
  CHECK(reason({.endpoints = {}, .key = "k"}) == ErrorReason::kInvalidOption);
  CHECK(reason({.key = "k", .tls = {.certificate_file = "a.pem"}}) == ErrorReason::kInvalidOption);
  CHECK(reason({.key = "k", .password = "secret"}) == ErrorReason::kInvalidOption);
}

}  // namespace
}  // namespace eventlog::test
