#include "eventlog/dead_jobs.h"

#include <map>
#include <optional>
#include <set>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "client/dead_letter_topic.h"
#include "client/handle_access.h"
#include "client/original_records.h"
#include "client/redriven_jobs.h"
#include "engine/queues/job_outcomes.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

using internal::DeadLetterTopic;

template <typename Number>
Number NumberIn(const RecordView& letter, std::string_view header) {
  Number number = 0;
  return absl::SimpleAtoi(internal::ToAbsl(letter.headers().Last(header).value_or("")), &number)
             ? number
             : 0;
}

absl::Status UnknownDeadJob(const DeadJobsOptions& options, std::string_view id) {
  return internal::MakeError(ErrorReason::kUnknownJob,
                             fmt::format("queue {} has no dead job {}", options.group, id));
}

// The IDs that a call names.
struct WantedJobs {
  explicit WantedJobs(absl::Span<const std::string> its_ids) : ids(its_ids.begin(), its_ids.end()) {
    for (const std::string& id : ids) {
      if (const auto job = internal::JobId::Parse(id); job.ok())
        offsets.insert(job->position.offset);
    }
  }

  std::set<std::string, std::less<>> ids;
  std::set<int64_t> offsets;
};

// Reads the dead letters that a DeadJobsOptions selects, during one call.
class DeadJobReader {
 public:
  DeadJobReader(Log* log, const DeadJobsOptions& options) : log_(log), options_(options) {}

  absl::Status Open() {
    if (options_.group.empty() || internal::HandleAccess::Cluster(*log_) != nullptr) {
      return internal::MakeError(ErrorReason::kInvalidOption,
                                 "DeadJobs needs a group, and a log that is not a Kafka cluster");
    }
    const std::string& name = options_.dead_letter_topic;
    absl::StatusOr<Topic> topic = internal::OpenExistingTopic(
        log_, name.empty() ? DeadLetter::TopicOf(options_.group) : name);
    if (ReasonOf(topic.status()) == ErrorReason::kUnknownTopic) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(topic.status());
    letters_.emplace(log_, *std::move(topic));
    return absl::OkStatus();
  }
  DeadLetterTopic* letters() { return letters_.has_value() ? &*letters_ : nullptr; }

