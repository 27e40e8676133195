#include "support/lab/compaction_history.h"

#include <utility>

#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::test {
namespace {

constexpr char kTopic[] = "compacted";
constexpr int kKeys = 40;
constexpr absl::Duration kTombstonesStay = absl::Minutes(5);

TopicOptions CompactedTopic() {
  const int64_t stay_ms = absl::ToInt64Milliseconds(kTombstonesStay);
  return {.segment_bytes = 64 << 10,
          .batch_bytes = 4 << 10,
          .configs = {{"delete.retention.ms", std::to_string(stay_ms)},
                      {"min.cleanable.dirty.ratio", "0.1"}},
          .cleanup_policy = CleanupPolicy::kCompact};
}

}  // namespace

CompactionHistory::CompactionHistory(uint64_t seed)
    : rng_(seed),
      disk_(std::make_unique<SimulatedDisk>()),
      application_(&clock_, seed, [](const Fact&) {}) {}

CompactionHistory::~CompactionHistory() {
  if (left_ == nullptr) CrashNow();  // so that closing the log writes nothing
}

void CompactionHistory::ArmCrash(int calls) {
  calls_left_ = calls;
  left_ = nullptr;
}

void CompactionHistory::CrashNow() {
  const auto survival =
      Below(4) == 0 ? SimulatedDisk::Survival::kNothing : SimulatedDisk::Survival::kSome;
  const bool kill = Below(4) == 0;
  left_ = kill ? disk_->AfterKill() : disk_->AfterPowerLoss(survival, rng_());
  ++(kill ? stats_.kills : stats_.power_losses);
}

std::string CompactionHistory::Run(int crashes, int operations) {
  for (int i = 0; i < crashes; ++i) {
    if (std::string wrong = Recover(); !wrong.empty()) return wrong;
    ArmCrash(Below(8 * operations));
    if (Below(3) == 0) disk_->SetCapacity(disk_->Bytes() + Below(SimulatedDisk::kLittleRoom));
    const absl::Status status = Work(operations);
    if (!wrong_.empty()) return wrong_;
    if (!status.ok() && left_ == nullptr)
      return "unexpected error without a crash: " + status.ToString();
    if (left_ == nullptr) CrashNow();  // between two calls
  }
  return Recover();
}

absl::Status CompactionHistory::Work(int operations) {
  for (int i = 0; i < operations && wrong_.empty() && left_ == nullptr; ++i) {
    absl::Status status = Operate();
    if (ReasonOf(status) == ErrorReason::kDiskFull && left_ == nullptr) {
      ++stats_.disk_full;
      disk_->SetCapacity(SimulatedDisk::kNoCapacity);
      status = application_.log()->RunMaintenance();
    }
    EVENTLOG_RETURN_IF_ERROR(status);
  }
  return absl::OkStatus();
}

absl::Status CompactionHistory::Operate() {
  switch (Below(14)) {
    case 0:
      return application_.Maintain(absl::Seconds(15));  // seals
    case 1:
    case 2:
      return application_.Maintain(absl::Minutes(2));  // checkpoints
    case 3:
      return application_.Maintain(2 * kTombstonesStay);
    case 4:
    case 5:
      return Compact();
    case 6:
    case 7:
      return Read();
    default:
      return Append();
  }
}

// Compaction proceeds in small steps, each of which needs the clock to advance.
absl::Status CompactionHistory::Compact() {
  for (int steps = 1 + Below(12); steps > 0; --steps) {
    EVENTLOG_RETURN_IF_ERROR(application_.Maintain(absl::Milliseconds(100)));
  }
  return absl::OkStatus();
}

absl::Status CompactionHistory::Append() {
  const int count = 1 + Below(40);
  const int value_bytes = Below(1500);
  std::vector<ProducerRecord> records;
  tried_.clear();
  for (int i = 0; i < count; ++i) {
    Written record = {fmt::format("key {}", Below(kKeys)), std::nullopt, clock_.Monotonic()};
    if (Below(6) != 0) {
      record.value = fmt::format("{} ", rng_());
      record.value->resize(record.value->size() + static_cast<std::size_t>(value_bytes), '.');
    }
    tried_.push_back(std::move(record));
  }
  for (const Written& record : tried_) {
    records.push_back({.key = record.key});
    if (record.value.has_value()) records.back().value = *record.value;
  }
  absl::Status appended = topic_.AppendAll(records);
  if (left_ != nullptr) return appended;  // crashed: only recovery reveals the outcome
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, topic_.GetWatermarks(0));
  if (appended.ok() && marks.high_watermark != std::ssize(written_) + count) {
    wrong_ = "an append stored a different number of records than it was given";
  }
  TakeTried(marks.high_watermark);
  return appended;
}

// Moves the attempted records below `end_offset` into the model, and discards the others.
void CompactionHistory::TakeTried(int64_t end_offset) {
  tried_.resize(static_cast<std::size_t>(end_offset) - written_.size());
  written_.insert(written_.end(), tried_.begin(), tried_.end());
  tried_.clear();
}

std::string CompactionHistory::Check(const RecordView& record) {
  const auto offset = static_cast<std::size_t>(record.offset());
  if (offset >= written_.size() + tried_.size()) {
    return fmt::format("offset {} has a record that was never written", offset);
  }
  const Written& expected =
      offset < written_.size() ? written_[offset] : tried_[offset - written_.size()];
  const bool same = record.key() == expected.key &&
                    record.is_tombstone() == !expected.value.has_value() &&
                    record.value() == expected.value.value_or("");
  if (same) return "";
  return fmt::format("offset {} has the wrong record: key {}, expected {}", offset, record.key(),
                     expected.key);
}

