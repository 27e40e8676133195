#include "event_store/page_applier.h"

#include <algorithm>

#include "base/text.h"
#include "event_store/validation.h"
#include "eventlog/dead_letter.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::size_t kMaxReasonBytes = 4096;

}  // namespace

PageApplier::Result PageApplier::Apply(absl::Span<const EventView> events, WriteBatch* batch) {
  Result result;
  while (!events.empty() && result.error.ok()) {
    const EventView& event = events.front();
    std::size_t handled = 1;
    if (const auto rejected = rejected_.find(event.position()); rejected != rejected_.end()) {
      AddDeadLetter(event, rejected->second, batch);
      ++result.skipped;
    } else if (const std::optional<Erasure> erasure = event.erasure()) {
      result.failed = &event;
      result.error = options_.erase == nullptr
                         ? Invalid("it is an erasure notice; set ProjectionOptions::erase")
                         : options_.erase(*erasure, *batch);
    } else if (options_.apply_page != nullptr && event.position() > suspect_until_) {
      handled = ApplyRun(events, batch, &result);
    } else {
      handled = ApplyOne(event, batch, &result);
    }
    if (handled == 0) return {.must_repeat = true};
    events.remove_prefix(handled);
  }
  return result;
}

std::size_t PageApplier::ApplyRun(absl::Span<const EventView> events, WriteBatch* batch,
                                  Result* result) {
  const auto is_notice = [](const EventView& event) { return event.erasure().has_value(); };
  const auto run = events.first(
      static_cast<std::size_t>(std::ranges::find_if(events, is_notice) - events.begin()));
  if (!options_.apply_page(run, *batch).ok()) {
    suspect_until_ = events.back().position();
    return 0;
  }
  result->events += std::ssize(run);
  return run.size();
}

// A rejection does not end the pass, or a commit with many rejected events would be repeated as
// often.
std::size_t PageApplier::ApplyOne(const EventView& event, WriteBatch* batch, Result* result) {
  const bool may_skip = options_.on_rejection == OnRejection::kSkip;
  ViewDatabase* const database = may_skip ? options_.database.get() : nullptr;
  const absl::Status saved = database == nullptr ? absl::OkStatus() : database->SetSavepoint();
  if (!saved.ok() && !absl::IsUnimplemented(saved)) {
    *result = {.error = saved};
    return 1;
  }
  const std::size_t size = batch->size();
  const absl::Status status = options_.apply != nullptr ? options_.apply(event, *batch)
                                                        : options_.apply_page({&event, 1}, *batch);
  if (!may_skip || !absl::IsInvalidArgument(status)) {
    result->error = status;
    result->failed = &event;
    ++result->events;
    return 1;
  }
  rejected_[event.position()] = status;
  if (database != nullptr && !(saved.ok() && database->RollbackToSavepoint().ok())) return 0;
  result->must_repeat |= batch->size() != size;  // a batch cannot be truncated
  AddDeadLetter(event, status, batch);
  ++result->skipped;
  return 1;
}

void PageApplier::AddDeadLetter(const EventView& event, const absl::Status& why,
                                WriteBatch* batch) const {
  if (options_.dead_letter_topic.empty()) return;
  const std::string_view reason = internal::ToStd(why.message()).substr(0, kMaxReasonBytes);
  batch->Append(dead_letters_, {.value = "",
                                .headers = {{DeadLetter::kTopic, store_},
                                            {DeadLetter::kPartition, "0"},
                                            {DeadLetter::kOffset, std::to_string(event.position())},
                                            {DeadLetter::kGroup, options_.name},
                                            {DeadLetter::kMessage, reason}}});
}

}  // namespace eventlog::inline v1::event_store_internal
