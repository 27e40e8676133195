// Checks docs/format.md and the layout diagrams at the top of src/format/*.h, from which
// docs/reference/layouts.md is generated, against the code. Every field is looked up in encoded
// bytes. The expected bytes come from the fixtures, whose fields all have distinct values.
#include <fstream>
#include <iterator>
#include <regex>
#include <sstream>

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/paths.h"

namespace eventlog::inline v1::internal {
namespace {

std::string ReadPage(const std::string& path) {
  std::ifstream file(test::SourcePath(path));
  return {std::istreambuf_iterator<char>(file), {}};
}
const std::string& Doc() {
  static const std::string doc = ReadPage("docs/format.md");
  return doc;
}

std::string Trim(const std::string& text) {
  const std::size_t first = text.find_first_not_of(" \n");
  if (first == std::string::npos) return "";
  return text.substr(first, text.find_last_not_of(" \n") - first + 1);
}

// Returns the first run of consecutive lines after `heading` that begin with `start`.
std::vector<std::string> LinesAfter(const std::string& heading, const std::string& start) {
  const std::size_t at = Doc().find("\n" + heading + "\n");
  REQUIRE(at != std::string::npos);
  std::istringstream text(Doc().substr(at + heading.size() + 2));
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);) {
    if (line.compare(0, start.size(), start) == 0) {
      lines.push_back(line);
    } else if (!lines.empty()) {
      break;
    }
  }
  return lines;
}

using Row = std::vector<std::string>;  // cells

// The rows of the first table after `heading` whose first column is named `first_column`.
std::vector<Row> Table(const std::string& heading, const std::string& first_column) {
  const std::size_t at = Doc().find("\n" + heading + "\n");
  REQUIRE(at != std::string::npos);
  std::istringstream text(Doc().substr(Doc().find("\n| " + first_column + " |", at) + 1));
  std::vector<Row> rows;
  for (std::string line; std::getline(text, line) && !line.empty() && line[0] == '|';) {
    Row row;
    std::istringstream cells(line.substr(1));
    for (std::string cell; std::getline(cells, cell, '|');) row.push_back(Trim(cell));
    rows.push_back(row);
  }
  REQUIRE(rows.size() > 2);
  rows.erase(rows.begin(), rows.begin() + 2);  // header row and separator
  return rows;
}

// A line of a layout diagram: "     24  i32  partition  of the topic".
struct DiagramField {
  std::size_t offset;
  std::size_t size;
  std::string name;
  std::string meaning;
};

// Returns diagram `number` (from 1) of a header file. Each diagram begins with offset 0.
std::vector<DiagramField> Diagram(const std::string& header, int number) {
  static const std::regex line_pattern(R"(// +(\d+)  ([iu]\d+|uuid) +(\w+) *(.*))");
  std::ifstream file(test::SourcePath("src/format/" + header));
  std::vector<DiagramField> fields;
  for (std::string line; std::getline(file, line) && line.starts_with("//");) {
    std::smatch match;
    if (!std::regex_match(line, match, line_pattern)) continue;
    const std::size_t offset = std::stoul(match[1]);
    if (offset == 0) --number;
    if (number != 0) continue;
    const std::size_t size = match[2] == "uuid" ? 16 : std::stoul(match.str(2).substr(1)) / 8;
    fields.push_back({offset, size, match[3], match[4]});
  }
  return fields;
}

struct Field {
  std::string name;
  std::string bytes;
};

// Checks that the diagram lists exactly these fields, each at its position in `encoded`.
void CheckDiagram(const std::string& header, int number, std::string_view encoded,
                  const std::vector<Field>& fields) {
  INFO(header << ", diagram " << number);
  const std::vector<DiagramField> drawn = Diagram(header, number);
  REQUIRE(drawn.size() == fields.size());
  std::size_t next = 0;
  for (std::size_t i = 0; i < drawn.size(); ++i) {
    INFO(drawn[i].offset << " " << drawn[i].name);
    CHECK(drawn[i].name == fields[i].name);
    CHECK(drawn[i].offset == next);
    CHECK(drawn[i].size == fields[i].bytes.size());
    CHECK((encoded.substr(drawn[i].offset, drawn[i].size) == fields[i].bytes));
    next = drawn[i].offset + drawn[i].size;
  }
  CHECK(next == encoded.size());
}

