#include "eventlog/s3_sink.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/time/civil_time.h"
#include "base/assert.h"
#include "base/text.h"
#include "connect/http/aws_signature.h"
#include "connect/http/gzip_lines.h"
#include "connect/http/gzip_text.h"
#include "connect/http/s3_bucket.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "format/leader_epoch.h"
#include "text/json_text.h"
#include "text/record_json.h"

namespace eventlog::inline v1 {
namespace {

// Identifies the naming scheme in which object names include the topic ID. A connector that was
// first started before this scheme existed keeps using names without the ID.
constexpr std::string_view kWithTopicId = "topic-id";

// A record, formatted as one JSON line of an S3 object.
struct ArchiveLine {
  std::string_view text = {};  // including the newline
  int64_t offset = 0;
  absl::Time timestamp = {};
  std::string_view topic_id = {};  // empty if object names do not include the topic ID
  absl::Duration received = {};    // when the sink got the record (monotonic clock)
};

// An S3 object that is still being filled in memory and has not been uploaded yet.
struct OpenObject {
  int64_t first_offset = 0;
  std::string topic_id = {};
  absl::CivilDay day = {};
  absl::Duration begun = {};
  internal::GzipText lines = {};
};

// An object that the bucket already contains, with a cursor for skipping the records in it.
class ExistingObject {
 public:
  ExistingObject(std::string name, int64_t first_offset, std::string body)
      : name_(std::move(name)), first_offset_(first_offset), body_(std::move(body)), lines_(body_) {
    if (internal::GzipLines::IsValid(body_)) next_ = lines_.Next();
  }

  // Searches the remaining lines of the object for `line`. If it is found, advances past it and
  // returns true; otherwise advances to the end. Skipped lines belong to records that compaction
  // has removed from the log since the upload.
  bool SkipThrough(std::string_view line) {
    while (next_.has_value()) {
      // Earlier eventlog releases stored JSON values without whitespace, so accept that form too.
      const bool is_equal = *next_ == line || *next_ == text::CompactJson(line) + '\n';
      next_ = lines_.Next();
      if (!is_equal) continue;
      last_match_ = Clock::System()->Monotonic();
      return true;
    }
    return false;
  }
  // Stops waiting for the log to deliver the object's remaining records, because the log does not
  // contain them.
  void StopWaiting() { last_match_ = -absl::InfiniteDuration(); }

  const std::string& name() const { return name_; }
  int64_t first_offset() const { return first_offset_; }
  bool at_end() const { return !next_.has_value(); }
  // Whether the log may still deliver the object's remaining records. This is assumed for one
  // minute after the last record that matched.
  bool is_waiting(absl::Duration now) const { return now < last_match_ + absl::Minutes(1); }

 private:
  const std::string name_;
  const int64_t first_offset_;
  const std::string body_;
  internal::GzipLines lines_;
  std::optional<std::string_view> next_;
  absl::Duration last_match_;
};

int64_t IntegerIn(std::string_view line, std::string_view pointer) {
  const auto digits = text::JsonAt(line, pointer);
  int64_t number = 0;
  EVENTLOG_ASSERT(digits.has_value() && absl::SimpleAtoi(internal::ToAbsl(*digits), &number));
  return number;
}

// The S3 sink. After a restart, the connector rereads the log from the committed offset, and may
// split the records into objects at different points than before. Each record is still stored only
// once, because:
//
// - the name of an object depends only on its first record;
// - the committed offset is always the start of an object, so the first object after the restart
//   gets the same name as before;
// - the sink skips the records that an existing object contains, so the next object also gets the
//   same name as before.
class S3Task final : public SinkTask {
 public:
  explicit S3Task(S3SinkOptions options) : options_(std::move(options)), bucket_(options_) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    bucket_.CheckOptions(&errors);
    errors.Require(
        options_.object_bytes >= (int64_t{64} << 10) && options_.object_bytes <= (int64_t{1} << 30),
        "object_bytes must be 64 KiB to 1 GiB");
    errors.Require(
        options_.object_age >= absl::Seconds(1) && options_.object_age <= absl::Hours(24),
        "object_age must be 1 s to 1 day");
    return errors.Check("S3SinkOptions");
  }

