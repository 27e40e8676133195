// A log with one topic, whose partition can be read directly from the files.
#pragma once

#include <string>

#include "eventlog/log.h"
#include "inspect/stored_log.h"
#include "support/catch.h"
#include "support/mappable_temp_dir.h"
#include "support/must.h"

namespace eventlog::test {

// A record's value is its offset padded to 1000 bytes, and its timestamp is 10 ms times its offset.
inline std::string ValueOf(int64_t offset) {
  std::string value = std::to_string(offset);
  return value + std::string(1000 - value.size(), ' ');
}

// A log whose topic "t" has `count` records in several segments of several batches.
class StoredFixture {
 public:
  explicit StoredFixture(int64_t count) {
    auto opened = Must(Log::Open({.directory = path_}));
    log_ = std::move(opened);
    auto topic = Must(log_.OpenTopic(
        "t",
        {.durability = Durability::kProcess, .segment_bytes = 64 << 10, .batch_bytes = 4 << 10}));
    topic_ = topic;
    for (int64_t i = 0; i < count; ++i) {
      REQUIRE(topic_.Append({.value = ValueOf(i), .timestamp = absl::FromUnixMillis(10 * i)}).ok());
    }
  }
  const std::string& path() const { return path_; }
  std::string partition_path() const { return path_ + "/segments/1-0"; }
  Log& log() { return log_; }
  const Topic& topic() const { return topic_; }
  void Close() { REQUIRE(log_.Close().ok()); }

  inspect::StoredPartition Open() const {
    const auto stored = Must(inspect::StoredLog::Read(FileSystem::Posix(), path_));
    const auto topic = Must(stored.FindTopic("t"));
    return Must(stored.OpenPartition(*topic, 0));
  }

 private:
  const MappableTempDir directory_;
  const std::string path_ = directory_ / "log";
  Log log_;
  Topic topic_;
};

}  // namespace eventlog::test
