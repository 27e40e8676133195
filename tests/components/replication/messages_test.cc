#include "replication/messages.h"

#include "base/checksum.h"
#include "eventlog/errors.h"
#include "support/catch.h"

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

}  // namespace
}  // namespace eventlog::test
