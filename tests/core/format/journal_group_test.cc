#include "format/journal_group.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kFrame = kGroupHeaderBytes;  // position of the fixture's first frame

uint64_t Seed() { return JournalSeed(FixtureLogId(), kFixtureGeneration); }

absl::Status Decode(std::string_view bytes) {
  return DecodeGroup(bytes, kFixtureGeneration, FixtureLogId()).status();
}

// Overwrites a field of the body and recomputes both checksums.
template <typename T>
std::string WithBodyField(std::string bytes, std::size_t offset, T value) {
  StoreLe(bytes.data() + offset, value);
  const uint64_t body_hash = Hash64(std::string_view(bytes).substr(kGroupHeaderBytes), Seed());
  return WithField(bytes, 40, body_hash, kJournalGroupFormat, Seed());
}

TEST_CASE("a journal group round-trips", "[format]") {
  const std::string group = FixtureGroup();
  const auto size = test::Must(GroupBytes(group, kFixtureGeneration, FixtureLogId()));
  CHECK(size == group.size());

  const std::string padded = group + std::string(100, '\0');
  const auto decoded = test::Must(DecodeGroup(padded, kFixtureGeneration, FixtureLogId()));
  CHECK(decoded.generation == kFixtureGeneration);
  CHECK(decoded.sequence == 345);
  CHECK(decoded.synced_upto == 343);
  REQUIRE(decoded.frames.size() == 2);
  const std::string records = FixtureRecords();
  const std::vector<JournalFrame> expected = FixtureFrames(records);
  for (std::size_t i = 0; i < 2; ++i) {
    const JournalFrame& frame = decoded.frames[i];
    CHECK(frame.topic_id == expected[i].topic_id);
    CHECK(frame.partition == expected[i].partition);
    CHECK(frame.batch_base_offset == expected[i].batch_base_offset);
    CHECK(frame.base_timestamp_ms == expected[i].base_timestamp_ms);
    CHECK(frame.first_offset == expected[i].first_offset);
    CHECK((frame.writer == expected[i].writer));
    CHECK(frame.record_count == expected[i].record_count);
    CHECK(frame.base_sequence == expected[i].base_sequence);
    CHECK(frame.leader_epoch == expected[i].leader_epoch);
    CHECK(frame.attributes == expected[i].attributes);
    CHECK(frame.records == expected[i].records);
    CHECK(frame.end_offset() == 1002);
  }
}

TEST_CASE("a GroupBuilder can be reused after Clear", "[format]") {
  const std::string records = FixtureRecords();
  GroupBuilder builder;
  CHECK(builder.empty());
  builder.Add(FixtureFrames(records)[1]);
  CHECK_FALSE(builder.empty());
  builder.Clear();
  CHECK(builder.empty());
  for (const JournalFrame& frame : FixtureFrames(records)) builder.Add(frame);
  CHECK(builder.bytes() == FixtureGroup().size());
  CHECK(builder.Finish(kFixtureGeneration, 345, 343, FixtureLogId()) == FixtureGroup());
}

TEST_CASE("a journal group without frames round-trips", "[format]") {
  GroupBuilder builder;
  builder.Mark();
  CHECK_FALSE(builder.empty());
  const std::string group(builder.Finish(kFixtureGeneration, 1, 0, FixtureLogId()));
  const auto decoded = test::Must(DecodeGroup(group, kFixtureGeneration, FixtureLogId()));
  CHECK(decoded.frames.empty());
}

TEST_CASE("every bit flip and truncation of a journal group is detected", "[format][rule:R1]") {
  const std::string good = FixtureGroup();
  RequireFlipsAreDetected(good, 0, good.size(), Decode);
  RequireTruncationsAreDetected(good, Decode);
  RequireFlipsAreDetected(good, 0, kGroupHeaderBytes, [](std::string_view bytes) {
    return GroupBytes(bytes, kFixtureGeneration, FixtureLogId()).status();
  });
}

TEST_CASE("a journal group of another log or generation is reported as corrupt", "[format]") {
  const std::string group = FixtureGroup();
  CHECK(IsCorruption(DecodeGroup(group, kFixtureGeneration, UuidFrom(1)).status()));
  CHECK(IsCorruption(DecodeGroup(group, kFixtureGeneration + 1, FixtureLogId()).status()));
  CHECK(IsCorruption(DecodeGroup(group, kFixtureGeneration - 1, FixtureLogId()).status()));
}

