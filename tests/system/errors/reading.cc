// Errors of reads at invalid positions, and of reads of corrupt data.
#include <sys/resource.h>

#include <cstring>
#include <filesystem>

#include "support/catch.h"
#include "support/log_files.h"
#include "support/worlds.h"
#include "system/errors/observed_errors.h"
#include "xxhash.h"

namespace eventlog::test {
namespace {

// Creates "t" with ten records, of which the first five are deleted, and the empty topic "u".
Topic MakeTopics(Log* log) {
  const Topic topic = *log->OpenTopic("t");
  REQUIRE(log->OpenTopic("u").ok());
  for (int i = 0; i < 10; ++i) REQUIRE(topic.Append({.value = "v"}).ok());
  REQUIRE(topic.DeleteRecords(0, 5).ok());
  return topic;
}

void ExpectOfSeeks(ObservedErrors* errors, Log* log, const Topic& topic) {
  auto consumer = log->NewConsumer({.topics = {"t"}});
  const ErrorReason below = ErrorReason::kBelowLogStart;
  const ErrorReason beyond = ErrorReason::kBeyondHighWatermark;
  const auto at = OffsetSpec::At;
  errors->Expect("Consumer::Seek", below, consumer->Seek(at(4)));
  errors->Expect("Consumer::Seek", beyond, consumer->Seek({"t", 0}, at(11)));
  errors->Expect("Consumer::ListOffsets", below, consumer->ListOffsets(at(4)).status());
  errors->Expect("Consumer::ListOffsets", beyond, consumer->ListOffsets(at(11)).status());
  errors->Expect("Topic::ListOffsets", below, topic.ListOffsets(at(4)).status());
  errors->Expect("Topic::ListOffsets", beyond, topic.ListOffsets(at(11)).status());
  errors->Expect("Topic::DeleteRecords", beyond, topic.DeleteRecords(0, 11));
  errors->Expect("Topic::DeleteRecords", below, topic.DeleteRecords(0, -1));
  errors->Expect("Log::NewConsumer", below,
                 log->NewConsumer({.topics = {"t"}, .from = at(4)}).status());
  errors->Expect("Log::NewConsumer", beyond,
                 log->NewConsumer({.topics = {"t"}, .from = at(11)}).status());
  const std::vector<TopicPartitionOffset> cut = {{"t", 0, 7, 0}};
  errors->Expect("Consumer::Seek", ErrorReason::kLogTruncated, consumer->Seek(cut));

  const std::vector<TopicPartition> other = {{"t", 1}};
  const ErrorReason unknown = ErrorReason::kUnknownPartition;
  errors->Expect("Consumer::Seek", unknown, consumer->Seek({"t", 1}, OffsetSpec::Earliest()));
  errors->Expect("Consumer::Position", unknown, consumer->Position({"t", 1}).status());
  errors->Expect("Consumer::Pause", unknown, consumer->Pause(other));
  errors->Expect("Consumer::Resume", unknown, consumer->Resume(other));
}

void ExpectOfAssignments(ObservedErrors* errors, Log* log) {
  auto subscribed = log->NewConsumer({.topics = {"t"}});
  errors->Expect("Consumer::Assign", absl::StatusCode::kFailedPrecondition,
                 subscribed->Assign({{"t", 0}}));
  auto free = log->NewConsumer({});
  errors->Expect("Consumer::Assign", ErrorReason::kUnknownTopic, free->Assign({{"none", 0}}));
  errors->Expect("Consumer::Assign", ErrorReason::kUnknownPartition, free->Assign({{"t", 1}}));
  errors->Expect("Consumer::Assign", ErrorReason::kInvalidOption,
                 free->Assign({{"t", 0}, {"t", 0}}));
  auto from_below = log->NewConsumer({.from = OffsetSpec::At(4)});
  errors->Expect("Consumer::Assign", ErrorReason::kBelowLogStart, from_below->Assign({{"t", 0}}));
  auto until_beyond = log->NewConsumer({.until = OffsetSpec::At(11)});
  errors->Expect("Consumer::Assign", ErrorReason::kBeyondHighWatermark,
                 until_beyond->Assign({{"t", 0}}));
}

// Returns a consumer with AutoOffsetReset::kNone whose group has committed `offset` in "t".
Consumer ConsumerAt(Log* log, const std::string& group, int64_t offset, int32_t leader_epoch) {
  const std::vector<TopicPartitionOffset> offsets = {{"t", 0, offset, leader_epoch}};
  REQUIRE(log->AlterOffsets(group, offsets).ok());
  return *log->NewConsumer(
      {.group = group, .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kNone});
}

void ExpectOfPositions(ObservedErrors* errors, Log* log) {
  struct Case {
    int64_t offset;
    int32_t leader_epoch;
    ErrorReason reason;
  };
  const Case cases[] = {{2, -1, ErrorReason::kBelowLogStart},
                        {7, 0, ErrorReason::kLogTruncated},
                        {20, -1, ErrorReason::kLogTruncated}};
  ConsumerRecords records;
  for (const Case& one : cases) {
    Consumer consumer = ConsumerAt(log, std::to_string(one.offset), one.offset, one.leader_epoch);
    errors->Expect("Consumer::Poll", one.reason, consumer.Poll(absl::ZeroDuration(), &records));
    errors->Expect("Consumer::Position", one.reason, consumer.Position({"t", 0}).status());
    errors->Expect("Consumer::Lag", one.reason, consumer.Lag().status());
  }
}

void ExpectOfPolls(ObservedErrors* errors, Log* log) {
  ConsumerRecords records;
  auto consumer = log->NewConsumer({.topics = {"u"}});
  consumer->Wakeup();
  errors->Expect("Consumer::Poll", ErrorReason::kWokenUp,
                 consumer->Poll(absl::InfiniteDuration(), &records));
  REQUIRE(log->DeleteTopic("u").ok());
  errors->Expect("Consumer::Poll", ErrorReason::kUnknownTopic,
                 consumer->Poll(absl::ZeroDuration(), &records));
}

void ExpectWithoutDescriptors(ObservedErrors* errors, Log* log) {
  auto consumer = log->NewConsumer({.topics = {"t"}});
  auto queue = log->NewShareConsumer({.group = "workers", .topics = {"t"}});
  rlimit before;
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit none = {0, before.rlim_max};
  REQUIRE(setrlimit(RLIMIT_NOFILE, &none) == 0);
  const absl::Status refused = consumer->ReadyFd().status();
  const absl::Status queue_refused = queue->ReadyFd().status();
  REQUIRE(setrlimit(RLIMIT_NOFILE, &before) == 0);
  errors->Expect("Consumer::ReadyFd", absl::StatusCode::kResourceExhausted, refused);
  errors->Expect("ShareConsumer::ReadyFd", absl::StatusCode::kResourceExhausted, queue_refused);
}

// --- corruption

std::string SegmentOf(const std::string& directory) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.path().extension() == ".log") return entry.path();
  }
  return {};
}