// Like CheckDiagram, for the first diagram, which shows a header. Checks the preamble and the
// checksum itself; `fields` are the fields between them.
void CheckHeaderDiagram(const std::string& header, std::string_view encoded,
                        const HeaderFormat& format, uint64_t seed, std::vector<Field> fields) {
  INFO(header);
  const std::vector<DiagramField> drawn = Diagram(header, 1);
  REQUIRE(drawn.size() > 3);
  const std::string magic = Le(format.magic);
  CHECK(drawn[0].meaning.find('"' + magic + '"') != std::string::npos);
  CHECK(drawn[1].meaning == std::to_string(format.version));
  CHECK(drawn[2].meaning == std::to_string(format.header_bytes));

  const std::string_view bytes = encoded.substr(0, format.header_bytes);
  const Field preamble[] = {
      {"magic", magic}, {"version", Le(format.version)}, {"header_bytes", Le(format.header_bytes)}};
  fields.insert(fields.begin(), std::begin(preamble), std::end(preamble));
  fields.push_back({"header_hash", Le(Hash64(bytes.substr(0, bytes.size() - 8), seed))});
  CheckDiagram(header, 1, bytes, fields);
}

// Seeds, computed as documented and independently of the code under test.
uint64_t PartitionSeed() {
  return Hash64(std::string(FixtureIdentity().topic.view()) + Le(FixtureIdentity().partition));
}
uint64_t GroupSeed() { return JournalSeed(FixtureLogId(), kFixtureGeneration); }

// Returns a whole batch whose header fields all have distinct values.
std::string DistinctiveBatch(BatchHeader* header) {
  *header = FixtureLz4BatchHeader();
  header->delete_horizon_ms = 1'800'000'000'000;
  header->attributes = 0x0018;
  header->kafka_crc = 0xabcdef01;
  header->last_offset_delta = 77;
  return SealedBytes(header, FixtureLz4Records(), CompressionType::kLz4, PartitionSeed());
}

TEST_CASE("the table of formats in docs/format.md matches the code", "[format]") {
  struct Expected {
    HeaderFormat format;
    std::string seed;
  };
  const Expected expected[] = {{kSegmentFormat, "0"},
                               {kRecordBatchFormat, "partition"},
                               {kOffsetIndexFormat, "partition"},
                               {kTimeIndexFormat, "partition"},
                               {kKeyIndexFormat, "partition"},
                               {kKeySummaryFormat, "partition"},
                               {kJournalGroupFormat, "journal"},
                               {kJournalListFormat, "0"},
                               {kArenaChunkFormat, "journal"},
                               {kCheckpointFormat, "0"},
                               {kCatalogFormat, "0"}};
  const std::vector<Row> rows = Table("## Headers", "format");
  REQUIRE(rows.size() == std::size(expected));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    INFO(rows[i][0]);
    const HeaderFormat& format = expected[i].format;
    CHECK(rows[i] == Row{format.name, Le(format.magic), std::to_string(format.version),
                         std::to_string(format.header_bytes), expected[i].seed});
  }
}

TEST_CASE("the documented format limits match the code", "[format]") {
  const std::string pages = Doc() + ReadPage("docs/reference/layouts.md");
  const auto says = [&](const std::string& text) { return pages.find(text) != std::string::npos; };
  CHECK(says("at most " + std::to_string(kMaxHeaderBytes)));
  CHECK(says("A batch is at most " + std::to_string(kMaxBatchBytes >> 20) + " MiB"));
  CHECK(says("is at most " + std::to_string(kMaxGroupBytes >> 20) + " MiB"));
  CHECK(says("at most 2^63 - 2^31 - 1"));
  CHECK(kMaxOffset == INT64_MAX - (int64_t{1} << 31));
}

TEST_CASE("the segment header matches its documented layout", "[format]") {
  const SegmentHeader header = FixtureSegmentHeader();
  CheckHeaderDiagram("segment_header.h", EncodeSegmentHeader(header), kSegmentFormat, 0,
                     {{"topic_uuid", std::string(header.identity.topic.view())},
                      {"partition", Le(header.identity.partition)},
                      {"reserved", Le(0u)},
                      {"base_offset", Le(header.base_offset)},
                      {"created_ms", Le(header.created_ms)}});
}

