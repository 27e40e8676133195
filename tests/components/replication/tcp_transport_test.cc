// Tests replicas that communicate over TCP.
#include "eventlog/tcp_transport.h"

#include <string>

#include "absl/time/clock.h"
#include "eventlog/errors.h"
#include "replication/own_coordinator.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/free_port.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

TEST_CASE("a follower connects to the leader at its advertised address", "[replication]") {
  const TempDir directory;
  const auto network =
      Must(NewTcpTransport({.tls = Certify(directory / "a", "serverAuth,clientAuth")}));
  internal::OwnCoordinator coordinator;
  const std::string port = std::to_string(FreePort());
  ReplicaOptions options = {.transport = network.get(),
                            .address = "127.0.0.1:" + port,
                            .coordinator = &coordinator,
                            .advertised_address = "localhost:" + port};
  auto leader = Replica::Open({.memory = true}, options);
  INFO(leader.status());
  REQUIRE(leader->AwaitLeadership(absl::Minutes(1)).ok());
  REQUIRE(leader->log().OpenTopic("t")->Append({.value = "v"}).ok());
  options.address = options.advertised_address = "127.0.0.1:" + std::to_string(FreePort());
  auto follower = Must(Replica::Open({.memory = true}, options));
  const auto has_record = [&] {
    const auto topic = follower.log().DescribeTopic("t");
    return topic.ok() && topic->partitions[0].watermarks.high_watermark == 1;
  };
  for (int i = 0; i < 600 && !has_record(); ++i) absl::SleepFor(absl::Milliseconds(50));
  CHECK(has_record());
  CHECK(follower.leader() == "localhost:" + port);
}

TEST_CASE("Replica::Open rejects an address that other replicas cannot connect to",
          "[replication]") {
  const auto network = NewTcpTransport({.insecure_plaintext = true});
  internal::OwnCoordinator coordinator;
  for (const char* const address : {"0.0.0.0:7000", "[::]:7000", "127.0.0.1:0", "shop"}) {
    const absl::Status refused = Replica::Open({.memory = true}, {.transport = network->get(),
                                                                  .address = address,
                                                                  .coordinator = &coordinator})
                                     .status();
    INFO(refused);
    CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  }
}

TEST_CASE("NewTcpTransport rejects a certificate that lacks serverAuth or clientAuth",
          "[replication]") {
  const TempDir directory;
  const auto refusal = [&](const std::string& purposes) {
    const absl::Status refused =
        NewTcpTransport({.tls = Certify(directory / "a", purposes)}).status();
    CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
    return std::string(refused.message());
  };
  CHECK(refusal("serverAuth").find("lacks the purpose clientAuth") != std::string::npos);
  CHECK(refusal("clientAuth").find("lacks the purpose serverAuth") != std::string::npos);
}

TEST_CASE("NewTcpTransport rejects a password-protected private key without prompting",
          "[replication]") {
  const TempDir directory;
  const TlsOptions tls = Certify(directory / "a", "serverAuth,clientAuth", "-passout pass:secret");
  const absl::Status refused = NewTcpTransport({.tls = tls}).status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK(refused.message().find("protected by a password") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::test
