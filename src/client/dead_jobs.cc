#include "eventlog/dead_jobs.h"

#include <optional>
#include <set>

#include "base/error.h"
#include "client/dead_job_reader.h"
#include "client/original_records.h"
#include "client/remote_handles.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

using internal::DeadJobReader;
using internal::LetterPosition;

absl::Status UnknownDeadJob(const DeadJobsOptions& options, std::string_view id) {
  return internal::MakeError(ErrorReason::kUnknownJob,
                             fmt::format("queue {} has no dead job {}", options.group, id));
}

absl::Status OpenToRead(DeadJobReader* reader) {
  EVENTLOG_RETURN_IF_ERROR(reader->Open());
  return reader->letters() == nullptr ? absl::OkStatus() : reader->letters()->Load();
}

// Retries or discards dead jobs, during one call.
class DeadJobRemover {
 public:
  enum Action { kRetry, kDiscard };

  DeadJobRemover(Log* log, const DeadJobsOptions& options, Action action)
      : log_(log), options_(options), reader_(log, options), action_(action) {}

  absl::Status RemoveSome(absl::Span<const std::string> ids) {
    EVENTLOG_RETURN_IF_ERROR(Open());
    EVENTLOG_ASSIGN_OR_RETURN(const DeadJobReader::Found found, reader_.Locate(ids));
    std::set<LetterPosition> positions;
    for (const std::string& id : ids) {
      const auto letter = found.find(id);
      if (letter == found.end() || letter->second.is_removed) return UnknownDeadJob(options_, id);
      positions.insert(letter->second.position);
    }
    for (const LetterPosition& position : positions) {
      EVENTLOG_RETURN_IF_ERROR(
          reader_.ReadAt(position, [this](const RecordView& letter) { return Add(letter); }));
    }
    return Finish();
  }

  // Returns the number of jobs.
  absl::StatusOr<int64_t> RemoveAll() {
    EVENTLOG_RETURN_IF_ERROR(Open());
    if (reader_.letters() == nullptr) return 0;
    EVENTLOG_RETURN_IF_ERROR(DeleteLeading());
    EVENTLOG_RETURN_IF_ERROR(
        reader_.Read({}, [this](const RecordView& letter) { return Add(letter); }));
    EVENTLOG_RETURN_IF_ERROR(Finish());
    return count_;
  }

 private:
  absl::Status Open() {
    EVENTLOG_RETURN_IF_ERROR(reader_.Open());
    EVENTLOG_RETURN_IF_ERROR(log_->CheckWritable());
    if (reader_.letters() == nullptr) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(member_, reader_.letters()->Join(/*reads=*/false));
    return reader_.letters()->Load();
  }

  // Deletes the selected dead letters that no others precede. Unlike a removal, this needs no disk
  // space.
  absl::Status DeleteLeading() {
    return reader_.letters()->DeleteLeading([&](const RecordView& letter) -> absl::StatusOr<bool> {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_removed, reader_.letters()->IsRemoved(letter));
      if (is_removed) return true;
      count_ += reader_.IsSelected(letter) ? 1 : 0;
      return reader_.IsSelected(letter);
    });
  }

  absl::StatusOr<bool> Add(const RecordView& letter) {
    constexpr std::size_t kBytesPerWrite = 256 << 10;
    constexpr std::size_t kBytesPerRemoval = 256;
    const std::size_t bytes =
        kBytesPerRemoval + (action_ == kRetry ? letter.key().size() + letter.value().size() : 0);
    if (bytes_ + bytes > kBytesPerWrite) EVENTLOG_RETURN_IF_ERROR(Flush());
    bytes_ += bytes;
    ++count_;
    if (action_ == kRetry) {
      if (!originals_.has_value()) originals_.emplace(log_, redrive_, &batch_);
      EVENTLOG_RETURN_IF_ERROR(originals_->Add(letter));
    }
    EVENTLOG_RETURN_IF_ERROR(reader_.letters()->Remove(letter, &batch_));
    return true;
  }

  absl::Status Flush() {
    if (std::exchange(bytes_, 0) == 0) return absl::OkStatus();
    if (originals_.has_value()) EVENTLOG_RETURN_IF_ERROR(originals_->Finish());
    originals_.reset();
    batch_.ExpectMembership(member_.GroupMetadata());
    return log_->Write(std::exchange(batch_, WriteBatch()));
  }

  absl::Status Finish() {
    if (count_ == 0) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(Flush());
    EVENTLOG_RETURN_IF_ERROR(reader_.letters()->DeleteRemoved());
    return reader_.index()->Trim(count_);
  }

  Log* const log_;
  const DeadJobsOptions& options_;
  const RedriveOptions redrive_ = {.group = options_.group};
  DeadJobReader reader_;
  const Action action_;
  Consumer member_;
  WriteBatch batch_;
  std::size_t bytes_ = 0;  // an estimate of the batch's size
  int64_t count_ = 0;
  std::optional<internal::OriginalRecords> originals_;
};

}  // namespace

