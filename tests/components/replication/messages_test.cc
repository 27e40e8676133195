#include "replication/messages.h"

#include "base/checksum.h"
#include "components/replication/machines.h"
#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/golden.h"

namespace eventlog::test {
namespace {

using internal::Leadership;
using internal::Pull;
using internal::PullResponse;

const Leadership kLeadership = {0, 7, 11, {3, 11, 40}};
const Pull kPull = {11, {2, 5}, {1, 9}, {{1, 12}, {2, 6}}};
const PullResponse kPullResponse = {3, {2, 5}, {2, 6}, {{{3, 0}, ""}, {{3, 1}, "what changes"}}};

// Returns the message with one byte changed and its checksum recomputed.
std::string Changed(std::string message, std::size_t at, char to) {
  message[at] = to;
  message.resize(message.size() - sizeof(uint64_t));
  const uint64_t hash = internal::Hash64(message);
  message.append(reinterpret_cast<const char*>(&hash), sizeof hash);
  return message;
}

TEST_CASE("replication messages round-trip through encoding and decoding", "[replication]") {
  CHECK(*internal::DecodeLeadership(Encode(kLeadership)) == kLeadership);
  CHECK(*internal::DecodePull(Encode(kPull)) == kPull);
  CHECK(*internal::DecodePullResponse(Encode(kPullResponse)) == kPullResponse);
  CHECK(*internal::DecodePullResponse(Encode(PullResponse())) == PullResponse());
}

TEST_CASE("a replication message is rejected if any byte is corrupt or missing", "[replication]") {
  const std::string whole = Encode(kPullResponse);
  for (std::size_t i = 0; i < whole.size(); ++i) {
    CAPTURE(i);
    std::string damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] + 1);
    CHECK(ReasonOf(internal::DecodePullResponse(damaged).status()) == ErrorReason::kCorruptData);
    CHECK_FALSE(internal::DecodePullResponse(whole.substr(0, i)).ok());
  }
}

TEST_CASE("a replication message with a valid checksum but invalid fields is rejected",
          "[replication]") {
  constexpr std::size_t kFields = 3;  // offset of the fields, after the version and kind
  const std::string response = Encode(kPullResponse);
  CHECK(ReasonOf(internal::DecodePullResponse(Changed(response, 0, 9)).status()) ==
        ErrorReason::kNewerFormat);
  CHECK_FALSE(internal::DecodePull(response).ok());
  CHECK_FALSE(internal::DecodePullResponse(Changed(response, kFields, 2)).ok());  // epoch too old
  // A count that exceeds the remaining input must not allocate memory.
  const std::size_t count_at = kFields + 8 + 16 + 16;
  CHECK_FALSE(internal::DecodePullResponse(Changed(response, count_at + 3, 0x7f)).ok());
  CHECK_FALSE(internal::DecodeLeadership(Encode(Leadership{0, 1, 2, {5, 5}})).ok());
}

TEST_CASE("a message of another replication protocol is rejected with both versions",
          "[replication]") {
  const int protocol = GENERATE(1, 3);
  const absl::Status status =
      internal::DecodePull(Changed(Encode(kPull), 0, static_cast<char>(protocol))).status();
  CHECK(ReasonOf(status) == ErrorReason::kNewerFormat);
  CHECK_THAT(status.ToString(),
             Catch::Contains("uses protocol " + std::to_string(protocol) +
                             " cannot replicate with one that uses protocol 2; stop all replicas"));
}

TEST_CASE("a leader responds to a fetch of another protocol with a message of its own protocol",
          "[replication]") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  REQUIRE(leader.AwaitLeadership(absl::Seconds(10)).ok());
  absl::StatusOr<std::string> response;
  machines.network.Node("b").transport->Call(
      "a", Changed(Encode(kPull), 0, 1),
      [&](absl::StatusOr<std::string> bytes) { response = std::move(bytes); });
  machines.Run(leader, absl::Seconds(1));
  REQUIRE(response.ok());
  CHECK(internal::DecodePullResponse(*response).value() == PullResponse());
}

TEST_CASE("the leadership record that earlier releases stored stays readable",
          "[replication][promise:released-formats]") {
  CHECK(internal::DecodeLeadership(OldGolden("leadership", 1)).value() == kLeadership);
  CHECK(Golden("leadership", Encode(kLeadership)) == Encode(kLeadership));
}

}  // namespace
}  // namespace eventlog::test