  // Visits the selected dead letters, including removed ones.
  absl::Status ReadAll(DeadLetterTopic::Visitor visit, std::string_view first = {}) {
    if (!letters_.has_value()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(Load());
    return letters_->Read(
        [&](const RecordView& letter) { return IsSelected(letter) ? visit(letter) : true; }, first);
  }
  absl::Status Read(DeadLetterTopic::Visitor visit, std::string_view first = {}) {
    return ReadAll(
        [&](const RecordView& letter) {
          return letters_->IsRemoved(letter) ? true : visit(letter);
        },
        first);
  }

  // Deletes the selected dead letters that no others precede, and returns how many were not
  // removed. Unlike a removal, this needs no disk space.
  absl::StatusOr<int64_t> DeleteLeading() {
    int64_t count = 0;
    if (!letters_.has_value()) return count;
    EVENTLOG_RETURN_IF_ERROR(Load());
    EVENTLOG_RETURN_IF_ERROR(letters_->DeleteLeading([&](const RecordView& letter) {
      if (letters_->IsRemoved(letter)) return true;
      count += IsSelected(letter) ? 1 : 0;
      return IsSelected(letter);
    }));
    return count;
  }

  // Returns the ID by which `wanted` names the dead letter, or an empty string.
  absl::StatusOr<std::string> Match(const RecordView& letter, const WantedJobs& wanted) {
    if (wanted.offsets.contains(letter.offset()) && wanted.ids.contains(letters_->IdOf(letter))) {
      return letters_->IdOf(letter);
    }
    // Without the header, finding the ID reads the job's record.
    if (!letter.headers().Last(internal::kDeadJobIdHeader).has_value() &&
        !wanted.offsets.contains(NumberIn<int64_t>(letter, DeadLetter::kOffset))) {
      return "";
    }
    EVENTLOG_ASSIGN_OR_RETURN(std::string id, IdOf(letter));
    return wanted.ids.contains(id) ? id : "";
  }

  absl::StatusOr<DeadJob> Describe(const RecordView& letter) {
    const auto text = [&letter](std::string_view header) {
      return std::string(letter.headers().Last(header).value_or(""));
    };
    EVENTLOG_ASSIGN_OR_RETURN(std::string id, IdOf(letter));
    return DeadJob{.job = {.id = std::move(id),
                           .partition = NumberIn<int32_t>(letter, DeadLetter::kPartition),
                           .offset = NumberIn<int64_t>(letter, DeadLetter::kOffset),
                           .state = JobState::kDead,
                           .delivery_count = NumberIn<int32_t>(letter, DeadLetter::kDeliveryCount),
                           .outcome = text(DeadLetter::kMessage)},
                   .topic = text(DeadLetter::kTopic),
                   .details = text(DeadLetter::kDetails),
                   .letter = letter.ToOwned()};
  }

 private:
  absl::Status Load() {
    return std::exchange(is_loaded_, true) ? absl::OkStatus() : letters_->Load();
  }

  bool IsSelected(const RecordView& letter) const {
    const HeadersView headers = letter.headers();
    return headers.Last(DeadLetter::kGroup) == options_.group &&
           (options_.topic.empty() || headers.Last(DeadLetter::kTopic) == options_.topic);
  }

  absl::StatusOr<std::string> IdOf(const RecordView& letter) {
    const auto [topic, is_new] =
        topics_.try_emplace(std::string(letter.headers().Last(DeadLetter::kTopic).value_or("")));
    if (is_new) topic->second = internal::OpenExistingTopic(log_, topic->first);
    if (!topic->second.ok()) return letters_->IdOf(letter);
    EVENTLOG_ASSIGN_OR_RETURN(std::optional<std::string> id,
                              internal::IdOfDeadJob(letter, *topic->second, options_.group));
    return id.has_value() ? *std::move(id) : letters_->IdOf(letter);
  }

  Log* const log_;
  const DeadJobsOptions& options_;
  std::optional<DeadLetterTopic> letters_;
  bool is_loaded_ = false;
  std::map<std::string, absl::StatusOr<Topic>> topics_;  // of the jobs
};

// Retries or discards dead jobs, during one call.
class DeadJobRemover {
 public:
  enum Action { kRetry, kDiscard };

  DeadJobRemover(Log* log, const DeadJobsOptions& options, Action action)
      : log_(log), options_(options), reader_(log, options), action_(action) {}

  // Without `wanted`, discards all jobs. Returns their number.
  absl::StatusOr<int64_t> Run(const std::optional<WantedJobs>& wanted) {
    EVENTLOG_RETURN_IF_ERROR(reader_.Open());
    EVENTLOG_RETURN_IF_ERROR(log_->CheckWritable());
    if (reader_.letters() != nullptr) {
      EVENTLOG_ASSIGN_OR_RETURN(member_, log_->NewConsumer({.group = reader_.letters()->group()}));
    }
    if (wanted.has_value()) EVENTLOG_RETURN_IF_ERROR(CheckAllAreDead(*wanted));
    int64_t count = 0;
    if (!wanted.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(count, reader_.DeleteLeading());
    }
    const auto remove = [&](const RecordView& letter) -> absl::StatusOr<bool> {
      if (wanted.has_value()) {
        EVENTLOG_ASSIGN_OR_RETURN(const std::string id, reader_.Match(letter, *wanted));
        if (id.empty()) return true;
      }
      ++count;
      EVENTLOG_RETURN_IF_ERROR(Add(letter));
      return !wanted.has_value() || count < std::ssize(wanted->ids);
    };
    EVENTLOG_RETURN_IF_ERROR(reader_.Read(remove));
    if (count == 0) return 0;
    EVENTLOG_RETURN_IF_ERROR(Flush());
    EVENTLOG_RETURN_IF_ERROR(reader_.letters()->DeleteRemoved());
    return count;
  }

 private:
  absl::Status CheckAllAreDead(const WantedJobs& wanted) {
    std::set<std::string, std::less<>> missing = wanted.ids;
    const auto check_off = [&](const RecordView& letter) -> absl::StatusOr<bool> {
      EVENTLOG_ASSIGN_OR_RETURN(const std::string id, reader_.Match(letter, wanted));
      missing.erase(id);
      return !missing.empty();
    };
    EVENTLOG_RETURN_IF_ERROR(reader_.Read(check_off));
    return missing.empty() ? absl::OkStatus() : UnknownDeadJob(options_, *missing.begin());
  }

