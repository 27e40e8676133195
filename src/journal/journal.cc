#include "journal/journal.h"

#include <thread>
#include <utility>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

Journal::Journal(FileSystem* file_system, std::string log_directory, int64_t max_bytes,
                 Health* health, JournalFiles::OnResize on_resize)
    : max_bytes_(max_bytes),
      health_(health),
      files_(file_system, std::move(log_directory), max_bytes, std::move(on_resize)) {}

absl::Status Journal::Start(const Uuid& log_id, uint64_t generation) {
  EVENTLOG_RETURN_IF_ERROR(files_.Open(log_id));
  log_id_ = log_id;
  generation_ = generation;
  next_sequence_ = 1;
  synced_upto_.store(0, std::memory_order_release);
  if (proof_ != nullptr) proof_->Begin(generation);
  return absl::OkStatus();
}

absl::StatusOr<Journal::Mark> Journal::WriteFirstMark() {
  group_.Clear();
  const std::string_view group = group_.Finish(generation_, next_sequence_, 0, log_id_);
  bool left = false;
  bool sync_failed = false;
  absl::Status written = files_.Reserve(static_cast<int64_t>(group.size()), &left, &sync_failed);
  if (written.ok()) written = files_.Write(group, next_sequence_, /*pad=*/true);
  if (IsRefusal(written)) return Mark{next_sequence_, files_.place()};
  EVENTLOG_RETURN_IF_ERROR(written);
  EVENTLOG_RETURN_IF_ERROR(files_.Sync());
  NoteSynced(next_sequence_);
  return Mark{next_sequence_++, files_.last_place(), synced_upto()};
}

absl::Status Journal::Commit(absl::Span<const std::shared_ptr<JournalClient>> members, bool sync,
                             absl::FunctionRef<bool()> done) {
  Request request{members, sync, done};
  absl::Status status;
  bool waits = true;
  {
    Wakeups wakeups;
    MutexLock lock(&mutex_);
    request.place = requests_.insert(requests_.end(), &request);
    waits = LeadOrWait(&request, &status, &wakeups);
  }
  while (waits) {
    if (request.word.Take() == kSettled) return absl::OkStatus();
    Wakeups wakeups;
    MutexLock lock(&mutex_);
    waits = LeadOrWait(&request, &status, &wakeups);
  }
  return status;
}

bool Journal::LeadOrWait(Request* request, absl::Status* status, Wakeups* wakeups) {
  while (!request->settled && !request->done()) {
    // Wait even if the log is poisoned, because the current leader may be using this request's
    // members.
    if (leading_) {
      request->called = false;
      return true;
    }
    *status = health_->Check();
    if (!status->ok()) break;
    Lead(request);
  }
  if (request->settled || request->done()) *status = absl::OkStatus();
  if (request->settled) return false;
  requests_.erase(request->place);
  // This thread may have been woken to be the next leader. It is leaving, so wake another.
  WakeNextLeader(wakeups);
  return false;
}

// Waits briefly for the threads of the last group commit, which often append again immediately. If
// the next group started without them, they would have to wait for two fsyncs, and each fsync would
// serve only half of the threads.
void Journal::AwaitMoreRequests() {
  const std::size_t expected = std::exchange(expected_, 0);
  const absl::Duration end = Clock::System()->Monotonic() + last_group_ / 2;
  while (requests_.size() < expected && Clock::System()->Monotonic() < end) {
    mutex_.Unlock();
    std::this_thread::yield();
    mutex_.Lock();
  }
}

