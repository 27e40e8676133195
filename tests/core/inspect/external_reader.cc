#include "core/inspect/external_reader.h"

#include <algorithm>
#include <utility>

#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "inspect/reader_sync.h"

namespace eventlog::test {
namespace {

bool IsMissing(const absl::Status& status, ErrorReason what) { return ReasonOf(status) == what; }

std::string TextOf(const absl::Status& status) { return status.ok() ? "" : status.ToString(); }

}  // namespace

std::string ExternalReader::Look(const Application& application) {
  auto log = Log::Open({.directory = Application::kDirectory,
                        .open_mode = OpenMode::kReadOnly,
                        .clock = &clock_,
                        .file_system = disk_});
  if (IsMissing(log.status(), ErrorReason::kDirectoryNotFound) && ends_.empty()) return "";
  return TextOf(log.ok() ? LookAt(application, &*log) : log.status());
}

absl::Status ExternalReader::LookAt(const Application& application, Log* log) {
  const auto before = std::exchange(ends_, {});
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, log->ListTopics());
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log->NewConsumer({}));
  for (const std::string& name : topics) {
    EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription topic, log->DescribeTopic(name));
    for (int32_t number = 0; const auto& partition : topic.partitions) {
      const TopicPartition place = {name, number++};
      EVENTLOG_RETURN_IF_ERROR(ReadAll(place, partition.watermarks, &consumer));
      const int64_t end = partition.watermarks.high_watermark;
      const std::pair<std::string, int32_t> key = {topic.topic_id, place.partition};
      const auto known = before.find(key);
      const int64_t least = std::max(application.MarksOf(place).high_watermark,
                                     known == before.end() ? 0 : known->second.second);
      if (end < least) {
        return absl::DataLossError(fmt::format("{}-{} ends at {}, but previously reached {}", name,
                                               place.partition, end, least));
      }
      ends_[key] = {place, end};
    }
  }
  return absl::OkStatus();
}

absl::Status ExternalReader::ReadAll(const TopicPartition& place, const Watermarks& marks,
                                     Consumer* consumer) {
  int64_t next = marks.log_start_offset;
  EVENTLOG_RETURN_IF_ERROR(consumer->Assign({place}));
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer->Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      if (record.offset() != next) {
        return absl::DataLossError(fmt::format("{}-{}: read offset {}, expected {}", place.topic,
                                               place.partition, record.offset(), next));
      }
      report_({.kind = Fact::Kind::kRead,
               .place = place,
               .value = std::string(record.value()),
               .offset = next++});
    }
  } while (!records.caught_up());
  if (next != marks.high_watermark) return absl::DataLossError("records are missing");
  report_({.kind = Fact::Kind::kSeen, .place = place, .offset = next});
  return absl::OkStatus();
}

std::string ExternalReader::Compare(const Application& recovered) const {
  for (const auto& [key, seen] : ends_) {
    const auto& [place, end] = seen;
    const int64_t now = recovered.MarksOf(place).high_watermark;
    if (now == end) continue;
    return fmt::format("{}-{}: a reader found end offset {}, but the recovery found {}",
                       place.topic, place.partition, end, now);
  }
  return "";
}

absl::Status Subscriber::Subscribe() {
  EVENTLOG_ASSIGN_OR_RETURN(log_, Log::Open({.directory = Application::kDirectory,
                                             .open_mode = OpenMode::kReadOnly,
                                             .clock = &clock_,
                                             .file_system = disk_}));
  EVENTLOG_ASSIGN_OR_RETURN(consumer_, log_->NewConsumer({.topics = {"*"}}));
  return absl::OkStatus();
}

std::string Subscriber::Follow() {
  clock_.Advance(inspect::ReaderSync::kWriterSyncTimeout);
  absl::Status status;
  if (!log_.has_value()) status = Subscribe();
  if (IsMissing(status, ErrorReason::kDirectoryNotFound)) return "";  // still being created
  if (status.ok()) status = log_->RunMaintenance();
  if (status.ok()) status = ReadNew();
  return TextOf(status);
}

absl::Status Subscriber::ReadNew() {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, log_->ListTopics());
  for (const std::string& topic : topics) ids_[topic] = log_->DescribeTopic(topic)->topic_id;
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer_->Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) EVENTLOG_RETURN_IF_ERROR(Take(record));
  } while (!records.caught_up());
  for (const std::string& topic : topics) {
    const auto description = log_->DescribeTopic(topic);
    for (int32_t number = 0; const auto& partition : description->partitions) {
      report_({.kind = Fact::Kind::kSeen,
               .place = {topic, number++},
               .offset = partition.watermarks.high_watermark});
    }
  }
  return absl::OkStatus();
}

// Only deleted records may be skipped.
absl::Status Subscriber::Take(const RecordView& record) {
  const std::string topic(record.topic());
  int64_t& next = next_[{ids_[topic], record.partition()}];
  const auto description = log_->DescribeTopic(topic);
  const auto& marks =
      description->partitions[static_cast<std::size_t>(record.partition())].watermarks;
  const bool follows = record.offset() == std::max(next, marks.log_start_offset);
  if (!follows) {
    return absl::DataLossError(fmt::format("{}-{}: read offset {}, expected {}", topic,
                                           record.partition(), record.offset(), next));
  }
  next = record.offset() + 1;
  report_({.kind = Fact::Kind::kRead,
           .place = {topic, record.partition()},
           .value = std::string(record.value()),
           .offset = record.offset()});
  return absl::OkStatus();
}

}  // namespace eventlog::test