TEST_CASE("the batch header matches its documented layout", "[format]") {
  BatchHeader header;
  const std::string batch = DistinctiveBatch(&header);
  CheckHeaderDiagram("record_batch.h", batch, kRecordBatchFormat, PartitionSeed(),
                     {{"base_offset", Le(header.base_offset)},
                      {"base_timestamp_ms", Le(header.base_timestamp_ms)},
                      {"max_timestamp_ms", Le(header.max_timestamp_ms)},
                      {"delete_horizon_ms", Le(header.delete_horizon_ms)},
                      {"producer_id", Le(header.writer.producer_id)},
                      {"base_sequence", Le(header.base_sequence)},
                      {"producer_epoch", Le(header.writer.producer_epoch)},
                      {"attributes", Le(uint16_t{0x001b})},
                      {"leader_epoch", Le(header.leader_epoch)},
                      {"record_count", Le(header.record_count)},
                      {"last_offset_delta", Le(header.last_offset_delta)},
                      {"body_bytes", Le(static_cast<uint32_t>(batch.size() - kBatchHeaderBytes))},
                      {"uncompressed_bytes", Le(static_cast<uint32_t>(FixtureLz4Records().size()))},
                      {"kafka_crc", Le(header.kafka_crc)},
                      {"body_hash", Le(Hash64(batch.substr(kBatchHeaderBytes), PartitionSeed()))}});
}

TEST_CASE("the index files match their documented layout", "[format]") {
  for (const HeaderFormat& format : {kOffsetIndexFormat, kTimeIndexFormat}) {
    const bool by_time = format.magic == kTimeIndexFormat.magic;
    const IndexFile index = by_time ? FixtureTimeIndex() : FixtureOffsetIndex();
    const std::string bytes = EncodeIndexFile(index, format, PartitionSeed());
    const std::string body = bytes.substr(kIndexHeaderBytes);
    CheckHeaderDiagram("index_file.h", bytes, format, PartitionSeed(),
                       {{"base_offset", Le(index.base_offset)},
                        {"segment_bytes", Le(index.segment_bytes)},
                        {"entry_count", Le(static_cast<uint32_t>(index.entries.size()))},
                        {"leader_epoch", Le(index.leader_epoch)},
                        {"body_hash", Le(Hash64(body, PartitionSeed()))}});
    REQUIRE(body.size() == index.entries.size() * kIndexEntryBytes);
    CheckDiagram("index_file.h", 2,
                 std::string_view(body).substr(kIndexEntryBytes, kIndexEntryBytes),
                 {{"key", Le(index.entries[1].key)}, {"value", Le(index.entries[1].value)}});
  }
}

TEST_CASE("the key summary matches its documented layout", "[format]") {
  const std::string bytes = FixtureKeySummary(PartitionSeed());
  const std::string table = Le(uint64_t{11}) + Le(uint64_t{22});
  const uint64_t table_hash = Hash64(table, PartitionSeed());
  CheckHeaderDiagram("key_summary_file.h", bytes, kKeySummaryFormat, PartitionSeed(),
                     {{"segment_count", Le(uint32_t{2})},
                      {"home_pages", Le(uint32_t{2})},
                      {"page_count", Le(uint64_t{8})},
                      {"table_hash", Le(table_hash)},
                      {"record_pages", Le(uint64_t{4})}});
  CHECK((bytes.substr(4608) == table));
  CHECK((bytes.substr(1024, 504) == std::string(464, '\xff') + std::string(40, '\0')));
  CHECK((bytes.substr(1536, 8) == Le(uint64_t{1} << 63)));
  CHECK((bytes.substr(1536 + 59 * 8, 2) == Le(uint16_t{0x1100})));  // 0, 0, 1 and 1 records
  const SummaryRecord record = FixtureSummaryRecords(LoadLe<uint64_t>(bytes.data() + 1552))[0];
  const KeyEntry entry = {.offset_delta = record.offset_delta, .place = record.place};
  CHECK((bytes.substr(2048, 28) == BytesOf(absl::MakeConstSpan(&entry, 1)).substr(12)));
  CHECK((bytes.substr(4600, 8) == Le(Hash64(bytes.substr(4096, 504), table_hash + 7))));
  const uint64_t mixed = (LoadLe<uint64_t>(bytes.data() + 1544) >> 16) * 0x9E3779B97F4A7C15;
  for (int shift = 0; shift < 64; shift += 16) {
    const uint64_t bit = (mixed >> shift & 0xFFFF) * 4032 >> 16;
    CHECK((bytes[512 + bit / 8] >> (bit % 8) & 1) == 1);
  }
}

