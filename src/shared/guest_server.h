// The one thread on which the owner serves all guests. It reads what has come on all connections,
// begins every request, waits once for the disk, answers, and tells the news.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "io/presence.h"
#include "io/shared_memory.h"
#include "shared/door.h"
#include "shared/open_shared.h"
#include "shared/round.h"
#include "shared/served_guest.h"

namespace eventlog::inline v1::internal::shared {

class GuestServer {
 public:
  // Opens the door, where guests wait until Run. Call it with the lock, before the recovery. The
  // pointers must outlive this object. Errors as Door::Open.
  static absl::StatusOr<std::unique_ptr<GuestServer>> Open(Engine* engine, const SocketPlace* place,
                                                           int64_t owner, const Times& times);

  // For the journal.
  SyncProof* proof() const { return reinterpret_cast<SyncProof*>(proof_->bytes().data()); }
  // Serves until Stop. Calls `resume` when the guests of the last owner are back.
  void Run(absl::FunctionRef<void()> resume);
  // Thread-safe, both.
  void Stop();
  int64_t guests() const { return guests_.load(); }

 private:
  // One connection.
  struct Visitor {
    explicit Visitor(Channel its_channel) : channel(std::move(its_channel)) {}

    Channel channel;
    bool has_ended = false;
    int64_t guest = 0;                     // 0: it has not said who it is
    std::unique_ptr<ServedGuest> session;  // null unless it is one
    // The rest is for a line.
    std::optional<ReceiptPage> page;
    std::optional<Request> request;  // that has come and has no answer yet
    bool is_expected = false;        // the last sync was for it, so it may be back in a moment
    Thread errand;                   // for a slow request
    std::atomic<bool> has_answer{false};
    Answer answer;  // of that thread
  };

  GuestServer(Engine* engine, const Times& times, EventFd wake);
  // Waits for anything to come, and reads it.
  void Poll(absl::Duration timeout);
  void Read(Visitor* visitor);
  void TakeFirst(std::string_view message, Visitor* visitor);
  void TakeHello(Hello hello, Visitor* visitor);
  void TakeRequest(std::string_view message, Visitor* visitor);
  // Waits a moment for the guests that the last sync has released, so that the next one serves all.
  void AwaitReturning();
  void ServeRequests();
  void Begin(Visitor* visitor, Round* round);
  void BeginErrand(Visitor* visitor);
  void EndErrands();
  static void Respond(const Answer& answer, Visitor* visitor);
  void TellNews();
  void DropEnded();

  Engine* const engine_;
  const Times times_;
  const int wake_fd_;
  Event wake_;
  std::optional<OwnedDescriptor> proof_descriptor_;
  std::shared_ptr<SharedMemory> proof_;
  std::unique_ptr<Door> door_;
  std::atomic<bool> stops_{false};
  std::atomic<int64_t> guests_{0};

  // Those below belong to the thread.
  std::list<Visitor> visitors_;
  std::map<int64_t, Visitor*> sessions_;  // by guest
  std::vector<pollfd> events_;            // of wake_, then of each visitor
  bool may_have_news_ = false;
  absl::Duration news_due_ = absl::InfiniteDuration();
  absl::Duration last_sync_;  // how long it took
  // While it waits for the guests of the last owner.
  std::optional<Presence> awaited_;
  std::set<int64_t> come_back_;
};

}  // namespace eventlog::inline v1::internal::shared
