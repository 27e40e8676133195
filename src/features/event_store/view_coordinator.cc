#include "eventlog/internal/view_coordinator.h"

#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "event_store/store_identity.h"
#include "event_store/subscriber.h"
#include "event_store/validation.h"
#include "event_store/view_releases.h"
#include "eventlog/internal/leadership.h"
#include "eventlog/lineage.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::string_view kClaimFormat = "v1 ";

// The content of a ViewClaim.
struct BuiltView {
  std::string store_id;
  std::string topic_id;  // differs from store_id in an imported store
  Release release;
};

absl::StatusOr<BuiltView> DecodeClaim(const ViewClaim& claim) {
  std::string_view detail = claim.detail;
  const bool is_known = detail.starts_with(kClaimFormat);
  detail.remove_prefix(is_known ? kClaimFormat.size() : 0);
  const std::size_t space = detail.find(' ');
  std::optional<Release> release = Release::FromText(detail.substr(space + 1));
  if (is_known && release.has_value()) {
    return BuiltView{claim.owner, std::string(detail.substr(0, space)), *std::move(release)};
  }
  return internal::MakeError(ErrorReason::kNewerFormat,
                             "cannot decode the view's claim, which a newer version of eventlog "
                             "may have written; upgrade, or run `eventlog events rebuild`");
}

std::set<std::string> KeysOf(const ViewReleases& releases) {
  std::set<std::string> keys;
  for (const Release& release : releases.started) keys.insert(release.NoteKey());
  if (releases.requested_version.has_value()) keys.insert(kRebuildNote);
  if (releases.check.has_value()) keys.insert(kCheckNote);
  return keys;
}

}  // namespace

class ViewCoordinator::Planner {
 public:
  Planner(std::shared_ptr<Store> store, const ViewDefinition& definition)
      : store_(std::move(store)),
        name_(definition.name),
        own_{definition.version, ViewQuery(definition.query), definition.can_reset},
        query_status_(CheckQuery(definition.query)),
        has_notes_(!definition.is_local &&
                   store_->log().options().open_mode != OpenMode::kReadOnly) {}

  absl::Status CheckName() const {
    return has_notes_ ? CheckNameIsFree(store_.get(), name_) : absl::OkStatus();
  }