  // Reports configuration errors immediately, rather than at the first upload.
  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_RETURN_IF_ERROR(bucket_.CheckAccess());
    return std::nullopt;
  }

  std::string Naming(const std::optional<std::string>& begun) override {
    naming_ = begun.value_or(std::string(kWithTopicId));
    return naming_;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    std::string line;
    now_ = Clock::System()->Now();
    const absl::Duration received = Clock::System()->Monotonic();
    for (const Record& record : records) {
      line.clear();
      text::RecordFields fields = text::FieldsOf(record);
      if (internal::IsRestoredEpoch(record.leader_epoch))
        fields.restore_epoch = record.leader_epoch;
      text::AppendJson(fields, &line, text::JsonValue::kAsJson);
      line.push_back('\n');
      EVENTLOG_RETURN_IF_ERROR(
          Add({record.topic, record.partition},
              {line, record.offset, record.timestamp, TopicIdIn(next, record.topic), received}));
    }
    return absl::OkStatus();
  }

  absl::Status PreCommit(std::vector<TopicPartitionOffset>* offsets) override {
    const absl::Duration now = Clock::System()->Monotonic();
    EVENTLOG_RETURN_IF_ERROR(UploadIf([&](const OpenObject& object) {
      return std::cmp_greater_equal(object.lines.size(), options_.object_bytes) ||
             now - object.begun >= options_.object_age;
    }));
    for (TopicPartitionOffset& offset : *offsets) {
      const TopicPartition from = {offset.topic, offset.partition};
      const auto object = open_.find(from);
      if (object != open_.end()) offset.offset = object->second.first_offset;
      const auto existing = existing_.find(from);
      if (existing != existing_.end() && existing->second->is_waiting(now)) {
        offset.offset = existing->second->first_offset();
      }
    }
    return absl::OkStatus();
  }

  absl::Status Flush() override {
    EVENTLOG_RETURN_IF_ERROR(UploadIf([](const OpenObject& /*object*/) { return true; }));
    for (auto& [from, existing] : existing_) existing->StopWaiting();
    return absl::OkStatus();
  }

  std::string TakeWarning() override { return std::exchange(warning_, {}); }

  void Stop() override {
    open_.clear();
    existing_.clear();
  }
  void Wakeup() override { bucket_.Wakeup(); }

 private:
  using OpenObjects = std::map<TopicPartition, OpenObject>;
  using Outcome = internal::S3Bucket::Creation::Outcome;

  std::string_view TopicIdIn(absl::Span<const TopicPartitionOffset> offsets,
                             std::string_view topic) const {
    if (naming_ != kWithTopicId) return {};
    const auto* const found = std::find_if(offsets.begin(), offsets.end(),
                                           [&](const auto& each) { return each.topic == topic; });
    return found == offsets.end() ? std::string_view() : found->metadata;
  }

  absl::Status Add(const TopicPartition& from, const ArchiveLine& line) {
    // Cap the timestamp at the current time. Otherwise one producer with a wrong clock would move
    // all later records into the folder of a future date.
    const absl::CivilDay day =
        absl::ToCivilDay(std::min(line.timestamp, now_), absl::UTCTimeZone());
    while (!SkipIfArchived(from, line)) {
      const auto [entry, is_new] = open_.try_emplace(from);
      OpenObject& object = entry->second;
      if (is_new) {
        object.first_offset = line.offset;
        object.topic_id = line.topic_id;
        object.day = day;
        object.begun = line.received;
      }
      if (day <= object.day) {
        object.lines.Append(line.text);
        break;
      }
      EVENTLOG_RETURN_IF_ERROR(Upload(entry));
    }
    return absl::OkStatus();
  }

  bool SkipIfArchived(const TopicPartition& from, const ArchiveLine& line) {
    const auto entry = existing_.find(from);
    if (entry == existing_.end()) return false;
    ExistingObject& existing = *entry->second;
    const bool is_archived = existing.SkipThrough(line.text);
    if (!is_archived) WarnOfDivergence(existing.name(), line.offset);
    if (existing.at_end()) existing_.erase(entry);
    return is_archived;
  }