TEST_CASE("a journal group with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  CHECK(IsNewerFormat(Decode(AsNewerVersion(FixtureGroup(), kJournalGroupFormat, Seed()))));
  // With another generation's seed, the checksum fails regardless of the version.
  CHECK(IsCorruption(Decode(AsNewerVersion(FixtureGroup(), kJournalGroupFormat, Seed() + 1))));
}

TEST_CASE("invalid journal group header fields are reported as corruption", "[format]") {
  const auto with = [](std::size_t offset, auto value) {
    return Decode(WithField(FixtureGroup(), offset, value, kJournalGroupFormat, Seed()));
  };
  CHECK(with(24, uint64_t{344}).ok());
  CHECK(IsCorruption(with(24, uint64_t{345})));  // claims to be fsynced already
  CHECK(IsCorruption(with(8, kFixtureGeneration + 1)));
  CHECK(IsCorruption(with(32, UINT32_MAX)));
  CHECK(IsCorruption(with(32, static_cast<uint32_t>(kMaxGroupBytes))));
  CHECK(IsCorruption(with(36, uint32_t{1})));
  CHECK(IsCorruption(with(36, uint32_t{3})));
  CHECK(IsCorruption(with(36, UINT32_MAX)));
  // GroupBytes must detect this from the header alone, because a reader allocates that many bytes.
  for (const std::size_t length : {std::size_t{32}, std::size_t{36}}) {
    const auto group = WithField(FixtureGroup(), length, UINT32_MAX, kJournalGroupFormat, Seed());
    CHECK(IsCorruption(GroupBytes(group, kFixtureGeneration, FixtureLogId()).status()));
  }
}

TEST_CASE("invalid journal frame fields are reported as corruption", "[format]") {
  const std::string good = FixtureGroup();
  REQUIRE(Decode(WithBodyField(good, kFrame, int32_t{9})).ok());
  const auto with = [&good](std::size_t offset, auto value) {
    return Decode(WithBodyField(good, kFrame + offset, value));
  };
  CHECK(IsCorruption(with(0, int32_t{-1})));   // topic id
  CHECK(IsCorruption(with(4, int32_t{-1})));   // partition
  CHECK(IsCorruption(with(8, int64_t{-1})));   // batch base
  CHECK(IsCorruption(with(8, int64_t{999})));  // record offsets are off by one
  CHECK(IsCorruption(with(8, INT64_MIN)));
  CHECK(IsCorruption(with(24, int64_t{999})));  // first offset below the batch's
  CHECK(IsCorruption(with(24, INT64_MAX)));
  CHECK(IsCorruption(with(24, int64_t{1000} + (int64_t{1} << 32))));  // the same modulo 2^32
  CHECK(IsCorruption(with(24, kMaxOffset)));   // too far from the batch's base
  CHECK(IsCorruption(with(32, int64_t{-2})));  // producer
  CHECK(IsCorruption(with(32, int64_t{7})));   // without an epoch
  CHECK(IsCorruption(with(40, int32_t{0})));   // record count
  CHECK(IsCorruption(with(40, int32_t{1})));
  CHECK(IsCorruption(with(40, int32_t{3})));
  CHECK(IsCorruption(with(40, INT32_MAX)));
  CHECK(IsCorruption(with(40, int32_t{-1})));
  CHECK(IsCorruption(with(44, int32_t{-2})));                // sequence
  CHECK(IsCorruption(with(48, int32_t{-2})));                // leader epoch
  CHECK(IsCorruption(with(52, int16_t{-2})));                // producer epoch
  CHECK(IsCorruption(with(54, WithCodec(0, Codec::kLz4))));  // compressed
  CHECK(IsCorruption(with(56, uint32_t{0})));                // records' length
  CHECK(IsCorruption(with(56, UINT32_MAX)));
  CHECK(IsCorruption(with(60, uint32_t{1})));  // reserved
}

TEST_CASE("invalid records in a journal frame are reported as corruption", "[format]") {
  const std::string good = FixtureGroup();
  const std::size_t records = kFrame + kFrameHeaderBytes;
  CHECK(IsCorruption(Decode(WithBodyField(good, records, char{1}))));      // a negative length
  CHECK(IsCorruption(Decode(WithBodyField(good, records, char{100}))));    // past the end
  CHECK(IsCorruption(Decode(WithBodyField(good, records + 3, char{2}))));  // offset 1001 first
}

}  // namespace
}  // namespace eventlog::inline v1::internal