  absl::Status Add(const RecordView& letter) {
    constexpr std::size_t kBytesPerWrite = 256 << 10;
    constexpr std::size_t kBytesPerRemoval = 256;
    const std::size_t bytes =
        kBytesPerRemoval + (action_ == kRetry ? letter.key().size() + letter.value().size() : 0);
    if (bytes_ + bytes > kBytesPerWrite) EVENTLOG_RETURN_IF_ERROR(Flush());
    bytes_ += bytes;
    if (action_ == kRetry) {
      if (!originals_.has_value()) originals_.emplace(log_, redrive_, &batch_);
      EVENTLOG_RETURN_IF_ERROR(originals_->Add(letter));
    }
    return reader_.letters()->Remove(letter, &batch_);
  }

  absl::Status Flush() {
    if (std::exchange(bytes_, 0) == 0) return absl::OkStatus();
    if (originals_.has_value()) originals_->Finish();
    originals_.reset();
    batch_.ExpectMembership(member_.GroupMetadata());
    return log_->Write(std::exchange(batch_, WriteBatch()));
  }

  Log* const log_;
  const DeadJobsOptions& options_;
  const RedriveOptions redrive_ = {.group = options_.group};
  DeadJobReader reader_;
  const Action action_;
  Consumer member_;
  WriteBatch batch_;
  std::size_t bytes_ = 0;  // an estimate of the batch's size
  std::optional<internal::OriginalRecords> originals_;
};

}  // namespace

std::string DeadJobs::RemovalsTopicOf(std::string_view dead_letter_topic) {
  return std::string(dead_letter_topic) + ".removed";
}

absl::StatusOr<std::vector<DeadJob>> DeadJobs::List(std::size_t limit,
                                                    std::string_view after) const {
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(reader.Open());
  // If the dead letter of `after` has been deleted, so have all before it.
  std::pair<int32_t, int64_t> last = {0, -1};
  if (!after.empty()) {
    const WantedJobs wanted({std::string(after)});
    const auto locate = [&](const RecordView& letter) -> absl::StatusOr<bool> {
      EVENTLOG_ASSIGN_OR_RETURN(const std::string id, reader.Match(letter, wanted));
      if (!id.empty()) last = {letter.partition(), letter.offset()};
      return id.empty() || reader.letters()->IsRemoved(letter);  // it may have died again
    };
    EVENTLOG_RETURN_IF_ERROR(reader.ReadAll(locate));
  }
  std::vector<DeadJob> jobs;
  const auto add = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    if (std::pair(letter.partition(), letter.offset()) > last && jobs.size() < limit) {
      EVENTLOG_ASSIGN_OR_RETURN(jobs.emplace_back(), reader.Describe(letter));
    }
    return jobs.size() < limit;
  };
  EVENTLOG_RETURN_IF_ERROR(reader.Read(add));
  return jobs;
}

absl::StatusOr<DeadJob> DeadJobs::Find(std::string_view id) const {
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(reader.Open());
  const WantedJobs wanted({std::string(id)});
  absl::StatusOr<DeadJob> found = UnknownDeadJob(options_, id);
  const auto describe = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string match, reader.Match(letter, wanted));
    if (!match.empty()) found = reader.Describe(letter);
    return match.empty();
  };
  EVENTLOG_RETURN_IF_ERROR(reader.Read(describe, id));
  return found;
}

absl::StatusOr<int64_t> DeadJobs::Count() const {
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(reader.Open());
  int64_t count = 0;
  EVENTLOG_RETURN_IF_ERROR(reader.Read([&count](const RecordView&) {
    ++count;
    return true;
  }));
  return count;
}

absl::Status DeadJobs::Retry(absl::Span<const std::string> ids) const {
  return DeadJobRemover(log_, options_, DeadJobRemover::kRetry).Run(WantedJobs(ids)).status();
}

absl::Status DeadJobs::Discard(absl::Span<const std::string> ids) const {
  return DeadJobRemover(log_, options_, DeadJobRemover::kDiscard).Run(WantedJobs(ids)).status();
}

absl::StatusOr<int64_t> DeadJobs::Purge() const {
  return DeadJobRemover(log_, options_, DeadJobRemover::kDiscard).Run(std::nullopt);
}

}  // namespace eventlog::inline v1
