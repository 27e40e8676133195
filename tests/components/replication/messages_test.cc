#include "replication/messages.h"

#include "base/checksum.h"
#include "components/replication/machines.h"
#include "eventlog/errors.h"
#include "format/erasure_request.h"
#include "replication/replica_notes.h"
#include "support/catch.h"
#include "support/golden.h"

namespace eventlog::test {
namespace {

using internal::ErasureRequest;
using internal::Hello;
using internal::Leadership;
using internal::Pull;
using internal::PullResponse;
using internal::ReplicaNotes;

const Leadership kLeadership = {0, 7, 11, {3, 11, 40}};
const Pull kPull = {11, {2, 5}, {1, 9}, {{1, 12}, {2, 6}}};
const PullResponse kPullResponse = {
    3, {2, 5}, {2, 6}, {{{3, 0}}, {{3, 1}, internal::EntryBody("what changes")}}};

const internal::Roster kRoster = {2, {{11, "a:7000"}, {3, ""}, {40, "c:7000"}}, {5, 9}};

internal::Lineage SomeLineage() {
  internal::Lineage lineage = {.parent_end = {1, 2}};
  lineage.log.bytes.fill(0x11);
  lineage.parent.bytes.fill(0x22);
  return lineage;
}

Leadership FullLeadership() { return {0, 7, 11, {3, 11, 40}, SomeLineage(), "a:7000", kRoster}; }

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

TEST_CASE("every kind of request is decoded as that kind", "[replication]") {
  using internal::OperatorCommand;
  const Hello hello = {
      11,          SomeLineage(), "a:7000",         {"a:9092", "a:9093"}, {2, 6}, {2, 5}, 3, 4,
      "disk full", true,          FullLeadership(), {{3, 250}, {40, 0}}};
  const internal::ReplicaRequest requests[] = {
      kPull,
      internal::CopyRequest{{2, 2}, 1, 3, 1000},
      hello,
      Hello(),
      OperatorCommand{OperatorCommand::Kind::kRemoveMember, 2, "c:7000"},
      internal::ForwardedRequest{1, "10.0.0.9", "ann", "frame"}};
  for (const internal::ReplicaRequest& request : requests) {
    CAPTURE(request.index());
    const std::string bytes = std::visit([](const auto& each) { return Encode(each); }, request);
    CHECK((internal::DecodeRequest(bytes).value() == request));
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      CHECK_FALSE(internal::DecodeRequest(bytes.substr(0, i)).ok());
    }
  }
  const internal::RequestResult result = {absl::StatusCode::kNotFound, "no such member", "a:7000"};
  CHECK(internal::DecodeRequestResult(Encode(result)).value() == result);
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
  CHECK_FALSE(internal::DecodeLeadership(Encode(Leadership{.roster = {.min_in_sync = 0}})).ok());
  CHECK_FALSE(
      internal::DecodeRequest(Changed(Encode(internal::OperatorCommand()), kFields, 4)).ok());
  CHECK_FALSE(
      internal::DecodeRequestResult(Changed(Encode(internal::RequestResult()), kFields, 17)).ok());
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
  const std::string golden = Golden("leadership", Encode(FullLeadership()), 2);
  CHECK(golden == Encode(FullLeadership()));
  CHECK(internal::DecodeLeadership(golden).value() == FullLeadership());
  CHECK(ReasonOf(internal::DecodeLeadership(Changed(golden, 0, 3)).status()) ==
        ErrorReason::kNewerFormat);
}

TEST_CASE("the replica notes that earlier releases stored stay readable",
          "[replication][promise:released-formats]") {
  ReplicaNotes notes = {SomeLineage(), {3, 4}, {5, 6}, {7, 8}, true, true, {9, 10}};
  const std::string old = OldGolden("replica_notes", 1);
  CHECK(internal::DecodeNotes(old).value() == notes);
  constexpr std::size_t kShortestBytes = 82;
  CHECK(internal::DecodeNotes(old.substr(0, kShortestBytes)).value() ==
        ReplicaNotes{notes.lineage, notes.base, notes.applied});
  CHECK(absl::IsDataLoss(internal::DecodeNotes(old.substr(0, kShortestBytes - 1)).status()));

  notes.erased = 12;
  notes.needs_purge = true;
  notes.roster = kRoster;
  std::string golden = Golden("replica_notes", EncodeNotes(notes), 2);
  CHECK(golden == EncodeNotes(notes));
  CHECK(internal::DecodeNotes(golden).value() == notes);
  for (std::size_t i = 0; i < golden.size(); ++i) {
    CHECK(absl::IsDataLoss(internal::DecodeNotes(golden.substr(0, i)).status()));
  }
  golden[0] = 3;
  CHECK(ReasonOf(internal::DecodeNotes(golden).status()) == ErrorReason::kNewerFormat);
}

TEST_CASE("stored erasure requests stay readable", "[replication][promise:released-formats]") {
  const ErasureRequest request = {ErasureRequest::Kind::kRemove, 7, {0, 5, 1LL << 40}};
  std::string golden = Golden("erasure_request", EncodeErasureRequest(request));
  CHECK(golden == EncodeErasureRequest(request));
  CHECK(internal::DecodeErasureRequest(golden).value() == request);
  const auto is_corrupt = [](const std::string& bytes) {
    return absl::IsDataLoss(internal::DecodeErasureRequest(bytes).status());
  };
  CHECK(is_corrupt(golden.substr(0, golden.size() - 1)));
  CHECK(is_corrupt(internal::EncodeErasureRequest({request.kind, 7, {-1}})));
  CHECK(is_corrupt(internal::EncodeErasureRequest({static_cast<ErasureRequest::Kind>(3)})));
  golden[0] = 2;
  CHECK(ReasonOf(internal::DecodeErasureRequest(golden).status()) == ErrorReason::kNewerFormat);
}

}  // namespace
}  // namespace eventlog::test