void Journal::Lead(Request* own) {
  leading_ = true;
  const bool alone = requests_.size() == 1 && expected_ <= 1;
  if (requests_.size() < expected_) AwaitMoreRequests();
  bool sync = false;
  for (const Request* request : requests_) {
    if (request->done()) continue;
    for (const auto& member : request->members) {  // requests often have the same member
      if (members_.empty() || members_.back() != member) members_.push_back(member);
    }
    sync = sync || request->sync;
  }
  mutex_.Unlock();
  if (alone) {
    RunGroup(members_, sync);
  } else {
    const absl::Duration begun = Clock::System()->Monotonic();
    RunGroup(members_, sync);
    last_group_ = Clock::System()->Monotonic() - begun;
  }
  members_.clear();  // this may destroy a member, so do it without the lock
  {
    Wakeups wakeups;  // wakes the next leader before the other threads
    MutexLock lock(&mutex_);
    leading_ = false;
    Settle(&wakeups);
    if (own->settled) WakeNextLeader(&wakeups);
  }
  mutex_.Lock();
}

void Journal::Settle(Wakeups* wakeups) {
  expected_ = requests_.size();
  for (auto at = requests_.begin(); at != requests_.end();) {
    Request* const request = *at;
    if (!request->done()) {
      ++at;
      continue;
    }
    at = requests_.erase(at);
    request->settled = true;
    wakeups->Add(request->word.LeaveQuietly(kSettled));
  }
}

void Journal::WakeNextLeader(Wakeups* wakeups) {
  const bool poisoned = health_->poisoned();
  if (leading_ && !poisoned) return;
  for (Request* request : requests_) {
    if (!std::exchange(request->called, true)) wakeups->Add(request->word.LeaveQuietly(kRecheck));
    if (!poisoned) return;
  }
}

absl::Status Journal::SyncToClose() {
  EVENTLOG_RETURN_IF_ERROR(SyncAndMark().status());
  if (const absl::Status synced = files_.Sync(); !synced.ok()) PoisonWith(synced);
  return health_->Check();
}

void Journal::RunGroup(const JournalClients& members, bool sync) {
  if (health_->poisoned()) return;
  const NoCancellation no_cancellation;  // also for a FileSystem of the application
  // Ignore a rejected group and still fsync, because some callers are waiting only for the fsync of
  // earlier groups.
  WriteGroup(members, sync).IgnoreError();
  if (health_->poisoned() || !sync) return;
  if (files_.unsynced()) {
    const absl::Status synced = sync_times_.Measure([this] { return files_.Sync(); });
    if (!synced.ok()) return PoisonWith(synced);
    if (proof_ != nullptr) {
      return publication_.Run([&] {
        NoteSynced(next_sequence_ - 1);
        for (const auto& member : members) member->OnSynced();
      });
    }
    NoteSynced(next_sequence_ - 1);
  }
  for (const auto& member : members) member->OnSynced();
}

void Journal::PoisonOnIoError(const absl::Status& prepared) {
  if (!prepared.ok() && !IsRefusal(prepared)) PoisonWith(prepared);
}

absl::Status Journal::GroupFailed(const JournalClients& members, const absl::Status& cause) {
  if (IsRefusal(cause)) {
    for (const auto& member : members) member->OnRefused(cause);
  } else {
    PoisonWith(cause);
  }
  return cause;
}

absl::Status Journal::WriteGroup(const JournalClients& members, bool sync) {
  group_.Clear();
  for (const auto& member : members) {
    if (group_.bytes() >= kFullGroupBytes) break;
    member->Collect(&group_);
  }
  if (group_.empty()) return absl::OkStatus();
  has_note_ = watermarks_->Collect(&group_);

  bool left = false;
  bool sync_failed = false;
  absl::Status reserved = files_.Reserve(static_cast<int64_t>(group_.bytes()), &left, &sync_failed);
  if (!reserved.ok()) {
    return GroupFailed(members, sync_failed ? AsFailure(reserved) : reserved);
  }
  if (left) NoteSynced(next_sequence_ - 1);
  const bool is_for_replicas =
      replicate_ != nullptr && !group_.frames().empty() && !group_.is_from_leader();
  return is_for_replicas ? ReplicateGroup(members, sync) : WriteReserved(members, sync);
}