  void WarnOfDivergence(std::string_view name, int64_t offset) {
    warning_ = fmt::format(
        "s3://{}{} differs from the log at offset {}, probably because the log was restored; the "
        "object is kept and the log's records go to other objects",
        options_.bucket, name, offset);
  }

  template <typename Condition>
  absl::Status UploadIf(const Condition& is_due) {
    for (auto object = open_.begin(); object != open_.end();) {
      if (!is_due(object->second)) {
        ++object;
        continue;
      }
      const TopicPartition from = object->first;
      EVENTLOG_RETURN_IF_ERROR(Upload(object));
      object = open_.lower_bound(from);
    }
    return absl::OkStatus();
  }

  // Uploads an open object, so that at least its first record is stored in S3. If the bucket
  // already has an object with that record, nothing is uploaded, and the records that the existing
  // object lacks become a new open object.
  absl::Status Upload(OpenObjects::iterator entry) {
    constexpr int kMaxVersions = 100;
    const auto node = open_.extract(entry);
    const TopicPartition& from = node.key();
    OpenObject& object = node.mapped();
    const std::string& body = object.lines.Finish();
    const std::string stem =
        fmt::format("/{}{}/date={}/{}-{:020}{}{}", options_.prefix, from.topic,
                    absl::FormatCivilTime(object.day), from.partition, object.first_offset,
                    object.topic_id.empty() ? "" : "-", object.topic_id);
    for (int version = 1; version <= kMaxVersions; ++version) {
      const std::string name =
          version == 1 ? stem + ".json.gz" : fmt::format("{}.{}.json.gz", stem, version);
      EVENTLOG_ASSIGN_OR_RETURN(auto creation, bucket_.Create(name, body));
      if (creation.outcome == Outcome::kCreated) return absl::OkStatus();
      if (creation.outcome == Outcome::kUnreadable) break;
      existing_[from] =
          std::make_unique<ExistingObject>(name, object.first_offset, std::move(creation.existing));
      internal::GzipLines lines(body);
      const ArchiveLine first = {.text = lines.Next().value_or(""), .offset = object.first_offset};
      if (SkipIfArchived(from, first)) return AddAgain(from, object, &lines);
    }
    return UploadContentAddressed(stem, body);
  }

  absl::Status AddAgain(const TopicPartition& from, const OpenObject& object,
                        internal::GzipLines* lines) {
    while (const auto line = lines->Next()) {
      const absl::Time timestamp = absl::FromUnixMillis(IntegerIn(*line, "/timestamp_ms"));
      EVENTLOG_RETURN_IF_ERROR(Add(
          from, {*line, IntegerIn(*line, "/offset"), timestamp, object.topic_id, object.begun}));
    }
    return absl::OkStatus();
  }

  // Uploads `body` under a name that includes its hash. This is the fallback when an existing
  // object has the regular name but cannot be compared with `body`. Records may then be stored
  // twice.
  absl::Status UploadContentAddressed(const std::string& stem, const std::string& body) {
    constexpr std::size_t kHashBytes = 16;
    const std::string name =
        fmt::format("{}.{}.json.gz", stem,
                    absl::BytesToHexString(internal::Sha256(body).substr(0, kHashBytes)));
    EVENTLOG_RETURN_IF_ERROR(bucket_.CreateContentAddressed(name, body));
    warning_ = fmt::format(
        "cannot read s3://{}{}.json.gz for comparison, so {} may duplicate its records; grant "
        "s3:GetObject and s3:ListBucket",
        options_.bucket, stem, name.substr(name.rfind('/') + 1));
    return absl::OkStatus();
  }

  const S3SinkOptions options_;
  internal::S3Bucket bucket_;
  std::string naming_;
  absl::Time now_;  // wall-clock time at which the last Put began
  std::string warning_;
  // A partition has an entry in open_ or in existing_, but never in both.
  OpenObjects open_;
  std::map<TopicPartition, std::unique_ptr<ExistingObject>> existing_;
};

}  // namespace

std::unique_ptr<SinkTask> S3Sink(S3SinkOptions options) {
  return std::make_unique<S3Task>(std::move(options));
}

}  // namespace eventlog::inline v1