std::string DeadJobs::RemovalsTopicOf(std::string_view dead_letter_topic) {
  return std::string(dead_letter_topic) + ".removed";
}

absl::StatusOr<std::vector<DeadJob>> DeadJobs::List(std::size_t limit,
                                                    std::string_view after) const {
  if (auto* const remote = internal::RemoteOf(*log_))
    return remote->ListDeadJobs(options_, limit, after);
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(OpenToRead(&reader));
  // If the dead letter of `after` has been deleted, so have all before it.
  LetterPosition first;
  if (!after.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto found, reader.Locate({std::string(after)}));
    for (const auto& [id, last] : found)
      first = {last.position.partition, last.position.offset + 1};
  }
  std::vector<DeadJob> jobs;
  const auto add = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    EVENTLOG_ASSIGN_OR_RETURN(jobs.emplace_back(), reader.Describe(letter));
    return jobs.size() < limit;
  };
  if (limit > 0) EVENTLOG_RETURN_IF_ERROR(reader.Read(first, add));
  return jobs;
}

absl::StatusOr<DeadJob> DeadJobs::Find(std::string_view id) const {
  if (auto* const remote = internal::RemoteOf(*log_)) return remote->FindDeadJob(options_, id);
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(OpenToRead(&reader));
  EVENTLOG_ASSIGN_OR_RETURN(const auto found, reader.Locate({std::string(id)}));
  absl::StatusOr<DeadJob> job = UnknownDeadJob(options_, id);
  if (found.empty() || found.begin()->second.is_removed) return job;
  const auto describe = [&](const RecordView& letter) {
    job = reader.Describe(letter);
    return false;
  };
  EVENTLOG_RETURN_IF_ERROR(reader.ReadAt(found.begin()->second.position, describe));
  return job;
}

absl::StatusOr<int64_t> DeadJobs::Count() const {
  if (auto* const remote = internal::RemoteOf(*log_)) return remote->CountDeadJobs(options_);
  DeadJobReader reader(log_, options_);
  EVENTLOG_RETURN_IF_ERROR(OpenToRead(&reader));
  return reader.Count();
}

absl::Status DeadJobs::Retry(absl::Span<const std::string> ids) const {
  if (auto* const remote = internal::RemoteOf(*log_)) return remote->RetryDeadJobs(options_, ids);
  return DeadJobRemover(log_, options_, DeadJobRemover::kRetry).RemoveSome(ids);
}

absl::Status DeadJobs::Discard(absl::Span<const std::string> ids) const {
  if (auto* const remote = internal::RemoteOf(*log_)) return remote->DiscardDeadJobs(options_, ids);
  return DeadJobRemover(log_, options_, DeadJobRemover::kDiscard).RemoveSome(ids);
}

absl::StatusOr<int64_t> DeadJobs::Purge() const {
  if (auto* const remote = internal::RemoteOf(*log_)) return remote->PurgeDeadJobs(options_);
  return DeadJobRemover(log_, options_, DeadJobRemover::kDiscard).RemoveAll();
}

}  // namespace eventlog::inline v1
