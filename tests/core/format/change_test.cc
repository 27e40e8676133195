#include "format/change.h"

#include <string>
#include <variant>
#include <vector>

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kPrefixBytes = 3;  // the version and the kind

absl::Status Decode(std::string_view bytes) { return DecodeChange(Exactly(bytes).view()).status(); }

// `change` must have one entry, so that no prefix of its body is valid, except the empty one.
template <typename T>
void CheckRoundTripAndTruncations(const T& change) {
  const std::string bytes = EncodeChange(change);
  CHECK((std::get<T>(DecodeChange(bytes).value()) == change));
  CHECK(IsCorruption(Decode(bytes + '\0')));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CAPTURE(size);
    if (size != kPrefixBytes) CHECK(IsCorruption(Decode(bytes.substr(0, size))));
  }
}

TEST_CASE("a replicated change round-trips, and is corrupt with fewer or more bytes", "[format]") {
  CheckRoundTripAndTruncations(FixtureCatalog().topics[1]);
  CheckRoundTripAndTruncations(DeletedTopic{7});
  CheckRoundTripAndTruncations(std::vector<ChangedLogStart>{{1, 2, 3}});
  CheckRoundTripAndTruncations(
      std::vector<ShareSnapshot>{{FixtureShareKey(), FixtureShareRanges()}});
}

TEST_CASE("invalid fields of a replicated change are reported as corruption", "[format]") {
  CHECK(IsCorruption(Decode(Le(uint16_t{1}) + Le(uint8_t{6}))));  // unknown kind
  CHECK(IsCorruption(Decode(EncodeChange(std::vector<ChangedLogStart>{{1, 2, -1}}))));
  const std::string topic = EncodeChange(FixtureCatalog().topics[0]).substr(0, kPrefixBytes);
  CHECK(IsCorruption(Decode(topic + EncodeCatalog({}))));
  CHECK(IsCorruption(Decode(topic + EncodeCatalog(FixtureCatalog()))));

  const auto queue = [](const std::string& key, const std::string& ranges) {
    std::string bytes = EncodeChange(std::vector<ShareSnapshot>());
    AppendString(&bytes, key);
    AppendString(&bytes, ranges);
    return Decode(bytes);
  };
  const std::string key = EncodeShareStateKey(FixtureShareKey());
  const std::string ranges = EncodeShareRanges(FixtureShareRanges());
  CHECK(queue(key, ranges).ok());
  CHECK(IsCorruption(queue(key + 'x', ranges)));
  CHECK(IsCorruption(queue(key, ranges + 'x')));
}

TEST_CASE("a replicated change with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  CHECK(IsNewerFormat(Decode(EncodeChange(DeletedTopic{7}).replace(0, 2, Le(uint16_t{2})))));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