TEST_CASE("the key index matches its documented layout", "[format]") {
  const KeyIndexHeader header = FixtureKeyIndexHeader();
  const std::vector<KeyEntry> entries = FixtureKeyEntries();
  const std::string bytes = EncodeKeyIndex(header, entries, PartitionSeed());
  const std::string body = bytes.substr(kKeyIndexHeaderBytes);
  const std::size_t directory_at = entries.size() * 40;
  const std::string directory = body.substr(directory_at, 9 * 16);
  const std::string filter = body.substr(directory_at + directory.size());
  CHECK(filter.size() == 8 * 64);
  CheckHeaderDiagram("key_index_file.h", bytes, kKeyIndexFormat, PartitionSeed(),
                     {{"base_offset", Le(header.base_offset)},
                      {"segment_bytes", Le(header.segment_bytes)},
                      {"mark_position", Le(header.mark_position)},
                      {"mark", Le(header.mark)},
                      {"delete_horizon_ms", Le(header.delete_horizon_ms)},
                      {"entry_count", Le(uint32_t{520})},
                      {"filter_blocks", Le(uint32_t{8})},
                      {"directory_hash", Le(Hash64(directory, PartitionSeed()))},
                      {"filter_hash", Le(Hash64(filter, PartitionSeed()))}});
  CheckDiagram("key_index_file.h", 2, std::string_view(body).substr(40, 40),
               {{"hash", Le(entries[1].hash)},
                {"check", Le(entries[1].check)},
                {"offset_delta", Le(entries[1].offset_delta)},
                {"position", Le(entries[1].place.position)},
                {"bytes", Le(entries[1].place.bytes)},
                {"base_timestamp_ms", Le(entries[1].place.base_timestamp_ms)},
                {"leader_epoch", Le(entries[1].place.leader_epoch)},
                {"record_hash", Le(entries[1].place.record_hash)}});
  CheckDiagram("key_index_file.h", 3, std::string_view(directory).substr(16, 16),
               {{"first_hash", Le(entries[64].hash)},
                {"page_hash", Le(Hash64(body.substr(2560, 2560), PartitionSeed()))}});
  for (const KeyEntry& entry : entries) {  // as the header describes the filter
    const uint64_t block = ((entry.hash >> 32) * 8) >> 32;
    const uint64_t bits = uint64_t{entry.check} << 32 | static_cast<uint32_t>(entry.hash);
    for (uint64_t word = 0; word < 8; ++word) {
      const auto bit = static_cast<int>(bits >> (6 * word) & 63);
      const auto value = LoadLe<uint64_t>(filter.data() + block * 64 + word * 8);
      REQUIRE((value >> bit & 1) == 1);
    }
  }
}

TEST_CASE("the slot of an arena chunk matches its documented layout", "[format]") {
  const ArenaChunkHeader chunk = FixtureArenaChunk();
  const std::string slot = FixtureArenaSlot(chunk);
  CheckHeaderDiagram("arena_chunk.h", slot, kArenaChunkFormat, GroupSeed(),
                     {{"generation", Le(chunk.generation)},
                      {"topic_id", Le(chunk.topic_id)},
                      {"partition", Le(chunk.partition)},
                      {"base_offset", Le(chunk.base_offset)},
                      {"base_timestamp_ms", Le(chunk.base_timestamp_ms)},
                      {"leader_epoch", Le(chunk.leader_epoch)},
                      {"chunk_bytes", Le(chunk.chunk_bytes)}});
  CHECK(kArenaFileBytes == 1'052'672);
  const std::string first = FixtureFirstRecord();
  const std::string second = FixtureRecords().substr(first.size());
  const uint64_t chain = Hash64(second, Hash64(first, LoadLe<uint64_t>(slot.data() + 48)));
  CHECK(slot.substr(56) == Le(chain << 24 | FixtureRecords().size()));
}

