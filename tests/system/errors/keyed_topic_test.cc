// Lookups and changes in a compacted topic that has grown, with failing files.
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "system/errors/failing_files.h"

namespace eventlog::test {
namespace {

struct Prices {
  explicit Prices(OpenMode mode) {
    LogOptions options = {.directory = "/log", .background_thread = false, .file_system = &files};
    log = *Log::Open(options);
    topic = *log.CreateTopic("t", {.compression_type = CompressionType::kNone,
                                   .segment_bytes = 64 << 10,
                                   .batch_bytes = 1024,
                                   .cleanup_policy = CleanupPolicy::kCompact});
    for (int i = 0; i < 12; ++i) {
      if (i == 8) REQUIRE(log.AlterTopic("t", {.partitions = 2}, {.force = true}).ok());
      REQUIRE(topic
                  .Append({.key = std::to_string(i % 4),
                           .value = value,
                           .timestamp = absl::FromUnixSeconds(i + 1)})
                  .ok());
    }
    key = "0";
    while (topic.Latest(key)->partition == 0) ++key[0];
    version = topic.Latest(key)->offset;
    REQUIRE(log.Close().ok());
    options.open_mode = mode;
    log = *Log::Open(options);
    topic = *log.OpenTopic("t");
  }

  Number History() const {
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(topic.History(key, 0, &records));
    return std::ssize(records);
  }
  Number Find(const OffsetSpec& spec) const {
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, topic.ListOffsets(spec));
    return offsets[0].offset;
  }
  // Resumes at a position that was stored with its leader epoch.
  Number Resume() {
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, topic.ListOffsets(OffsetSpec::At(1)));
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log.NewConsumer({.assignment = {{"t", 0}}}));
    EVENTLOG_RETURN_IF_ERROR(consumer.Seek({{"t", 0, 5, offsets[0].leader_epoch}}));
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    return records[0].offset();
  }
  std::string State() const {
    std::string state = std::to_string(topic.partitions());
    for (const char* each : {"0", "1", "2", "3"})
      state += " " + std::to_string(topic.Latest(each)->offset);
    return state;
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  Topic topic;
  const std::string value = std::string(20'000, 'v');
  std::string key;  // has records in both partitions
  int64_t version = 0;
};

#define PRICES_CALL(...)                                               \
  NamedCall<Prices> {                                                  \
    #__VA_ARGS__, [](Prices& prices) -> Number { return __VA_ARGS__; } \
  }

TEST_CASE("a lookup in a topic returns an I/O error or the correct result", "[errors]") {
  const OpenMode mode = GENERATE(OpenMode::kExisting, OpenMode::kReadOnly);
  for (const auto& call :
       {PRICES_CALL(FieldOf(prices.topic.Latest(prices.key), &Record::offset)),
        PRICES_CALL(prices.History()), PRICES_CALL(prices.Resume()),
        PRICES_CALL(prices.Find(OffsetSpec::ForTimestamp(absl::FromUnixSeconds(5))))}) {
    FailEachFileCall(call, mode);
  }
}

TEST_CASE("a change of a keyed topic can be retried after an I/O error", "[errors]") {
  for (const auto& call :
       {PRICES_CALL(
            Done(prices.topic
                     .Append({.key = prices.key, .value = "v", .expected_version = prices.version})
                     .status())),
        PRICES_CALL(Done(prices.topic.Compact())),
        PRICES_CALL(Done(prices.log.AlterTopic(
            "t", {.partitions = 3, .durability = Durability::kProcess}, {.force = true})))}) {
    FailEachFileCall(call, OpenMode::kExisting);
  }
}

}  // namespace
}  // namespace eventlog::test