// Creates a closed log with a sealed batch in "t", applies `damage`, and returns the result of
// Open.
template <typename Damage>
absl::StatusOr<Log> OpenDamaged(const Place& place, LogOptions options, Damage damage) {
  {
    Log log = OpenLog(options);
    const Topic topic = *log.OpenTopic("t");
    for (const int seconds : {1, 3}) {  // one batch
      REQUIRE(topic.Append({.value = "v", .timestamp = absl::FromUnixSeconds(seconds)}).ok());
    }
    REQUIRE(log.Close().ok());
  }
  damage(place.directory());
  return Log::Open(std::move(options));
}

void FlipLastByte(const std::string& path) {
  std::string bytes = ReadFileText(path);
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  WriteFileText(path, bytes);
}

// Rewrites the catalog with version 99 and a valid checksum.
void WriteNewerCatalog(const std::string& directory) {
  std::string bytes = ReadFileText(directory + "/catalog");
  uint16_t header_bytes = 0;
  std::memcpy(&header_bytes, &bytes[6], sizeof header_bytes);
  bytes[4] = 99;
  const uint64_t hash = XXH3_64bits_withSeed(bytes.data(), header_bytes - 8u, 0);
  std::memcpy(&bytes[header_bytes - 8u], &hash, sizeof hash);
  WriteFileText(directory + "/catalog", bytes);
}