// Sends the group to the replicas, then writes it locally. Once the replicas have the group it
// cannot be rejected, so any local write error poisons the log.
absl::Status Journal::ReplicateGroup(const JournalClients& members, bool sync) {
  absl::Status written;
  const absl::Status replicated =
      replicate_(group_.frames(), [&] { written = WriteReserved(members, sync); });
  if (replicated.ok()) return written;
  for (const auto& member : members) member->OnRefused(replicated);
  return replicated;
}

absl::Status Journal::WriteReserved(const JournalClients& members, bool sync) {
  const uint64_t sequence = next_sequence_;
  const std::string_view bytes = group_.Finish(generation_, sequence, synced_upto(), log_id_);
  if (absl::Status written = files_.Write(bytes, sequence, sync); !written.ok()) {
    return GroupFailed(members, replicate_ == nullptr ? written : AsFailure(written));
  }
  ++next_sequence_;
  if (has_note_) watermarks_->OnWritten();
  for (const auto& member : members) member->OnWritten(sequence);
  if (sync) {  // requests that need no sync can return now
    Wakeups wakeups;
    MutexLock lock(&mutex_);
    Settle(&wakeups);
  }
  return absl::OkStatus();
}

// A journal client without records of its own. It captures the journal's position for a checkpoint.
class Journal::Marker final : public JournalClient {
 public:
  Marker(Journal* journal, Carry carry) : journal_(journal), carry_(std::move(carry)) {}

  void Collect(GroupBuilder* group) override {
    if (carry_ == nullptr) return;
    const std::size_t before = group->bytes();
    carry_(group, journal_->files_.room());
    mark.carried = group->bytes() > before;
    carry_ = nullptr;
    group->Mark();
    in_group_ = true;
  }
  void OnWritten(uint64_t sequence) override {
    mark.sequence = sequence;
    mark.place = journal_->files_.last_place();
  }
  void OnSynced() override {
    // Collect was skipped because the group was full. Wait for the next group.
    if (carry_ != nullptr) return;
    if (!in_group_) {
      mark.sequence = journal_->next_sequence_;
      mark.place = journal_->files_.place();
    }
    mark.synced_upto = journal_->synced_upto();
    marked.store(true, std::memory_order_release);
  }
  // If the marker's group is rejected, OnSynced still completes the mark after the earlier groups
  // are fsynced.
  void OnRefused(const absl::Status&) override {
    mark.carried = false;
    in_group_ = false;
  }

  Mark mark;
  std::atomic<bool> marked{false};

 private:
  Journal* const journal_;
  Carry carry_;
  bool in_group_ = false;  // the marker's Collect was called for the current group
};

absl::StatusOr<Journal::Mark> Journal::SyncAndMark(Carry carry) {
  const auto marker = std::make_shared<Marker>(this, std::move(carry));
  EVENTLOG_RETURN_IF_ERROR(Commit({marker}, true, [&] { return marker->marked.load(); }));
  return marker->mark;
}

// A journal client without records. It forces the leader to write a group, which then includes the
// pending watermark note.
class Journal::NoteRequest final : public JournalClient {
 public:
  void Collect(GroupBuilder* group) override { group->Mark(); }
  void OnWritten(uint64_t) override { is_done.store(true, std::memory_order_release); }
  void OnSynced() override {}
  void OnRefused(const absl::Status&) override { is_done.store(true, std::memory_order_release); }

  std::atomic<bool> is_done{false};
};

absl::Status Journal::NoteWatermarks(const WatermarkSource* except) {
  if (!watermarks_->HasUnnoted(except)) return absl::OkStatus();
  const auto request = std::make_shared<NoteRequest>();
  return Commit({request}, /*sync=*/false, [&] { return request->is_done.load(); });
}

void Journal::PoisonWith(const absl::Status& cause) {
  static_cast<void>(health_->Poison(Health::Failure::kJournal, cause));
}

}  // namespace eventlog::inline v1::internal
