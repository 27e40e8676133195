#include "format/checkpoint.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kEmptySharesBytes = 24;
constexpr std::size_t kEmptyTrailerBytes = 25;  // the sections after the share groups

absl::Status Decode(std::string_view bytes) { return DecodeCheckpoint(bytes).status(); }

std::string Rehashed(const std::string& bytes) {
  const uint64_t body_hash = Hash64(std::string_view(bytes).substr(kCheckpointHeaderBytes));
  HeaderFormat format = kCheckpointFormat;
  format.version = LoadLe<uint16_t>(bytes.data() + 4);
  return WithField(bytes, 104, body_hash, format, 0);
}

// Overwrites a field of the second entry, recomputes the checksums and decodes.
template <typename T>
absl::Status WithEntryField(std::size_t offset, T value) {
  std::string bytes = EncodeCheckpoint(FixtureCheckpoint());
  StoreLe(bytes.data() + kCheckpointHeaderBytes + kCheckpointEntryBytes + offset, value);
  return Decode(Rehashed(bytes));
}

// Overwrites a field of the first committed offset, recomputes the checksums and decodes.
template <typename T>
absl::Status WithOffsetField(std::size_t offset, T value) {
  std::string bytes = EncodeCheckpoint(FixtureCheckpoint());
  StoreLe(bytes.data() + kCheckpointHeaderBytes + 2 * kCheckpointEntryBytes + offset, value);
  return Decode(Rehashed(bytes));
}

TEST_CASE("a checkpoint round-trips", "[format]") {
  const auto decoded = test::Must(DecodeCheckpoint(EncodeCheckpoint(FixtureCheckpoint())));
  CHECK((decoded == FixtureCheckpoint()));
}

TEST_CASE("a checkpoint without partitions round-trips", "[format]") {
  const auto decoded = test::Must(DecodeCheckpoint(EncodeCheckpoint(Checkpoint{})));
  CHECK((decoded == Checkpoint{}));
}

TEST_CASE("a checkpoint whose share groups were all deleted round-trips", "[format]") {
  Checkpoint checkpoint = FixtureCheckpoint5();
  checkpoint.shares.clear();
  CHECK((DecodeCheckpoint(EncodeCheckpoint(checkpoint)).value() == checkpoint));
}

TEST_CASE("an invalid clock history in a checkpoint is reported as corruption", "[format]") {
  const auto with = [](ClockHistory clock) {
    Checkpoint checkpoint;
    checkpoint.clock = std::move(clock);
    return Decode(EncodeCheckpoint(checkpoint));
  };
  CHECK(with({.gaps = std::vector<ClockGap>(ClockHistory::kMaxGaps)}).ok());
  CHECK(IsCorruption(with({.gaps = std::vector<ClockGap>(ClockHistory::kMaxGaps + 1)})));
  CHECK(IsCorruption(with({.origin_ms = INT64_MIN})));
  CHECK(IsCorruption(with({.gaps = {{.length_ms = INT64_MAX}}})));
}

TEST_CASE("the erasure flag of a checkpoint round-trips, and is validated", "[format]") {
  Checkpoint checkpoint = FixtureCheckpoint();
  checkpoint.needs_erasure = true;
  std::string bytes = EncodeCheckpoint(checkpoint);
  CHECK((DecodeCheckpoint(bytes).value() == checkpoint));
  bytes.back() = 2;
  CHECK(IsCorruption(Decode(Rehashed(bytes))));
  bytes.pop_back();
  CHECK(IsCorruption(Decode(Rehashed(bytes))));
}

TEST_CASE("every bit flip and truncation of a checkpoint is detected", "[format]") {
  const std::string good = EncodeCheckpoint(FixtureCheckpoint());
  RequireFlipsAreDetected(good, 0, good.size(), Decode);
  RequireTruncationsAreDetected(good, Decode);
  CHECK(IsCorruption(Decode(good + '\0')));
  CHECK(IsCorruption(Decode(Rehashed(good + '\0'))));
}

TEST_CASE("a checkpoint with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  const std::string good = EncodeCheckpoint(FixtureCheckpoint());
  CHECK(IsNewerFormat(Decode(AsNewerVersion(good, kCheckpointFormat, 0))));
}

