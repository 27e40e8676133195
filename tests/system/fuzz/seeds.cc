// Seeds built with the project's own encoders, so that they are well-formed.
#include <lz4frame.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "core/format/fixtures.h"
#include "engine/queues/job_index.h"
#include "eventlog/serde.h"
#include "format/change.h"
#include "format/compression.h"
#include "format/erasure_request.h"
#include "format/journal_list.h"
#include "format/runner_notes.h"
#include "format/watermark_note.h"
#include "replication/messages.h"
#include "replication/replica_notes.h"
#include "support/batch_factory.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {
namespace {

using internal::Le;

class SeedMaker {
 public:
  // Selects the target that the following seeds belong to.
  SeedMaker& Of(const std::string& target) {
    corpus_ = &corpora_[target];
    return *this;
  }
  SeedMaker& Add(const std::string& name, std::string_view bytes) {
    corpus_->emplace("seed-" + name, bytes);
    return *this;
  }
  // Adds three variants: intact, corrupt, and with a zeroed checksum that the flags in `how` fix.
  void AddHashed(const std::string& name, std::string bytes, char how = 1) {
    Add(name, '\0' + bytes);
    bytes.back() = static_cast<char>(bytes.back() ^ 1);
    Add(name + "-damaged", '\0' + bytes);
    bytes.replace(bytes.size() < 96 ? bytes.size() - 8 : 88, 8, 8, '\0');
    Add(name + "-unhashed", how + bytes);
  }
  std::map<std::string, Corpus> Take() { return std::move(corpora_); }