TEST_CASE("the journal group matches its documented layout", "[format]") {
  const std::string group = FixtureGroup();
  const std::string body = group.substr(kGroupHeaderBytes);
  CheckHeaderDiagram("journal_group.h", group, kJournalGroupFormat, GroupSeed(),
                     {{"generation", Le(kFixtureGeneration)},
                      {"sequence", Le(uint64_t{345})},
                      {"synced_upto", Le(uint64_t{343})},
                      {"body_bytes", Le(static_cast<uint32_t>(body.size()))},
                      {"frame_count", Le(2u)},
                      {"body_hash", Le(Hash64(body, GroupSeed()))}});

  const std::string records = FixtureRecords();
  const JournalFrame frame = FixtureFrames(records)[1];
  const std::size_t at = kFrameHeaderBytes + records.size();  // after the first frame
  CheckDiagram("journal_group.h", 2, std::string_view(body).substr(at, kFrameHeaderBytes),
               {{"topic_id", Le(frame.topic_id)},
                {"partition", Le(frame.partition)},
                {"batch_base_offset", Le(frame.batch_base_offset)},
                {"base_timestamp_ms", Le(frame.base_timestamp_ms)},
                {"first_offset", Le(frame.first_offset)},
                {"producer_id", Le(frame.writer.producer_id)},
                {"record_count", Le(frame.record_count)},
                {"base_sequence", Le(frame.base_sequence)},
                {"leader_epoch", Le(frame.leader_epoch)},
                {"producer_epoch", Le(frame.writer.producer_epoch)},
                {"attributes", Le(frame.attributes)},
                {"records_bytes", Le(static_cast<uint32_t>(frame.records.size()))},
                {"reserved", Le(0u)}});
  CHECK(body.substr(at + kFrameHeaderBytes) == frame.records);
}

TEST_CASE("the journal list matches its documented layout", "[format]") {
  const JournalList list = FixtureJournalList();
  const std::string bytes = EncodeJournalList(list);
  const std::string body = bytes.substr(kJournalListHeaderBytes);
  CheckHeaderDiagram("journal_list.h", bytes, kJournalListFormat, 0,
                     {{"log_uuid", std::string(list.log_id.view())},
                      {"file_count", Le(2u)},
                      {"reserved", Le(0u)},
                      {"body_hash", Le(Hash64(body))}});
  CheckDiagram("journal_list.h", 2, std::string_view(body).substr(kJournalListEntryBytes),
               {{"number", Le(list.files[1].number)}, {"bytes", Le(list.files[1].bytes)}});
}

TEST_CASE("the checkpoint matches its documented layout", "[format]") {
  const Checkpoint checkpoint = FixtureCheckpoint7();
  const std::string bytes = EncodeCheckpoint(checkpoint);
  const std::string body = bytes.substr(kCheckpointHeaderBytes);
  CheckHeaderDiagram("checkpoint.h", bytes, kCheckpointFormat, 0,
                     {{"log_uuid", std::string(checkpoint.log_id.view())},
                      {"generation", Le(checkpoint.generation)},
                      {"sequence", Le(checkpoint.sequence)},
                      {"journal_file", Le(checkpoint.journal_file)},
                      {"journal_position", Le(checkpoint.journal_position)},
                      {"synced_upto", Le(checkpoint.synced_upto)},
                      {"leader_epoch", Le(checkpoint.leader_epoch)},
                      {"partition_count", Le(2u)},
                      {"offsets_upto", Le(checkpoint.offsets_upto)},
                      {"offset_count", Le(uint64_t{4})},
                      {"wall_ms", Le(checkpoint.made.wall_ms)},
                      {"log_ms", Le(checkpoint.made.log_ms)},
                      {"body_hash", Le(Hash64(body))}});
  const PartitionCheckpoint& entry = checkpoint.partitions[1];
  REQUIRE(body.size() > 2 * kCheckpointEntryBytes);
  CheckDiagram("checkpoint.h", 2,
               std::string_view(body).substr(kCheckpointEntryBytes, kCheckpointEntryBytes),
               {{"topic_id", Le(entry.topic_id)},
                {"partition", Le(entry.partition)},
                {"log_start_offset", Le(entry.log_start_offset)},
                {"segment_base_offset", Le(entry.segment_base_offset)},
                {"position", Le(entry.position)},
                {"end_offset", Le(entry.end_offset)},
                {"newest_append_ms", Le(entry.newest_append_ms)}});
  std::string offsets;
  for (const CommittedOffset& offset : checkpoint.offsets) {
    const std::string key = EncodeOffsetCommitKey(offset.key);
    const std::string value = EncodeOffsetCommitValue(offset.value);
    offsets += Le(static_cast<uint32_t>(key.size())) + key +
               Le(static_cast<uint32_t>(value.size())) + value + Le(offset.idle_since_ms);
  }
  std::string shares = Le(checkpoint.shares_upto[0]) + Le(checkpoint.shares_upto[1]) +
                       Le(static_cast<uint64_t>(checkpoint.shares.size()));
  for (const ShareSnapshot& share : checkpoint.shares) {
    const std::string key = EncodeShareStateKey(share.key);
    const std::string value = EncodeShareRanges(share.unfinished);
    shares += Le(static_cast<uint32_t>(key.size())) + key +
              Le(static_cast<uint32_t>(value.size())) + value;
  }
  const PartitionCheckpoint& first = checkpoint.partitions[0];
  const std::string state = EncodePartitionTransactions(first.transactions);
  const std::string transactions = Le(1u) + Le(first.topic_id) + Le(first.partition) +
                                   Le(static_cast<uint32_t>(state.size())) + state;
  const ClockGap& gap = checkpoint.clock.gaps[0];
  const std::string clock = Le(checkpoint.clock.boot) + Le(checkpoint.clock.origin_ms) + Le(1u) +
                            Le(gap.end_ms) + Le(gap.length_ms) + Le(gap.end_wall_ms);
  CHECK((body.substr(2 * kCheckpointEntryBytes) == offsets + shares + transactions + clock + '\0'));
}