TEST_CASE("a checkpoint is corrupt if the entry counts in its header do not match its file size",
          "[format]") {
  const std::string good = EncodeCheckpoint(FixtureCheckpoint());
  for (const uint32_t count : {0u, 1u, 3u, UINT32_MAX}) {
    CHECK(IsCorruption(Decode(WithField(good, 68, count, kCheckpointFormat, 0))));
  }
  for (const uint64_t count :
       {uint64_t{0}, uint64_t{1}, uint64_t{3}, UINT64_MAX / 48, UINT64_MAX}) {
    CHECK(IsCorruption(Decode(WithField(good, 80, count, kCheckpointFormat, 0))));
  }
  CHECK(IsCorruption(Decode(WithField(good, 64, int32_t{-1}, kCheckpointFormat, 0))));
}

TEST_CASE("invalid partition entries in a checkpoint are reported as corruption", "[format]") {
  CHECK(WithEntryField(0, int32_t{2}).ok());
  CHECK(IsCorruption(WithEntryField(0, int32_t{-1})));
  CHECK(IsCorruption(WithEntryField(0, int32_t{0})));  // not sorted
  CHECK(IsCorruption(WithEntryField(4, int32_t{0})));  // duplicate
  CHECK(IsCorruption(WithEntryField(8, int64_t{-1})));
  CHECK(IsCorruption(WithEntryField(8, int64_t{1056})));  // log start beyond the end
  CHECK(IsCorruption(WithEntryField(16, int64_t{-2})));
  CHECK(IsCorruption(WithEntryField(16, int64_t{1056})));
  CHECK(IsCorruption(WithEntryField(24, int64_t{-1})));
  CHECK(IsCorruption(WithEntryField(32, int64_t{499})));
  CHECK(WithEntryField(32, kMaxOffset).ok());
  CHECK(IsCorruption(WithEntryField(32, INT64_MAX)));
  CHECK(WithEntryField(40, INT64_MIN).ok());
}

TEST_CASE("invalid committed offsets in a checkpoint are reported as corruption", "[format]") {
  const std::string good = EncodeCheckpoint(FixtureCheckpoint());
  CHECK(IsCorruption(WithOffsetField(0, UINT32_MAX)));    // the key's length
  CHECK(IsCorruption(WithOffsetField(0, uint32_t{0})));   // no version in the key
  CHECK(IsNewerFormat(WithOffsetField(4, uint16_t{2})));  // the key's version
  CHECK(WithOffsetField(10, 'c').ok());
  CHECK(IsCorruption(WithOffsetField(10, 'z')));  // the group: not sorted
  CHECK(IsCorruption(Decode(WithField(good, 72, int64_t{-1}, kCheckpointFormat, 0))));
  CHECK(Decode(WithField(good, 72, kMaxOffset, kCheckpointFormat, 0)).ok());
  CHECK(IsCorruption(Decode(WithField(good, 72, kMaxOffset + 1, kCheckpointFormat, 0))));
}

// Encodes a checkpoint with this share group state, and decodes it.
absl::Status WithShare(const ShareSnapshot& share) {
  Checkpoint checkpoint;
  checkpoint.shares_upto = {1, 0};
  std::string bytes = EncodeCheckpoint(checkpoint);
  bytes.resize(bytes.size() - kEmptyTrailerBytes);
  StoreLe(bytes.data() + bytes.size() - 8, uint64_t{1});
  AppendString(&bytes, EncodeShareStateKey(share.key));
  AppendString(&bytes, EncodeShareRanges(share.unfinished));
  bytes.append(kEmptyTrailerBytes, '\0');
  return Decode(Rehashed(bytes));
}