 private:
  std::map<std::string, Corpus> corpora_;
  Corpus* corpus_ = nullptr;
};

void AddRecords(SeedMaker* seeds) {
  const std::vector<Header> headers = {{"h", "x"}, {"h", nullptr}, {"", ""}};
  seeds->Of("record")
      .Add("empty-key", internal::Encode({.key = "", .value = ""}))
      .Add("null", internal::Encode({.key = nullptr, .value = nullptr}))
      .Add("headers", internal::Encode({.value = "v", .headers = headers}, -70000, 300))
      .Add("far", internal::Encode({.key = "k"}, INT64_MIN, INT32_MAX))
      .Add("long", internal::Encode({.value = std::string(200, 'v')}, INT64_MAX, 64))
      .Add("two", internal::FixtureRecords())
      .Add("cut", internal::FixtureRecords().substr(0, 20));
}

std::string EmptyBatch(int64_t base_offset) {
  internal::BatchHeader header;
  header.base_offset = base_offset;
  header.last_offset_delta = 9;
  return SealedBytes(&header, "", CompressionType::kNone, TestIdentity().Seed());
}

// A batch of two records, with offset gaps before, between and after them.
std::string CompactedBatch(int64_t base_offset) {
  internal::BatchHeader header;
  header.base_offset = base_offset;
  header.max_timestamp_ms = 9;
  header.delete_horizon_ms = 100;
  header.record_count = 2;
  header.last_offset_delta = 20;
  const std::string records = internal::Encode({.key = "k", .value = nullptr}, 9, 3) +
                              internal::Encode({.key = "l", .value = "v"}, 5, 7);
  return SealedBytes(&header, records, CompressionType::kNone, TestIdentity().Seed());
}

std::vector<std::string> Batches() {
  BatchSpec spec = {.base_offset = 15,
                    .records = {{.key = "k", .value = "v", .timestamp_ms = 40},
                                {.key = "", .value = "", .timestamp_ms = 7, .offset_delta = 4}},
                    .leader_epoch = 3,
                    .writer = {9001, 2},
                    .base_sequence = 40};
  return {MakeCountedBatch(TestIdentity(), 0, 3, 5).bytes,
          MakeCountedBatch(TestIdentity(), 3, 12, 40, CompressionType::kLz4).bytes,
          MakeBatch(TestIdentity(), spec).bytes, EmptyBatch(20)};
}

void AddBatches(SeedMaker* seeds) {
  const std::vector<std::string> batches = Batches();
  const char* const names[] = {"plain", "lz4", "producer", "empty"};
  seeds->Of("batch_header");
  for (std::size_t i = 0; i < batches.size(); ++i) {
    seeds->AddHashed(names[i], batches[i].substr(0, internal::kBatchHeaderBytes));
  }
  std::string newer = batches[0].substr(0, internal::kBatchHeaderBytes);
  newer[4] = 2;
  seeds->Add("newer", '\1' + newer);
  seeds->Of("batch_body");
  for (std::size_t i = 0; i < batches.size(); ++i) seeds->AddHashed(names[i], batches[i], 3);
}

std::string LinkedFrame(std::string_view contents) {
  LZ4F_preferences_t preferences = {};
  preferences.frameInfo.blockMode = LZ4F_blockLinked;
  preferences.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
  preferences.frameInfo.blockChecksumFlag = LZ4F_blockChecksumEnabled;
  std::string frame(LZ4F_compressFrameBound(contents.size(), &preferences), '\0');
  frame.resize(LZ4F_compressFrame(frame.data(), frame.size(), contents.data(), contents.size(),
                                  &preferences));
  return frame;
}

void AddFrames(SeedMaker* seeds) {
  std::string mixed;
  for (unsigned i = 0; i < 300; ++i) mixed += static_cast<char>(i * i * 37 >> 3);
  const std::vector<std::pair<std::string, std::string>> contents = {
      {"empty", ""}, {"short", "abcabcabcabc"}, {"mixed", mixed}, {"run", std::string(70000, 'r')}};
  seeds->Of("compressed_section");
  for (const auto& [name, bytes] : contents) {
    const std::string size = Le(static_cast<uint32_t>(bytes.size()));
    const std::string frame = internal::CompressLz4(bytes);
    seeds->Add(name, '\0' + size + frame);
    seeds->Add(name + "-cut", '\0' + size + frame.substr(0, frame.size() - 5));
    seeds->Add(name + "-linked", '\1' + size + LinkedFrame(bytes));
  }
}

internal::Uuid LogId() {
  internal::Uuid id;
  id.bytes.fill('l');
  return id;
}

void AddFiles(SeedMaker* seeds) {
  seeds->Of("catalog").AddHashed("two-topics", EncodeCatalog(internal::FixtureCatalog()), 3);
  internal::CatalogFile configured = internal::FixtureCatalog();
  configured.topics[0].configs = {{"durability", "process"},  {"compression.type", "lz4"},
                                  {"segment.bytes", "65536"}, {"batch.bytes", "1024"},
                                  {"retention.ms", "60000"},  {"linger.ms", "5"}};
  configured.topics.pop_back();
  seeds->AddHashed("configs", EncodeCatalog(configured), 3);
  configured.topics.clear();
  seeds->AddHashed("no-topics", EncodeCatalog(configured), 3);
  seeds->AddHashed("changed", internal::ChangedCatalog().bytes, 0);
  configured.topics = {{.id = 3, .name = "c"}};
  const std::string topic = EncodeCatalog(configured).substr(internal::kCatalogHeaderBytes);
  seeds->AddHashed("changes", static_cast<char>(4 + topic.size()) + internal::Le(1) + topic, 4);

  seeds->Of("checkpoint").AddHashed("full", EncodeCheckpoint(internal::FixtureCheckpoint()));
  internal::Checkpoint empty;
  seeds->AddHashed("empty", EncodeCheckpoint(empty));

  const std::string records = internal::FixtureRecords();
  internal::ArenaChunkHeader chunk = internal::FixtureArenaChunk();
  seeds->Of("arena_chunk").AddHashed("two", internal::FixtureArenaSlot(chunk) + records, 3);
  ++chunk.generation;
  seeds->AddHashed("later", internal::FixtureArenaSlot(chunk) + records, 3);
  seeds->Add("unused", std::string(100, '\0'));

  seeds->Of("journal_list")
      .AddHashed("three",
                 internal::EncodeJournalList({LogId(), {{0, 4096}, {1, 0}, {7, 1 << 20}}}));
  seeds->AddHashed("none", internal::EncodeJournalList({LogId(), {}}));

  const uint64_t seed = TestIdentity().Seed();
  std::vector<internal::KeyEntry> entries;
  for (uint32_t offset = 0; offset < 30; ++offset) {
    const internal::KeyHash key = internal::HashKey(std::to_string(offset % 8), seed);
    entries.push_back({key.hash, key.check, offset});
  }
  std::sort(entries.begin(), entries.end());
  const internal::KeyIndexHeader header = internal::FixtureKeyIndexHeader();
  seeds->Of("key_index").AddHashed("thirty", internal::EncodeKeyIndex(header, entries, seed), 3);
  entries.resize(1);
  seeds->AddHashed("one", internal::EncodeKeyIndex(header, entries, seed), 3);
  seeds->AddHashed("none", internal::EncodeKeyIndex(header, {}, seed), 3);
  seeds->Of("key_summary").AddHashed("overflow", internal::FixtureKeySummary(seed));
  seeds->AddHashed("none", internal::EncodeKeySummary({1}, {}, seed));

  internal::IndexFile index = {0, 1 << 20, {{5, 100}, {10, 300}, {35, 70'000}}};
  seeds->Of("offset_index")
      .AddHashed("three", EncodeIndexFile(index, internal::kOffsetIndexFormat, seed), 3);
  seeds->AddHashed(
      "lying",
      EncodeIndexFile({0, 1 << 20, {{5, 57}, {39, 500}}}, internal::kOffsetIndexFormat, seed), 3);
  index.entries = {{5, 200}, {9, 201}, {1000, 700}};
  seeds->Of("time_index")
      .AddHashed("three", EncodeIndexFile(index, internal::kTimeIndexFormat, seed), 3);
  index.entries.clear();
  seeds->AddHashed("none", EncodeIndexFile(index, internal::kTimeIndexFormat, seed), 3);
}

void AddSegments(SeedMaker* seeds) {
  const std::vector<std::string> batches = Batches();
  const std::string header = internal::EncodeSegmentHeader({TestIdentity(), 0, 1});
  seeds->Of("segment")
      .Add("one", '\1' + header + batches[0])
      .Add("all", '\1' + header + batches[0] + batches[1] + batches[2] + batches[3])
      .Add("sealed", '\5' + header + batches[0] + batches[1])
      .Add("compacted", '\1' + header + CompactedBatch(0) + EmptyBatch(21))
      .Add("active", '\1' + header + batches[0] + std::string(300, '\0'))
      .Add("gap", '\3' + header + batches[0] + batches[2])
      .Add("damaged", std::string(1, '\0') + header + batches[0] + "damage" + batches[1])
      .Add("torn", std::string(1, '\0') + header + batches[0] + batches[1].substr(0, 150));
}

// A piece of the journal target's input.
std::string Piece(int where, uint64_t sequence, uint64_t synced_upto, int frames = 1) {
  internal::GroupBuilder builder;
  const std::string records = internal::FixtureRecords();
  for (int i = 0; i < frames; ++i) {
    internal::JournalFrame frame = internal::FixtureFrames(records)[i % 2 == 0 ? 0 : 1];
    builder.Add(frame);
  }
  if (frames > 1) internal::AddWatermarkNote({{1, 0, 5}, {2, 1, 9}}, &builder);
  const std::string_view group = builder.Finish(7, sequence, synced_upto, LogId());
  return static_cast<char>(where) + Le(static_cast<uint16_t>(group.size())) + std::string(group);
}

// Returns the location byte of a piece with fixed checksums in file `number`, at `unit` times 256
// bytes (31: after the previous piece).
int At(int number, int unit) { return 1 | number << 1 | unit << 3; }

void AddJournals(SeedMaker* seeds) {
  const std::string start = {1, 0, 0, 0};
  const std::string damaged = "\6\11" + std::string(1, '\0') + "not good!";
  seeds->Of("journal")
      .Add("one", start + Piece(At(0, 0), 1, 0))
      .Add("three",
           start + Piece(At(0, 0), 1, 0, 2) + Piece(At(0, 31), 2, 0) + Piece(At(0, 16), 3, 2))
      .Add("next-file", start + Piece(At(1, 0), 1, 0) + Piece(At(2, 0), 2, 1, 2))
      .Add("torn", start + Piece(At(0, 0), 1, 0) + damaged)
      .Add("lost", start + Piece(At(0, 0), 1, 0) + Piece(At(0, 16), 3, 2))
      .Add("proven", std::string{1, 0, 0, 5} + Piece(At(0, 0), 1, 0))
      .Add("mark", std::string{1, 0, 0, 1} + Piece(At(0, 0), 1, 0, 0) + Piece(At(0, 16), 2, 1))
      .Add("unlisted", std::string{1, '\x80', 0, 0} + Piece(At(0, 0), 1, 0))
      .Add("missing-file", std::string{1, 0x40, 0, 0} + Piece(At(0, 0), 1, 0))
      .Add("empty", start);
}

void AddOffsetCommits(SeedMaker* seeds) {
  const auto input = [](const std::string& key, const std::string& value) {
    return static_cast<char>(key.size()) + key + value;
  };
  const std::string key = EncodeOffsetCommitKey(internal::FixtureCommitKey());
  const std::string value = EncodeOffsetCommitValue(internal::FixtureCommitValue());
  seeds->Of("offset_commit")
      .Add("cut", input(key, value.substr(0, value.size() - 1)))
      .Add("swapped", input(value, key))
      .Add("full", input(key, value))
      .Add("empty",
           input(internal::EncodeOffsetCommitKey({}), internal::EncodeOffsetCommitValue({})))
      .Add("deleted", '\xff' + internal::EncodeOffsetCommitKey(
                                   {std::string(200, 'g'), std::string(41, 't'), 7}));
}

void AddHealthReports(SeedMaker* seeds) {
  const std::string stuck = internal::EncodeHealthNote(
      {{"", "inbox", HealthReport::State::kRetrying, "why", "CONFLICT", {{"t", 2, 7, 3}, {}}}, 5});
  seeds->Of("health_report")
      .Add("cut", stuck.substr(0, stuck.size() - 1))
      .Add("extended", stuck + "x")
      .Add("newer", "\2" + stuck.substr(1))
      .Add("running", internal::EncodeHealthNote({}))
      .Add("stuck", stuck);
}

void AddShareStates(SeedMaker* seeds) {
  const auto input = [](const std::vector<internal::ShareRange>& ranges) {
    const std::string key = EncodeShareStateKey(internal::FixtureShareKey());
    return static_cast<char>(key.size()) + key + EncodeShareRanges(ranges);
  };
  seeds->Of("event_headers")
      .Add("erasure",
           "@type=A @tag=t el.commit=1/2\n@type=B el.schema=2 el.commit=2/2 @command=id\n"
           "@erasure=started el.erased@tag=t\n@erasure=finished el.position=2\n"
           "@erasure=started el.erased=a")
      .Add("overflow", "@type=A el.commit=1/9223372036854775807 el.schema=4294967295")
      .Add("unfinished-commit", "@type=A el.commit=1/3\n@type=B el.commit=1/2")
      .Add("moved-command", "@command=id el.position=x\n@erasure=finished el.position=9")
      .Add("repeated", "@type=A @tag=t @tag=t");
  const auto nested = [](const std::string& leaf) {
    return ToBytes(std::map<std::string, std::vector<std::string>>{{"a", {leaf}}});
  };
  seeds->Of("serde")
      .Add("number", nested("\1\1xy"))
      .Add("time", nested("\1\2" + ToBytes(absl::InfinitePast())))
      .Add("array", nested("\1\6" + ToBytes(std::array{true, false})))
      .Add("unknown-index", nested("\1\7"))
      .Add("truncated", "\x7f\xff\xff\xff");
  seeds->Of("job_id")
      .Add("valid", "AAAAAAAAAAAAAAAAAAAAAQ.2.17.3")
      .Add("index key", internal::JobIndexKeyOf("AAAAAAAAAAAAAAAAAAAAAQ.2.17.3"))
      .Add("index value", "w.dead-letters AAAAAAAAAAAAAAAAAAAAAQ.0.5.0")
      .Add("negative", "AAAAAAAAAAAAAAAAAAAAAQ.2.-17.3")
      .Add("overflow", "AAAAAAAAAAAAAAAAAAAAAQ.2.9223372036854775807.3")
      .Add("empty", "")
      .Add("truncated", "AAAAAAAAAAAAAAAAAAAAAQ.2");
  seeds->Of("share_state")
      .Add("full", input(internal::FixtureShareRanges()))
      .Add("changes", input({{7, 8, 1, 0}, {5, 9, internal::ShareRange::kFinished, 0}}))
      .Add("again", input({{7, 8, 2, 9}, {7, 8, 1, 0}, {7, 8, 2, 5}}))
      .Add("lost", input({{7, 8, 2, -9}, {7, 8, 2, 0}, {8, 9, 1, INT64_MIN}}))
      .Add("empty", input({}))
      .Add("cut", input(internal::FixtureShareRanges()).substr(0, 60));
}

void AddReplicas(SeedMaker* seeds) {
  const std::string records = internal::FixtureRecords();
  internal::GroupBuilder frames;
  for (const internal::JournalFrame& frame : internal::FixtureFrames(records)) frames.Add(frame);
  const std::vector<internal::ChangedLogStart> log_starts = {{1, 3, 1000}, {2, 0, 7}};
  const std::vector<internal::ShareSnapshot> queues = {
      {internal::FixtureShareKey(), internal::FixtureShareRanges()}};
  seeds->Of("change")
      .Add("records", internal::EncodeRecordsChange(frames.frames()))
      .Add("topic", EncodeChange(internal::FixtureCatalog().topics.front()))
      .Add("deleted-topic", EncodeChange(internal::DeletedTopic{7}))
      .Add("log-starts", internal::EncodeChange(log_starts))
      .Add("queues", internal::EncodeChange(queues))
      .Add("cut", internal::EncodeChange(queues).substr(0, 40));

  const auto without_hash = [](const std::string& message) {
    return message.substr(0, message.size() - sizeof(uint64_t));
  };
  internal::PullResponse answer = {
      2, {2, 1}, {2, 2}, {{{2, 3}, internal::EntryBody("change")}, {{2, 4}}}};
  seeds->Of("replica_message")
      .Add("leadership", without_hash(Encode(internal::Leadership{0, 7, 11, {3, 11}})))
      .Add("pull", without_hash(Encode(internal::Pull{2, {2, 2}, {2, 1}, {{2, 2}}})))
      .Add("answer", without_hash(Encode(answer)))
      .Add("copy-request", without_hash(Encode(internal::CopyRequest{{2, 2}, 1, 3, 1000})))
      .Add("copy-answer",
           without_hash(Encode(internal::CopyResponse{{2, 2}, {2, 3}, 9, "records"})))
      .Add("copy-deletion", without_hash(Encode(internal::CopyResponse{.deleted_below = 7})))
      .Add("cut", without_hash(Encode(answer)).substr(0, 60));
  answer.after = {2, 0};
  answer.entries = {{{2, 9}, internal::EntryBody("part")}};
  answer.part_left = 10;
  seeds->Add("part", without_hash(Encode(answer)));
  const internal::Roster roster = {2, {{11, "a:7000"}, {3, ""}}, {5}};
  const internal::Leadership record = {0, 7, 11, {3, 11}, {}, "a:7000", roster};
  const internal::Hello hello = {.replica = 11,
                                 .kafka_addresses = {"a:9092"},
                                 .error = "disk full",
                                 .record = record,
                                 .lags = {{3, 250}}};
  const std::string notes = internal::EncodeNotes({.base = {2, 1}, .erased = 3, .roster = roster});
  const std::string leadership = without_hash(Encode(internal::Leadership{0, 7, 11, {3, 11}}));
  constexpr std::size_t kEmptyRosterBytes = 12;
  seeds->Add("roster", without_hash(Encode(record)))
      .Add("leadership-v1", '\1' + leadership.substr(1, leadership.size() - 1 - kEmptyRosterBytes))
      .Add("hello", without_hash(Encode(hello)))
      .Add("command", without_hash(Encode(internal::OperatorCommand{.name = "a:7000"})))
      .Add("forwarded", without_hash(Encode(internal::ForwardedRequest{1, "h", "ann", "frame"})))
      .Add("result", without_hash(Encode(internal::RequestResult{.bytes = "frame", .leader = "a"})))
      .Add("notes", notes)
      .Add("notes-v1", '\1' + notes.substr(1, 115))
      .Add("erasure",
           internal::EncodeErasureRequest({internal::ErasureRequest::Kind::kRemove, 7, {0, 5}}));
}

// Encodes operations of public_api, by their index in LogSession's list, with their arguments.
std::string Op(std::initializer_list<int> bytes) {
  std::string text;
  for (const int byte : bytes) text += static_cast<char>(byte);
  return text;
}
enum Operation {
  kAppend = 1,
  kAppendAll,
  kWrite,
  kSend,
  kCreateTopic,
  kAlterTopic,
  kDeleteTopic,
  kDeleteRecords,
  kAlterOffsets,
  kDeleteGroup,
  kMaintain,
  kRestart,
  kArmCrash,
  kNewReader,
  kPoll = 16,
  kCommit,
  kCommitSome,
  kSeek,
  kPause,
  kCloseReader,
  kCheckOffsets
};
enum Topics { kA, kB, kC };
enum Config { kProcess = 1, kLz4 = 2, kExpires = 4, kTwoPartitions = 8 };
enum Crash { kKillNow = 0, kPowerCutNow = 1, kKillLater = 0x40, kPowerCutLater = 0x41 };

void AddSessions(SeedMaker* seeds) {
  const std::string disk = Op({kCreateTopic, kA, kTwoPartitions});
  const std::string process = Op({kCreateTopic, kB, kProcess | kLz4});
  const std::string expiring = Op({kCreateTopic, kC, kExpires});
  std::string appends;
  for (int i = 0; i < 6; ++i) appends += Op({kAppend, i, 5 * i});
  const std::string many = Op({kAppendAll, 5, 0, 24, 0, 24, 0, 24, 4, 24, 0, 24});
  const std::string write = Op({kWrite, 0x81, 0, 1, 1, 4});
  const std::string read = Op({kNewReader, 0x1d, kPoll, 0, kCommit, 0});
  const std::string power_cut = Op({kArmCrash, kPowerCutNow, 0});
  const std::string kill = Op({kArmCrash, kKillNow, 0});
  seeds->Of("public_api")
      .Add("nothing", "")
      .Add("append", disk + appends)
      .Add("read", disk + process + appends + read + appends + Op({kPoll, 0, kCheckOffsets, 0, 0}))
      .Add("restart", disk + process + appends + read + Op({kRestart}) + appends + read)
      .Add("power-cut", disk + process + appends + write + read + power_cut + read)
      .Add("kill", disk + process + appends + write + read + kill + appends + write)
      .Add("send", disk + process + Op({kSend, 3, 0, 2, 1, 3, 4, 1}) + power_cut)
      .Add("seek", disk + appends + read + Op({kSeek, 0, 0, 0, kSeek, 0, 0x82, 1, kPoll, 0}) +
                       Op({kSeek, 0, 4, 9, kSeek, 0, 3, 2, kSeek, 0, 5, 0, kPoll, 0}))
      .Add("delete", disk + appends + Op({kDeleteRecords, 0, 1, kDeleteRecords, 0, 200}) + read +
                         Op({kDeleteTopic, kA, kDeleteTopic, kA}))
      .Add("alter", disk + process + appends + read + Op({kAlterTopic, kB, 16}) + appends +
                        Op({kPoll, 0}) + power_cut)
      .Add("expire", expiring + many + many + Op({kMaintain, 3, kMaintain, 3, kMaintain, 3}) + read)
      .Add("groups", disk + appends + Op({kAlterOffsets, 0, 0, 2, kDeleteGroup, 0}) +
                         Op({kAlterOffsets, 0, 0, 90}) + read + Op({kCommitSome, 0, 0, 1}) +
                         Op({kPause, 0, 0, kPoll, 0, kPause, 0, 0, kCloseReader, 0}))
      .Add("crash-later",
           disk + process + Op({kArmCrash, kPowerCutLater, 9}) + write + appends + many + read)
      .Add("crash-thrice", disk + process + appends +
                               Op({kArmCrash, kPowerCutLater | 4, 5, 12, 30}) + many + write);
}

}  // namespace

std::map<std::string, Corpus> Seeds() {
  SeedMaker seeds;
  AddRecords(&seeds);
  AddBatches(&seeds);
  AddFrames(&seeds);
  AddFiles(&seeds);
  AddSegments(&seeds);
  AddJournals(&seeds);
  AddOffsetCommits(&seeds);
  AddHealthReports(&seeds);
  AddShareStates(&seeds);
  AddReplicas(&seeds);
  AddSessions(&seeds);
  return seeds.Take();
}

}  // namespace eventlog::test
