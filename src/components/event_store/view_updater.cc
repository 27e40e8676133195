#include "event_store/view_updater.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "event_store/validation.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

// While no event matches, the checkpoint in the database may lag by this many positions.
constexpr int64_t kMaxUnstoredPositions = 10'000;
constexpr std::size_t kMaxReasonBytes = 4096;

}  // namespace

ViewUpdater::ViewUpdater(std::shared_ptr<Store> store, const ProjectionOptions& options)
    : store_(std::move(store)),
      options_(options),
      checkpoint_name_(fmt::format("{}/{}", store_->name(), options.name)),
      has_group_(!options.name.empty() && store_->log().options().open_mode != OpenMode::kReadOnly),
      subscriber_(store_, {.name = has_group_ ? options.name : "",
                           .query = options.query,
                           .max_poll_events = options.max_poll_events}) {}

absl::Status ViewUpdater::Start() {
  if (has_group_ || (!options_.name.empty() && options_.database == nullptr)) {
    EVENTLOG_RETURN_IF_ERROR(store_->log().CheckWritable());
  }
  if (has_group_) EVENTLOG_RETURN_IF_ERROR(CheckNameIsFree());
  EVENTLOG_RETURN_IF_ERROR(subscriber_.Start());
  if (!options_.dead_letter_topic.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(dead_letters_, store_->log().OpenTopic(options_.dead_letter_topic));
  }
  if (options_.database == nullptr) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(stored_, options_.database->Begin(checkpoint_name_));
  options_.database->Rollback();
  EVENTLOG_RETURN_IF_ERROR(subscriber_.Seek(stored_));
  return has_group_ ? subscriber_.Commit() : absl::OkStatus();
}

absl::Status ViewUpdater::CheckNameIsFree() const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, store_->log().CommittedOffsets(options_.name));
  for (const auto& offset : offsets) {
    if (offset.topic == store_->name()) continue;
    return Invalid(fmt::format("the name {} is in use for {}; choose another, or delete that group",
                               options_.name, offset.topic));
  }
  return absl::OkStatus();
}

absl::StatusOr<ViewUpdater::Progress> ViewUpdater::Update(absl::Duration wait) {
  const int64_t previous = checkpoint();
  EVENTLOG_RETURN_IF_ERROR(subscriber_.Poll(wait, &page_, std::exchange(before_, INT64_MAX)));
  if (page_.empty() && checkpoint() == previous) return Progress();
  const bool has_transaction = options_.database != nullptr &&
                               (!page_.empty() || checkpoint() - stored_ > kMaxUnstoredPositions);
  if (has_transaction) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t stored, options_.database->Begin(checkpoint_name_));
    if (stored != stored_) {
      options_.database->Rollback();
      return internal::MakeError(
          ErrorReason::kConflict,
          fmt::format("the checkpoint in the database has changed from {} to {}", stored_, stored));
    }
  }
  WriteBatch batch;
  Progress progress;
  const EventView* const failed = ApplyPage(&batch, &progress);
  if (failed == nullptr) {
    EVENTLOG_RETURN_IF_ERROR(Commit(&batch, has_transaction));
    rejected_.clear();
    return progress;
  }
  if (has_transaction) options_.database->Rollback();
  progress.events = progress.skipped = 0;
  HandleFailure(*failed, &progress);
  EVENTLOG_RETURN_IF_ERROR(subscriber_.Seek(page_[0].position() - 1));
  return progress;
}

const EventView* ViewUpdater::ApplyPage(WriteBatch* batch, Progress* progress) {
  for (const EventView& event : page_) {
    absl::Status& status = progress->handler_error;
    if (const auto rejected = rejected_.find(event.position()); rejected != rejected_.end()) {
      AddDeadLetter(event, rejected->second, batch);
      ++progress->skipped;
    } else if (const std::optional<Erasure> erasure = event.erasure(); !erasure.has_value()) {
      status = options_.apply(event, *batch);
      ++progress->events;
    } else if (options_.erase != nullptr) {
      status = options_.erase(*erasure, *batch);
    } else {
      status = Invalid("it is an erasure notice; set ProjectionOptions::erase");
    }
    if (!status.ok()) return &event;
  }
  return nullptr;
}

void ViewUpdater::AddDeadLetter(const EventView& event, const absl::Status& why,
                                WriteBatch* batch) {
  if (options_.dead_letter_topic.empty()) return;
  const std::string_view reason = internal::ToStd(why.message()).substr(0, kMaxReasonBytes);
  batch->Append(dead_letters_, {.value = "",
                                .headers = {{DeadLetter::kTopic, store_->name()},
                                            {DeadLetter::kPartition, "0"},
                                            {DeadLetter::kOffset, std::to_string(event.position())},
                                            {DeadLetter::kGroup, options_.name},
                                            {DeadLetter::kMessage, reason}}});
}

void ViewUpdater::HandleFailure(const EventView& event, Progress* progress) {
  const absl::Status error = std::exchange(progress->handler_error, {});
  const EventView& first = *std::find_if(page_.begin(), &event, [&event](const EventView& each) {
    return each.commit_position() == event.commit_position();
  });
  if (&first != page_.begin()) {  // store the earlier commits first
    before_ = first.position();
    return;
  }
  const bool is_notice = event.erasure().has_value();
  const bool is_rejected = absl::IsInvalidArgument(error) && !is_notice;
  if (is_rejected && options_.on_rejection == OnRejection::kSkip) {
    rejected_[event.position()] = error;
    return;
  }
  progress->is_final = is_notice ? options_.erase == nullptr
                                 : is_rejected && options_.on_rejection == OnRejection::kStop;
  progress->handler_error = internal::WithActualOffset(
      internal::Annotate(error,
                         fmt::format("cannot apply the event at position {}", event.position())),
      event.position());
}

absl::Status ViewUpdater::Commit(WriteBatch* batch, bool has_transaction) {
  if (has_transaction) {
    absl::Status status = batch->size() == 0 ? absl::OkStatus() : store_->log().Write(*batch);
    if (status.ok()) status = options_.database->Commit(checkpoint_name_, checkpoint());
    if (!status.ok()) options_.database->Rollback();
    EVENTLOG_RETURN_IF_ERROR(status);
    stored_ = checkpoint();
    batch->Clear();
  }
  if (has_group_) EVENTLOG_RETURN_IF_ERROR(subscriber_.CommitIn(batch));
  return batch->size() == 0 ? absl::OkStatus() : store_->log().Write(*batch);
}

}  // namespace eventlog::inline v1::event_store_internal