void ExpectAtOpen(ObservedErrors* errors) {
  const auto expect = [errors](ErrorReason reason, auto damage) {
    Place place(World::kDirectory);
    errors->Expect("Log::Open", reason, OpenDamaged(place, place.options(), damage).status());
  };
  expect(ErrorReason::kCorruptData,
         [](const std::string& directory) { FlipLastByte(directory + "/catalog"); });
  expect(ErrorReason::kNewerFormat, WriteNewerCatalog);
  expect(ErrorReason::kDurableDataMissing,
         [](const std::string& directory) { std::filesystem::remove(SegmentOf(directory)); });
}

void ExpectOfReaders(ObservedErrors* errors) {
  Place place(World::kDirectory);
  auto log = OpenDamaged(place, place.options(),
                         [](const std::string& directory) { FlipLastByte(SegmentOf(directory)); });
  INFO(log.status());
  REQUIRE(log.ok());
  const OffsetSpec in_time = OffsetSpec::ForTimestamp(absl::FromUnixSeconds(2));
  auto consumer = log->NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  const ErrorReason corrupt = ErrorReason::kCorruptData;
  errors->Expect("Consumer::Poll", corrupt, consumer->Poll(absl::ZeroDuration(), &records));
  auto queue = log->NewShareConsumer({.group = "workers", .topics = {"t"}});
  errors->Expect("ShareConsumer::Poll", corrupt, queue->Poll(absl::ZeroDuration(), &records));
  errors->Expect("Consumer::Seek", corrupt, consumer->Seek(in_time));
  errors->Expect("Consumer::ListOffsets", corrupt, consumer->ListOffsets(in_time).status());
  errors->Expect("Topic::ListOffsets", corrupt, log->OpenTopic("t")->ListOffsets(in_time).status());
  errors->Expect("Log::NewConsumer", corrupt,
                 log->NewConsumer({.topics = {"t"}, .from = in_time}).status());
  auto unassigned = log->NewConsumer({.from = in_time});
  errors->Expect("Consumer::Assign", corrupt, unassigned->Assign({{"t", 0}}));
  // Validating the committed leader epoch reads the preceding records.
  const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 1, 0}};
  REQUIRE(log->AlterOffsets("g", offsets).ok());
  auto member = log->NewConsumer({.group = "g", .topics = {"t"}});
  errors->Expect("Consumer::Position", corrupt, member->Position({"t", 0}).status());
  errors->Expect("Consumer::Lag", corrupt, member->Lag().status());
  // Key lookups and conditional appends read the corrupt records too.
  REQUIRE(log->AlterTopic("t", {.key_index = true}).ok());
  const Topic topic = *log->OpenTopic("t");
  const ProducerRecord record = {.key = "k", .value = "v", .expected_version = kNoValue};
  errors->Expect("Topic::Latest", corrupt, topic.Latest("k").status());
  errors->Expect("Topic::History", corrupt, topic.History("k", 0, &records));
  errors->Expect("Topic::Append", corrupt, topic.Append(record).status());
  errors->Expect("Topic::AppendAll", corrupt, topic.AppendAll({&record, 1}));
  errors->Expect("Log::Write", corrupt, log->Write(WriteBatch().Append(topic, record)));
  REQUIRE(log->AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  errors->Expect("Topic::Compact", corrupt, topic.Compact());
}

}  // namespace

void ExpectOfOffsets(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    const Topic topic = MakeTopics(&log);
    ExpectOfSeeks(errors, &log, topic);
    ExpectOfAssignments(errors, &log);
    ExpectOfPositions(errors, &log);
    ExpectOfPolls(errors, &log);
    ExpectWithoutDescriptors(errors, &log);
  }
}

void ExpectOfCorruption(ObservedErrors* errors) {
  ExpectAtOpen(errors);
  ExpectOfReaders(errors);
}

}  // namespace eventlog::test
