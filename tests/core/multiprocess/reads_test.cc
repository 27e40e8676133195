// Tests that a guest skips the log's files when nothing has changed, and never reads stale data.
#include <malloc.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <string>

#include "core/multiprocess/processes.h"
#include "format/change.h"
#include "format/file_names.h"

namespace eventlog::test {
namespace {

std::string LatestValue(const Topic& topic, const std::string& key) {
  return Must(topic.Latest(key)).value.value_or("none");
}

TEST_CASE("a guest's read opens no file unless the partitions that it reads have changed",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic busy = Must(owner.OpenTopic("busy", {.durability = Durability::kProcess}));
  Must(busy.Append({.value = "first"}));
  Must(Must(owner.OpenTopic("t", {.partitions = 4, .key_index = true}))
           .Append({.key = "k", .value = "v"}));
  const Topic topic = Must(guest.OpenTopic("t"));
  const Topic other = Must(guest.OpenTopic("busy"));
  CHECK(LatestValue(topic, "k") == "v");
  Must(guest.ListTopics());

  const ScopedLimit no_files(RLIMIT_NOFILE, 3);
  Must(guest.ListTopics());
  Must(busy.Append({.value = "second"}));
  CHECK(LatestValue(topic, "k") == "v");
  Must(topic.GetWatermarks(1));
  CHECK(absl::IsResourceExhausted(other.GetWatermarks(0).status()));
}

TEST_CASE("a guest ignores the change table of an owner that has exited", "[shared]") {
  const bool is_killed = GENERATE(false, true);
  const SharedLogDir place;
  std::optional<ChildWithLog> child;
  Log owner;
  if (is_killed) child.emplace(place.options());
  if (!is_killed) owner = place.Open();
  // This guest neither takes over nor finds a new owner, so it keeps the first one's table.
  Log guest = place.Open({}, {.for_others = kLong});
  const Topic topic = Must(guest.OpenTopic("t", {.key_index = true}));
  Must(topic.Append({.key = "k", .value = "old"}));
  CHECK(LatestValue(topic, "k") == "old");
  is_killed ? child->Kill() : Must(owner.Close());

  Log next = OpenLog({.directory = place.directory()});
  Must(Must(next.OpenTopic("t")).Append({.key = "k", .value = "new"}));
  CHECK(LatestValue(topic, "k") == "new");
  Must(next.OpenTopic("u"));
  CHECK(Must(guest.ListTopics()) == Values{"t", "u"});
}

TEST_CASE("readers of an open log report a corrupt journal instead of the records before it",
          "[shared][promise:shared-reads]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(guest.OpenTopic("t", {.key_index = true}));
  for (const char* const value : {"older", "corrupted", "newer"}) {
    Must(topic.Append({.key = "k", .value = value}));
  }
  int corrupted = 0;
  for (const auto& entry :
       std::filesystem::directory_iterator(internal::JournalDirectory(place.directory()))) {
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    std::string bytes(64 << 10, '\0');
    file.read(bytes.data(), std::ssize(bytes));
    const std::size_t at = bytes.find("corrupted");
    if (at == std::string::npos) continue;
    file.clear();
    file.seekp(static_cast<std::streamoff>(at)).put('X');
    ++corrupted;
  }
  REQUIRE(corrupted == 1);
  const absl::StatusOr<Record> latest = topic.Latest("k");
  CheckError(latest.status(), ErrorReason::kCorruptData, "journal");
  const absl::StatusOr<Log> read_only =
      Log::Open({.directory = place.directory(), .open_mode = OpenMode::kReadOnly});
  CheckError(read_only.status(), ErrorReason::kCorruptData, "journal");
}

TEST_CASE("a guest finds a key that was appended before the topic grew from one partition",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(guest.OpenTopic("t"));
  const Topic owners = Must(owner.OpenTopic("t"));
  REQUIRE(PartitionForKey("a", 8) != 0);
  Must(owners.Append({.key = "a", .value = "v"}));
  Must(owner.AlterTopic("t", {.partitions = 8, .key_index = true}));
  CHECK(LatestValue(topic, "a") == "v");
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) && defined(__GLIBC__)
TEST_CASE("a guest keeps no journal records of topics that it has not opened", "[shared]") {
  constexpr int kRecords = 400;
  const std::string value(20'000, 'v');
  const SharedLogDir place;
  ChildWithLog owner(place.options(), [&](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic large, log->OpenTopic("large"));
    EVENTLOG_ASSIGN_OR_RETURN(const Topic small, log->OpenTopic("small"));
    for (int i = 0; i < kRecords; ++i) {
      WriteBatch batch;
      batch.Append(large, {.value = value});
      batch.Append(small, {.value = "v"});
      EVENTLOG_RETURN_IF_ERROR(log->Write(batch));
    }
    return idle();
  });
  owner.Begin();
  Log guest = place.Open();
  const std::size_t before = mallinfo2().uordblks;
  CHECK(ReadTopic(&guest, "small").size() == kRecords);
  CHECK(mallinfo2().uordblks < before + kRecords * value.size() / 4);
  CHECK(ReadTopic(&guest, "large") == Values(kRecords, value));
}
#endif

// Makes random changes in the owner, and compares what a guest reads with what the owner reads.
class RandomChanges {
 public:
  RandomChanges(Log* owner, Log* guest, uint32_t seed)
      : owner_(owner), guest_(guest), random_(seed) {}

