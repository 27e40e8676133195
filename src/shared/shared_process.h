// One of the processes that share a log, in all its roles. It has one thread: in a guest the
// keeper, which watches the owner, and in the owner the server of the guests.
//
//      Open: the lock is free -------------------------> owner <------------+ takes over
//      Open: its holder answers --> guest --> the owner has gone: seeks ----+
//                                     ^                                     | another has the lock
//                                     +---- its consumers come back <-------+
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "io/file_identity.h"
#include "shared/guest_server.h"
#include "shared/owner_link.h"
#include "shared/remote_owner.h"
#include "shared/seats.h"
#include "shared/session.h"
#include "shared/silence_watch.h"

namespace eventlog::inline v1::internal::shared {

class SharedProcess final : public Sharing {
 public:
  // The engine must outlive it. `id`: 1 to Presence::kMaxNumber, and that of no other process.
  SharedProcess(Engine* engine, const Times& times, int64_t id, SocketPlace place, EventFd wake);
  ~SharedProcess() override;

  // Opens the engine as the owner or as a guest. Errors as Log::Open.
  absl::Status Open();

  Owner* owner() override { return &owner_; }
  void AwaitGuests() override;
  void LetGo(ShareHolder holder) override { seats_.LetGo(holder); }
  Counts Count() const override;
  void Stop(absl::Duration timeout) override;
  void Leave() override;

 private:
  // One search for an owner, from Open or the end of the last one on.
  struct Search {
    bool is_opening = false;
    absl::Duration begun = {};
    absl::Duration next_lock = {};
    absl::Duration last_listener = {};
    absl::Duration next_look = {};
    absl::Status locked = {};  // why the last try to lock has failed
    absl::Duration failing_since = absl::InfiniteDuration();
  };

  void Run();
  // Returns when this process has a session, or is the owner. FailedPrecondition (kClosed),
  // NotFound (kDirectoryNotFound); when it opens, all errors of Log::Open.
  absl::Status FindOwner(bool is_opening);
  // Both return Unavailable where the next try may succeed without anybody's help.
  absl::Status TryToOwn(Search* search);
  absl::Status TryToVisit(Search* search);
  absl::Status BecomeOwner(LockedDirectory locked, bool is_opening);
  absl::Status BecomeGuest(bool is_opening);
  // Decides what a try that has failed means. OK: the search goes on.
  absl::Status GoOnAfter(const absl::Status& failed, Search* search);
  // Takes turns with the owner until the session ends, and returns why.
  absl::Status KeepSession();
  void EndSession();
  // Sleeps until the session or this process has something to do.
  void Wait(absl::Duration timeout);
  // Looks for a sign of life, and tells calls and the observer when there is none for long.
  // `locked`: as in Search.
  void WatchSilence(const absl::Status& locked);
  void NoteLife();
  absl::Status CheckDirectory() const;
  std::optional<uint64_t> SyncedByOwner(uint64_t generation) const;
  void StopThread();

  Engine* const engine_;
  const Times times_;
  const int64_t id_;
  const SocketPlace place_;
  const std::optional<FileIdentity> directory_;
  const int wake_fd_;
  Event wake_;
  OwnerLink link_{engine_, &place_, id_, times_, &wake_};
  Seats seats_{engine_, &link_, id_, &wake_};
  RemoteOwner owner_{engine_, &link_, &seats_};

  // These belong to the thread, and before it to Open.
  std::optional<Session> session_;
  uint64_t generation_ = 0;  // as in Hello
  SilenceWatch silence_{&place_};
  bool has_told_failure_ = false;
  std::atomic<bool> has_told_silence_{false};

  Mutex stop_mutex_;  // one Stop at a time
  Thread thread_;
  std::atomic<bool> stops_{false};
  mutable Mutex mutex_;
  CondVar resumed_;
  std::unique_ptr<GuestServer> server_ ABSL_GUARDED_BY(mutex_);  // null unless it is the owner
  std::shared_ptr<SharedMemory> proof_ ABSL_GUARDED_BY(mutex_);  // of the last owner of a guest
};

}  // namespace eventlog::inline v1::internal::shared