TEST_CASE("the catalog matches its documented layout", "[format]") {
  const CatalogFile catalog = FixtureCatalog();
  const ChangedCatalog changed;
  const std::string& bytes = changed.bytes;
  const std::string body = bytes.substr(72, changed.begin - 72);
  CheckHeaderDiagram("catalog_file.h", bytes, kCatalogFormat, 0,
                     {{"log_uuid", std::string(catalog.log_id.view())},
                      {"next_topic_id", Le(catalog.next_topic_id)},
                      {"topic_count", Le(2u)},
                      {"body_bytes", Le(static_cast<uint32_t>(body.size()))},
                      {"room_bytes", Le(uint32_t{400})},
                      {"body_hash", Le(Hash64(body))}});
  const auto header_hash = LoadLe<uint64_t>(bytes.data() + 48);
  CheckDiagram("catalog_file.h", 2, std::string_view(bytes).substr(56, 16),
               {{"proven_bytes", Le(changed.room.next)},
                {"proof_hash", Le(Hash64(Le(changed.room.next), header_hash))}});
  const std::string removal = Le(4u) + Le(catalog.topics[0].id);
  const auto last = static_cast<std::size_t>(changed.room.next) - 16;
  const auto hash_before = LoadLe<uint64_t>(bytes.data() + last - 8);
  CHECK((bytes.substr(last, 16) == removal + Le(Hash64(removal, hash_before))));
  CHECK((EncodeCatalog(catalog).substr(56) == body));
  std::string expected;
  for (const CatalogTopic& topic : catalog.topics) {
    expected += Le(topic.id) + std::string(topic.uuid.view()) + Le(topic.partitions) +
                Le(topic.created_ms) + Le(static_cast<uint32_t>(topic.name.size())) + topic.name +
                Le(static_cast<uint32_t>(topic.configs.size()));
    for (const auto& [key, value] : topic.configs) {
      expected += Le(static_cast<uint32_t>(key.size())) + key;
      expected += Le(static_cast<uint32_t>(value.size())) + value;
    }
  }
  CHECK((body == expected));
}

// Lines of the example look like "0000  45 4c 52 42 | magic".
TEST_CASE("the example in docs/format.md matches the encoder's output", "[format]") {
  std::string bytes;
  for (const std::string& line : LinesAfter("### Example", "0")) {
    std::istringstream text(line);
    std::size_t offset = 0;
    text >> std::hex >> offset;
    INFO(line);
    CHECK(offset == bytes.size());
    for (std::string token; text >> token && token != "|";) {
      REQUIRE(token.size() == 2);
      bytes.push_back(static_cast<char>(std::stoi(token, nullptr, 16)));
    }
  }
  CHECK((bytes == FixtureBatch()));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
