#include "event_store/checkpoint_wait.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/subscriber.h"
#include "event_store/validation.h"
#include "event_store/view_releases.h"
#include "eventlog/interruptible.h"
#include "eventlog/lineage.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr absl::Duration kShortestCheckPause = absl::Microseconds(50);
constexpr absl::Duration kLongestCheckPause = absl::Milliseconds(20);

struct Shortfall {
  int64_t checkpoint = kStartPosition;
  std::string why = {};  // empty: the position is reached
};

// Whether the group's checkpoint may differ from that of the view's database. A restore brings back
// only the former.
bool AwaitsCheck(const ViewReleases& releases, const StoreView& view, int64_t committed) {
  const bool is_restored = !view.gaps.empty() && committed < view.gaps.back().marker;
  return releases.check.has_value() || (is_restored && !releases.started.empty());
}

// Returns the error of an invalid view, unless its remedy has been requested.
absl::Status CheckViewIsValid(Store* store, std::string_view name) {
  // An adoption ends after it has deleted the error, so the order of the reads matters.
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_adopting, IsAdopting(store->log(), name));
  EVENTLOG_ASSIGN_OR_RETURN(const ViewReleases releases, ViewReleases::Load(store, name));
  if (is_adopting || releases.AwaitsRebuild()) return absl::OkStatus();
  return releases.check.value_or(absl::OkStatus());
}

absl::StatusOr<Shortfall> ShortfallOfGroup(Store* store, const StoreView& view,
                                           std::string_view name, int64_t position) {
  // A rebuild rewinds the checkpoint before it ends the request, so the order of the reads matters.
  EVENTLOG_ASSIGN_OR_RETURN(const ViewReleases releases, ViewReleases::Load(store, name));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t committed, CommittedCheckpoint(store, name));
  const int64_t checkpoint = releases.AwaitsRebuild() ? kStartPosition : committed;
  const bool is_trusted = !releases.AwaitsRebuild() && !AwaitsCheck(releases, view, committed);
  if (checkpoint >= position && is_trusted) return Shortfall{checkpoint};
  if (releases.check.has_value()) EVENTLOG_RETURN_IF_ERROR(CheckViewIsValid(store, name));
  return Shortfall{checkpoint,
                   releases.AwaitsRebuild() ? "it is waiting for a process to rebuild it"
                   : checkpoint >= position ? "it is waiting for a process to check its view"
                   : checkpoint < 0
                       ? "it has committed nothing; check its name, and that it calls Commit"
                       : fmt::format("its checkpoint is {}", checkpoint)};
}

// A database does not store a checkpoint for events that its view ignores.
absl::StatusOr<Shortfall> ShortfallOfDatabase(Store* store, OwnView* own, int64_t position) {
  const int64_t checkpoint = own->checkpoint.load();
  if (checkpoint >= position) return Shortfall{checkpoint};
  own->is_awaited.store(true);
  EVENTLOG_ASSIGN_OR_RETURN(StoreView view, store->View());
  if (view.head >= position && view.last_erasure <= checkpoint) {
    const std::vector<RecordSelector> any = SelectorsOf(own->query);
    EventPage next;
    EVENTLOG_RETURN_IF_ERROR(
        PageReader(store, any, &next).ReadAt(view, {.after = checkpoint, .limit = 1}));
    if (next.empty() ? next.caught_up() : next.begin()->position() > position) {
      return Shortfall{checkpoint};
    }
  }
  return Shortfall{checkpoint,
                   fmt::format("the checkpoint in this process's database is {}{}", checkpoint,
                               own->is_local ? ""
                                             : "; if each replica has its own database, set "
                                               "ProjectionOptions::local")};
}

absl::StatusOr<Shortfall> ShortfallOf(Store* store, const StoreView& view, std::string_view name,
                                      int64_t position) {
  const std::shared_ptr<OwnView> own = store->own_views()->Find(name);
  if (own == nullptr || !own->is_local) {
    EVENTLOG_ASSIGN_OR_RETURN(Shortfall group, ShortfallOfGroup(store, view, name, position));
    if (own == nullptr || !group.why.empty()) return group;
  }
  return ShortfallOfDatabase(store, own.get(), position);
}

}  // namespace

// Polls, because no notification of a commit reaches all kinds of processes. Each pause is an
// eighth of the time so far, which bounds both the added latency and the number of checks.
absl::Status AwaitCheckpoint(Store* store, std::string_view name, int64_t position,
                             absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(CheckName("the name of the subscription", name));
  EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store->View());
  EVENTLOG_RETURN_IF_ERROR(view.CheckKept("the position to wait for", position));
  Clock* const clock = Clock::System();  // the subscription's thread needs real time
  for (const absl::Duration start = clock->Monotonic();;) {
    const absl::Duration waited = clock->Monotonic() - start;
    EVENTLOG_ASSIGN_OR_RETURN(const Shortfall lack, ShortfallOf(store, view, name, position));
    if (lack.why.empty()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(store->topic().EndOffset());  // fails if the store was deleted
    if (waited >= timeout || internal::IsInterrupted()) {
      const std::string message =
          fmt::format("subscription {} has not reached position {} of {}: {}", Quoted(name),
                      position, store->name(), lack.why);
      return internal::WithActualOffset(internal::MakeError(ErrorReason::kTimedOut, message),
                                        lack.checkpoint);
    }
    internal::UncancellableSleep(std::min(
        std::clamp(waited / 8, kShortestCheckPause, kLongestCheckPause), timeout - waited));
    // Without a background thread, a read-only log sees new commits only through this call.
    if (store->log().options().open_mode == OpenMode::kReadOnly) {
      EVENTLOG_RETURN_IF_ERROR(store->log().RunMaintenance());
    }
  }
}

}  // namespace eventlog::inline v1::event_store_internal