  absl::Status Announce() {
    EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("version", own_.version, 1));
    EVENTLOG_RETURN_IF_ERROR(query_status_);
    if (own_.version > 1 && !own_.can_reset) {
      return Invalid("a version above 1 needs a reset handler, which empties the view");
    }
    if (!has_notes_ || is_announced_) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const auto releases, ViewReleases::Load(store_.get(), name_));
    if (!releases.started.empty()) {
      const Release& last = releases.started.back();
      is_announced_ = last.ToText() == own_.ToText() && last.can_reset == own_.can_reset;
      if (is_announced_) return absl::OkStatus();
      own_.start = last.start + 1;
    }
    const absl::Status stored = Change({{own_.NoteKey(), own_.Note()}});
    is_announced_ = stored.ok();
    return ReasonOf(stored) == ErrorReason::kNotLeader ? absl::OkStatus() : stored;
  }

  absl::Status RequestCheck() {
    if (!has_notes_) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t committed, CommittedCheckpoint(store_.get(), name_));
    EVENTLOG_ASSIGN_OR_RETURN(const auto releases, ViewReleases::Load(store_.get(), name_));
    if (committed == kStartPosition && !releases.check.has_value()) return absl::OkStatus();
    // The process that has the name has requested its own check.
    const auto group = store_->log().DescribeGroup(name_);
    if (group.ok() && !group->members.empty()) return absl::OkStatus();
    const absl::Status stored = Change({{kCheckNote, internal::ViewNote()}});
    const ErrorReason reason = ReasonOf(stored);
    const bool may_start = reason == ErrorReason::kNotLeader || reason == ErrorReason::kDiskFull;
    return may_start ? absl::OkStatus() : stored;
  }

  // Tells the processes that wait for the view if it is invalid. After a failed write, the caller's
  // retry repeats it.
  void ShareRefusal(const absl::Status& error) {
    const std::optional<internal::ViewNote> note = ViewReleases::InvalidViewNote(error);
    if (!has_notes_ || !note.has_value()) return;
    if (releases_.check.has_value() && releases_.check->message() == error.message()) return;
    Change({{kCheckNote, note}}).IgnoreError();
  }

  absl::StatusOr<ViewPlan> Plan(int64_t checkpoint, const std::optional<StoredView>& stored) {
    EVENTLOG_RETURN_IF_ERROR(Load());
    if (const int64_t wanted = releases_.WantedVersion(); wanted > own_.version) {
      return Superseded(wanted);
    }
    const StoredView view = stored.value_or(StoredView{
        .claim = releases_.claim, .has_checkpoint = checkpoint != kStartPosition, .is_new = true});
    const bool is_requested = releases_.requested_version.has_value();
    if (is_requested && !own_.can_reset) {
      return Mismatch("a rebuild was requested, but this release has no reset handler");
    }
    std::optional<int64_t> resumed;
    if (!is_requested) {
      EVENTLOG_ASSIGN_OR_RETURN(
          resumed, view.has_checkpoint ? Continue(checkpoint, view) : WithoutCheckpoint(view));
    }
    checkpoint = resumed.value_or(kStartPosition);
    EVENTLOG_RETURN_IF_ERROR(CheckHistory(checkpoint));
    const bool was_deleted = !view.has_checkpoint && !view.claim.owner.empty();
    EVENTLOG_RETURN_IF_ERROR(
        ChooseGuarded(checkpoint, is_requested || was_deleted || is_adopting_));
    claim_ = OwnClaim();
    return ViewPlan{checkpoint, claim_, !resumed.has_value() && own_.can_reset};
  }

  absl::Status Finish() {
    has_held_claim_ = true;
    if (!has_notes_) return absl::OkStatus();
    internal::ViewNoteChanges changes;
    for (const std::string& key : obsolete_) changes[key] = std::nullopt;
    if (releases_.requested_version.has_value()) changes[kRebuildNote] = std::nullopt;
    if (releases_.check.has_value()) changes[kCheckNote] = std::nullopt;
    known_keys_ = KeysOf(releases_);
    for (const auto& change : changes) known_keys_.erase(change.first);
    if (releases_.claim != claim_) {
      changes[kBuiltNote] = ViewReleases::BuiltNote(own_.version, claim_);
    }
    EVENTLOG_RETURN_IF_ERROR(Change(changes));
    return is_adopting_ ? EndAdoption(store_->log(), name_) : absl::OkStatus();
  }

  // A release is announced before its events are appended, so the notes must be read after the
  // page.
  absl::StatusOr<std::optional<int64_t>> Admit(int64_t from, int64_t to) {
    if (!has_notes_) return to;
    EVENTLOG_ASSIGN_OR_RETURN(const auto releases, ViewReleases::Load(store_.get(), name_));
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_adopting, IsAdopting(store_->log(), name_));
    if (is_adopting || KeysOf(releases) != known_keys_) return std::nullopt;
    for (const ViewQuery& other : guarded_) {
      if (to == from) break;
      EVENTLOG_ASSIGN_OR_RETURN(const auto missed,
                                own_.query.FirstMissed(store_.get(), other, from, to));
      if (!missed.has_value()) continue;
      EVENTLOG_ASSIGN_OR_RETURN(const StoreView events, store_->View());
      to = missed->commit_begin - 1;
      if (to > from && events.GapAt(to) == nullptr) continue;
      return Mismatch(fmt::format(
          "the event at position {} ({}) is left to another release, whose query matches it. If "
          "that release was rolled back, rebuild the view",
          missed->position, Quoted(missed->type)));
    }
    return to;
  }

 private:
  // The checkpoint at which the view continues, or nullopt if it starts over.
  using Resumption = absl::StatusOr<std::optional<int64_t>>;

  absl::Status Load() {
    EVENTLOG_ASSIGN_OR_RETURN(identity_, IdentityOf(store_.get()));
    if (!has_notes_) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(releases_, ViewReleases::Load(store_.get(), name_));
    if (!KeysOf(releases_).contains(own_.NoteKey())) {  // another release has forgotten this one
      EVENTLOG_RETURN_IF_ERROR(Change({{own_.NoteKey(), own_.Note()}}));
      releases_.started.insert(releases_.started.begin(), own_);
    }
    EVENTLOG_ASSIGN_OR_RETURN(is_adopting_, IsAdopting(store_->log(), name_));
    EVENTLOG_ASSIGN_OR_RETURN(committed_, CommittedCheckpoint(store_.get(), name_));
    return absl::OkStatus();
  }

  Resumption Continue(int64_t checkpoint, const StoredView& view) const {
    BuiltView built = {identity_.id, store_->id(), {1, own_.query}};  // an earlier release's view
    if (!view.claim.owner.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(built, DecodeClaim(view.claim));
    }
    if (!HasEventsOf(built, checkpoint)) {
      if (is_adopting_) return Adopt();
      // Otherwise the unclosed log of an earlier test would take the view back.
      const bool has_lost_it = has_held_claim_ && store_->log().options().memory;
      if (built.store_id.starts_with(kMemoryLineagePrefix) && !has_lost_it) {
        return WithoutCheckpoint({});
      }
      return WrongStore(built, checkpoint);
    }
    if (built.release.version < own_.version) return std::nullopt;
    if (built.release.version > own_.version) {
      return UnlessRestored(Superseded(built.release.version), checkpoint);
    }
    if (is_adopting_) return checkpoint;
    EVENTLOG_ASSIGN_OR_RETURN(const auto differs, Difference(built.release.query, checkpoint));
    if (!differs.has_value()) return checkpoint;
    return UnlessRestored(
        Mismatch(fmt::format(
            "its query has changed, and the view was built from other events, first at position {} "
            "({}). Increase its version, or rebuild the view",
            differs->position, Quoted(differs->type))),
        checkpoint);
  }

  // If the log knows that this release has built the view, the database is from an older backup.
  Resumption UnlessRestored(absl::Status refusal, int64_t checkpoint) const {
    const bool is_restored = releases_.claim == OwnClaim();
    if (!is_restored || !own_.can_reset) return refusal;
    EVENTLOG_RETURN_IF_ERROR(CheckHistory(checkpoint));
    return std::nullopt;
  }

  // Fails if the view contains events that the store lacks.
  absl::Status CheckHistory(int64_t checkpoint) const {
    EVENTLOG_ASSIGN_OR_RETURN(const StoreView events, store_->View());
    const absl::Status status = events.CheckPosition("the checkpoint", checkpoint);
    const std::optional<int64_t> actual = ActualOffset(status);
    if (!actual.has_value()) return status;
    return internal::WithActualOffset(Refusal(ReasonOf(status), internal::ToStd(status.message())),
                                      *actual);
  }

  ViewClaim OwnClaim() const {
    return {std::string(store_->log().options().memory ? kMemoryLineagePrefix : "") + identity_.id,
            fmt::format("{}{} {}", kClaimFormat, store_->id(), own_.ToText())};
  }

  // A checkpoint that was deleted on purpose leaves its claim behind.
  Resumption WithoutCheckpoint(const StoredView& view) const {
    if (is_adopting_) return Adopt();
    const bool has_claim = !view.claim.owner.empty();
    const bool is_test = view.claim.owner.starts_with(kMemoryLineagePrefix);
    // It may have run in the database of another replica.
    const bool may_start_over = own_.can_reset && internal::IsReplicated(store_->log());
    const bool has_run = committed_ != kStartPosition && !may_start_over;
    const bool is_lost = view.lacks_table ? has_run || (has_claim && !is_test)
                                          : has_run && !has_claim && !own_.can_reset;
    if (!is_lost || view.is_new) return std::nullopt;
    return Refusal(ErrorReason::kDurableDataMissing,
                   fmt::format("{} is missing, although the view has been updated before. Restore "
                               "it, or rebuild the view. If the view's rows are intact, `eventlog "
                               "connector adopt` continues after position {}",
                               view.lacks_table ? "the table eventlog_checkpoints"
                                                : "its row in eventlog_checkpoints",
                               committed_));
  }

  Resumption Adopt() const {
    const bool is_valid = committed_ != kStartPosition && releases_.built_version == own_.version;
    return is_valid ? std::optional(committed_) : std::nullopt;
  }

  bool HasEventsOf(const BuiltView& built, int64_t checkpoint) const {
    if (built.topic_id == store_->id()) return true;
    return IsImportOf(built) && checkpoint <= identity_.imported_head;
  }

  bool IsImportOf(const BuiltView& built) const {
    return identity_.has_unknown_origin || built.store_id == identity_.id;
  }

  // Returns an event up to the checkpoint that only one of the two queries matches.
  absl::StatusOr<std::optional<MissedEvent>> Difference(const ViewQuery& other,
                                                        int64_t checkpoint) const {
    EVENTLOG_ASSIGN_OR_RETURN(
        auto added, other.FirstMissed(store_.get(), own_.query, kStartPosition, checkpoint));
    if (added.has_value()) return added;
    return own_.query.FirstMissed(store_.get(), other, kStartPosition, checkpoint);
  }

  // Selects the other releases that could continue the view. No process reports that its release
  // has ended, so an operator's intervention forgets all but the one that has started last.
  absl::Status ChooseGuarded(int64_t checkpoint, bool forgets) {
    guarded_.clear();
    obsolete_.clear();
    for (const Release& other : releases_.started) {
      if (other.ToText() == own_.ToText()) continue;
      const bool is_last = &other == &releases_.started.back();
      if (other.version < own_.version || (forgets && !is_last)) {
        obsolete_.push_back(other.NoteKey());
        continue;
      }
      EVENTLOG_ASSIGN_OR_RETURN(const auto differs, Difference(other.query, checkpoint));
      if (!differs.has_value()) {
        guarded_.push_back(other.query);
      } else if (!is_last) {
        obsolete_.push_back(other.NoteKey());
      }
    }
    return absl::OkStatus();
  }

  absl::Status WrongStore(const BuiltView& built, int64_t checkpoint) const {
    const std::string why =
        IsImportOf(built)
            ? fmt::format(
                  "it was built from another copy of the store up to position {}, but this "
                  "copy shares its events only up to position {}",
                  checkpoint, identity_.imported_head)
            : fmt::format(
                  "it was built from the store with the ID {}, but this store has the ID {}",
                  built.store_id, identity_.id);
    return Refusal(ErrorReason::kWrongLog, why + ". Open the right log, or rebuild the view");
  }

  absl::Status Superseded(int64_t version) const {
    return Refusal(
        ErrorReason::kConfigMismatch,
        fmt::format("this release has version {0}, and another one has started version {1}. If "
                    "that release was rolled back, rebuild the view with version {0}",
                    own_.version, version),
        fmt::format(" --to-version {}", own_.version));
  }

  absl::Status Mismatch(std::string_view why) const {
    return Refusal(ErrorReason::kConfigMismatch, why);
  }

  absl::Status Refusal(ErrorReason reason, std::string_view why,
                       std::string_view flags = "") const {
    const std::string remedy =
        own_.can_reset
            ? fmt::format("To rebuild it, run `eventlog events rebuild DIR {} {}{}`",
                          store_->name(), name_, flags)
            : "To rebuild a view without a reset handler, empty it and delete its checkpoint";
    return internal::MakeError(
        reason, fmt::format("cannot update the view {} of the event store {}: {}. {}", name_,
                            store_->name(), why, remedy));
  }

  absl::Status Change(const internal::ViewNoteChanges& changes) {
    return internal::ChangeViewNotes(store_->log(), store_->name(), name_, changes);
  }

  const std::shared_ptr<Store> store_;
  const std::string name_;
  Release own_;
  const absl::Status query_status_;
  const bool has_notes_;
  bool is_announced_ = false;
  bool has_held_claim_ = false;

  // As of the last Plan.
  StoreIdentity identity_;
  ViewReleases releases_;
  bool is_adopting_ = false;
  int64_t committed_ = kStartPosition;  // the group's copy of the checkpoint
  ViewClaim claim_;
  std::vector<ViewQuery> guarded_;  // the checkpoint must not pass an event that only these match
  std::vector<std::string> obsolete_;  // the notes of releases that Finish deletes
  std::set<std::string> known_keys_;   // of the notes that the plan has taken into account
};

ViewCoordinator::ViewCoordinator(const EventStore& store, const ViewDefinition& definition)
    : planner_(std::make_unique<Planner>(Store::Of(store), definition)) {}

ViewCoordinator::~ViewCoordinator() = default;

absl::Status ViewCoordinator::CheckName() const { return planner_->CheckName(); }

absl::Status ViewCoordinator::Announce() { return planner_->Announce(); }

absl::Status ViewCoordinator::RequestCheck() { return planner_->RequestCheck(); }

absl::StatusOr<ViewPlan> ViewCoordinator::Plan(int64_t checkpoint,
                                               const std::optional<StoredView>& stored) {
  absl::StatusOr<ViewPlan> plan = planner_->Plan(checkpoint, stored);
  if (!plan.ok()) planner_->ShareRefusal(plan.status());
  return plan;
}

absl::Status ViewCoordinator::Finish() { return planner_->Finish(); }

absl::StatusOr<std::optional<int64_t>> ViewCoordinator::Admit(int64_t from, int64_t to) {
  return planner_->Admit(from, to);
}

}  // namespace eventlog::inline v1::event_store_internal