TEST_CASE("invalid share group state in a checkpoint is reported as corruption", "[format]") {
  CHECK(WithShare({FixtureShareKey(), FixtureShareRanges()}).ok());
  CHECK(IsCorruption(WithShare({FixtureShareKey(), {{5, 6, ShareRange::kFinished, 0}}})));
  CHECK(
      IsCorruption(WithShare({FixtureShareKey(), {{5, 9, 0, 0}, {8, 12, 0, 0}}})));  // not in order
  const std::string good = EncodeCheckpoint(FixtureCheckpoint());
  const std::size_t share_begin =
      EncodeCheckpoint(FixtureCheckpoint4()).size() - kEmptySharesBytes - kEmptyTrailerBytes;
  const auto with = [&](std::size_t offset, auto value) {
    std::string bytes = good;
    StoreLe(bytes.data() + share_begin + offset, value);
    return Decode(Rehashed(bytes));
  };
  CHECK(with(0, kMaxOffset).ok());
  CHECK(IsCorruption(with(0, int64_t{-1})));
  CHECK(IsCorruption(with(8, kMaxOffset + 1)));
  for (const uint64_t count : {uint64_t{0}, uint64_t{1}, uint64_t{3}, UINT64_MAX}) {
    CHECK(IsCorruption(with(16, count)));
  }
  CHECK(IsCorruption(with(24, UINT32_MAX)));    // the length of a key
  CHECK(IsNewerFormat(with(28, uint16_t{2})));  // its version
  CHECK(IsCorruption(with(34, 'n')));           // the group: not sorted
}

TEST_CASE("invalid transaction state in a checkpoint is reported as corruption", "[format]") {
  const std::size_t begin = EncodeCheckpoint(FixtureCheckpoint5()).size() - kEmptyTrailerBytes;
  const auto with = [&](std::size_t offset, auto value) {
    std::string bytes = EncodeCheckpoint(FixtureCheckpoint());
    StoreLe(bytes.data() + begin + offset, value);
    return Decode(Rehashed(bytes));
  };
  for (const uint32_t count : {0u, 2u, UINT32_MAX}) CHECK(IsCorruption(with(0, count)));
  CHECK(IsCorruption(Decode(Rehashed(EncodeCheckpoint(FixtureCheckpoint()).substr(0, begin)))));
  CHECK(IsCorruption(with(4, int32_t{7})));  // unknown partition
  CHECK(IsCorruption(with(8, int32_t{7})));
  CHECK(IsCorruption(with(12, uint32_t{8})));  // the length
  CHECK(IsCorruption(with(16, uint32_t{1})));  // the number of open transactions
  CHECK(with(24, int64_t{99}).ok());
  CHECK(IsCorruption(with(24, int64_t{-1})));  // the producer
  CHECK(IsCorruption(with(32, int64_t{44})));  // not in order
  const std::size_t aborted = 24 + 2 * 16;
  CHECK(IsCorruption(with(aborted + 8, int64_t{30})));  // begins where it ends
  CHECK(IsCorruption(with(aborted + 16, int64_t{38})));
  CHECK(IsCorruption(with(aborted + 24, int64_t{32})));
  for (std::size_t field = 24; field < aborted + 32; field += 8) {
    CHECK(IsCorruption(with(field, int64_t{-1})));
  }
  CHECK(IsCorruption(with(48, kMaxOffset + 1)));  // the last open and aborted transactions
  CHECK(IsCorruption(with(aborted + 48, kMaxOffset + 1)));
}

TEST_CASE("a version 2 checkpoint with a later version's header length is corrupt", "[format]") {
  HeaderFormat version_2 = kCheckpointFormat;
  version_2.version = 2;
  std::string bytes = EncodeCheckpoint(FixtureCheckpoint());
  FinishHeader(bytes.data(), version_2, 0);
  CHECK(IsCorruption(Decode(bytes)));
}

TEST_CASE("CountBelowLogStart counts only the segments that end below the log start", "[format]") {
  const auto count = [](int64_t log_start, int64_t named, std::vector<SegmentName> segments) {
    PartitionCheckpoint entry;
    entry.log_start_offset = log_start;
    entry.segment_base_offset = named;
    return CountBelowLogStart(entry, segments);
  };
  CHECK(count(20, 20, {}) == 0);
  CHECK(count(0, 0, {0, 10, 20}) == 0);
  CHECK(count(20, 20, {0, 10, 20}) == 2);
  CHECK(count(15, 20, {0, 10, 20}) == 1);  // 10 holds the log start
  CHECK(count(15, 10, {0, 10}) == 1);
  CHECK(count(15, 10, {0}) == 0);  // the missing next segment could begin at any offset
  CHECK(count(20, 0, {0, 10}) == 0);
  CHECK(count(20, -1, {0, 10}) == 2);  // every record was deleted
  CHECK(count(20, -1, {0, 10, 20}) == 2);
}

}  // namespace
}  // namespace eventlog::inline v1::internal