// Continues reading, and compares the reader's state with the model once it has caught up.
absl::Status CompactionHistory::Read() {
  ConsumerRecords records;
  for (int polls = 1 + Below(8); polls > 0 && wrong_.empty(); --polls) {
    EVENTLOG_RETURN_IF_ERROR(reader_.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      if (wrong_.empty()) wrong_ = Check(record);
      if (record.is_tombstone()) {
        read_.erase(std::string(record.key()));
      } else {
        read_[std::string(record.key())] = record.value();
      }
    }
    if (!records.caught_up()) continue;
    State expected;
    for (const Written& record : written_) {
      if (record.value.has_value()) {
        expected[record.key] = *record.value;
      } else {
        expected.erase(record.key);
      }
    }
    // A reader that is slower than the tombstone retention may miss a tombstone.
    const bool in_time = clock_.Monotonic() - read_begun_ < kTombstonesStay;
    if (in_time && read_ != expected) wrong_ = "a reader's final state differs from the log";
    read_begun_ = clock_.Monotonic();
    if (in_time) break;
    read_.clear();
    EVENTLOG_RETURN_IF_ERROR(reader_.Seek(OffsetSpec::Earliest()));
  }
  return absl::OkStatus();
}

std::string CompactionHistory::Recover() {
  absl::Status opened;
  for (int again = Below(3) == 0 ? 1 : 0;; --again) {
    reader_ = Consumer();
    topic_ = Topic();
    application_.Abandon();
    if (left_ != nullptr) disk_ = std::move(left_);
    disk_->SetCapacity(SimulatedDisk::kNoCapacity);
    calls_ = std::make_unique<FaultFileSystem>(disk_.get());
    calls_->Intercept([this](const FaultFileSystem::Call&) -> absl::Status {
      if (left_ == nullptr && calls_left_ >= 0 && calls_left_-- == 0) CrashNow();
      if (left_ == nullptr) return absl::OkStatus();
      return absl::UnavailableError("the machine is gone");
    });
    ArmCrash(again > 0 ? Below(100) : -1);
    opened = application_.Open(application_.Options(calls_.get()));
    if (left_ == nullptr) break;
    ++stats_.nested;
  }
  ArmCrash(-1);
  if (!opened.ok()) return "recovery failed: " + opened.ToString();
  auto topic = application_.log()->OpenTopic(kTopic, CompactedTopic());
  if (!topic.ok()) return topic.status().ToString();
  topic_ = *std::move(topic);
  return Verify();
}

std::string CompactionHistory::Verify() {
  const auto marks = topic_.GetWatermarks(0);
  if (!marks.ok()) return marks.status().ToString();
  const auto end = static_cast<std::size_t>(marks->high_watermark);
  if (end < written_.size()) {
    return fmt::format("the log ends at {}, but {} records were acknowledged", end,
                       written_.size());
  }
  if (end > written_.size() + tried_.size()) return "the log has records that were never written";
  TakeTried(marks->high_watermark);
  auto reader = application_.log()->NewConsumer({.topics = {kTopic}});
  if (!reader.ok()) return reader.status().ToString();
  ConsumerRecords records;
  std::map<std::string, int64_t> found;  // the last offset of each key
  int64_t next = 0;
  int64_t count = 0;
  do {
    if (const auto polled = reader->Poll(absl::ZeroDuration(), &records); !polled.ok()) {
      return polled.ToString();
    }
    for (const RecordView& record : records) {
      if (record.offset() < next) return fmt::format("offset {} is read twice", record.offset());
      next = record.offset() + 1;
      if (std::string wrong = Check(record); !wrong.empty()) return wrong;
      found[std::string(record.key())] = record.offset();
      ++count;
    }
  } while (!records.caught_up());
  stats_.records_verified += count;
  compacted_ = static_cast<int64_t>(written_.size()) - count;
  reader_ = *std::move(reader);
  if (!reader_.Seek(OffsetSpec::Earliest()).ok()) return "a reader cannot seek to the start";
  read_.clear();
  read_begun_ = clock_.Monotonic();
  return VerifyKeys(found);
}

std::string CompactionHistory::VerifyKeys(const std::map<std::string, int64_t>& found) {
  std::map<std::string, int64_t> newest;
  for (std::size_t offset = 0; offset < written_.size(); ++offset) {
    newest[written_[offset].key] = static_cast<int64_t>(offset);
  }
  for (const auto& [key, offset] : newest) {
    const auto last = found.find(key);
    if (last != found.end() && last->second == offset) continue;
    const Written& record = written_[static_cast<std::size_t>(offset)];
    if (record.value.has_value()) {
      return fmt::format("the newest record of {}, offset {}, is lost", key, offset);
    }
    if (last != found.end()) {
      return fmt::format(
          "the tombstone of {} at offset {} was removed, but older offset {} remains", key, offset,
          last->second);
    }
    if (clock_.Monotonic() - record.at < kTombstonesStay) {
      return fmt::format("the tombstone of {} at offset {} was removed too early", key, offset);
    }
  }
  return "";
}

}  // namespace eventlog::test