  void Change() {
    const std::string name = PickTopic();
    const auto durability = Pick(2) == 0 ? Durability::kProcess : Durability::kDisk;
    const Topic topic = Must(owner_->OpenTopic(name));
    const int32_t partition = Pick(topic.partitions());
    switch (Pick(12)) {
      case 0:
        return Must(owner_->DeleteTopic(name));
      case 1:
        return Must(owner_->AlterTopic(name, {.durability = durability}));
      case 2:
        if (topic.Latest("k").ok()) return;  // it already has the index
        return Must(owner_->AlterTopic(name, {.partitions = 1 + Pick(3), .key_index = true}));
      case 3:
        return Must(
            topic.DeleteRecords(partition, Must(topic.GetWatermarks(partition)).high_watermark));
      default:
        Must(topic.Append({.key = PickKey(), .value = std::to_string(random_())}));
    }
  }

  void Compare() {
    const std::string name = PickTopic();
    INFO(name);
    const Values names = Must(owner_->ListTopics());
    if (Pick(4) == 0) REQUIRE(Must(guest_->ListTopics()) == names);
    if (std::find(names.begin(), names.end(), name) == names.end()) return;
    const Topic expected = Must(owner_->OpenTopic(name));
    Topic& topic = handles_[name];
    if (!topic.GetWatermarks(expected.partitions() - 1).ok()) topic = Must(guest_->OpenTopic(name));
    const std::string key = PickKey();
    const auto version = [&key](const Topic& of) {
      const absl::StatusOr<Record> latest = of.Latest(key);
      return latest.ok() ? std::to_string(latest->offset) : latest.status().ToString();
    };
    REQUIRE(version(topic) == version(expected));
    const int32_t partition = Pick(expected.partitions());
    const Watermarks marks = Must(topic.GetWatermarks(partition));
    REQUIRE(marks.log_start_offset == Must(expected.GetWatermarks(partition)).log_start_offset);
    REQUIRE(marks.high_watermark == Must(expected.GetWatermarks(partition)).high_watermark);
  }

 private:
  int32_t Pick(int32_t count) {
    return static_cast<int32_t>(random_() % static_cast<uint32_t>(count));
  }
  std::string PickTopic() { return "t" + std::to_string(Pick(5)); }
  std::string PickKey() { return "k" + std::to_string(Pick(4)); }

  Log* const owner_;
  Log* const guest_;
  std::mt19937 random_;
  std::map<std::string, Topic> handles_;
};

TEST_CASE("a guest reads the same as the owner after every kind of change", "[shared]") {
  const uint32_t seed = GENERATE(1U, 2U, 3U, 4U);
  INFO("seed " << seed);
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  // Above 32 KiB, changes are appended to the catalog.
  for (int i = 0; seed % 2 == 0 && i < 130; ++i) {
    Must(owner.OpenTopic(std::string(240, 'x') + std::to_string(i)));
  }
  RandomChanges changes(&owner, &guest, seed);
  for (int step = 0; step < 300; ++step) {
    changes.Change();
    changes.Compare();
  }
}

TEST_CASE("a guest does not return records that Compact has removed", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(owner.OpenTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}));
  Values expected;
  for (const char* value : {"a", "b", "c", "d"}) {
    Must(topic.Append({.key = "k", .value = value}));
    expected.emplace_back(value);
    CHECK(ReadTopic(&guest, "t") == expected);
    Must(topic.Compact());
    expected = {value};
    CHECK(ReadTopic(&guest, "t") == expected);
  }
}

TEST_CASE("a guest's consumer that lags does not return records that Compact has removed",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(owner.OpenTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}));
  Must(topic.AppendAll(std::vector<ProducerRecord>(10, {.key = "k", .value = "old"})));
  Must(topic.Append({.key = "k", .value = "new"}));
  Consumer consumer = Must(guest.NewConsumer({.topics = {"t"}, .max_poll_records = 1}));
  ConsumerRecords records;
  Must(consumer.Poll(absl::ZeroDuration(), &records));
  Must(topic.Compact());
  Must(consumer.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"new"});
}

}  // namespace
}  // namespace eventlog::test
