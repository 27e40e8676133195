// One guest, as the owner knows it: its members, its share consumers with their jobs, and what it
// wants to hear of. All of that ends with its session, so what a dead process had is free at once.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "client/share_consumer_state.h"
#include "engine/engine.h"
#include "shared/messages.h"

namespace eventlog::inline v1::internal::shared {

// For the thread that serves the guests.
class ServedGuest {
 public:
  // `wake` is set when TakeNews may have some. `keeps_partitions`: nobody can have had those of its
  // members since their last owner. The pointers must outlive this object.
  ServedGuest(Engine* engine, Event* wake, Hello hello, bool keeps_partitions);
  ~ServedGuest();
  ServedGuest(const ServedGuest&) = delete;
  ServedGuest& operator=(const ServedGuest&) = delete;

  void Take(Report report);
  // nullopt: there are none, or the guest has not reported since the last ones.
  std::optional<News> TakeNews();
  // When there will be news without anybody setting `wake`.
  absl::Duration UntilDue() const;
  // Call it inside the gate.
  Answer TakeJobs(const shared::TakeJobs& request);

 private:
  struct Seat {
    SeatState state;
    bool has_joined = false;  // or is refused
    bool is_told = false;     // of that
    absl::Status refusal;
    std::unique_ptr<Membership> member;
    int64_t changes = 0;        // that it was told
    bool has_reported = false;  // since the last look at it
    std::shared_ptr<ShareConsumerState> worker;
    bool waits_for_jobs = true;
  };
  struct Watched {
    std::shared_ptr<Partition> partition;
    int64_t told_end = -1;
  };
  struct Held {
    std::shared_ptr<ShareQueue> queue;
    ShareRetries retries;
    std::vector<int64_t> offsets;
    int64_t take = 0;  // the number of its TakeJobs; 0: it was claimed
  };

  void SetSeats(std::vector<SeatState> states);
  // Lets the seats join that have not, unless they have to wait for the guests of the last owner.
  void JoinAll();
  absl::Status JoinGroup(const MemberState& state, Seat* seat);
  void FindWatched();
  void Listen();
  void StopListening();
  std::optional<SeatNews> NewsOf(Seat* seat);
  static std::optional<GroupChange> ChangeOf(Seat* seat);
  // `has_failed`: its jobs wait as after a failure. Otherwise they are free at once.
  static void Free(ShareHolder holder, const Held& held, bool has_failed);
  void ForgetAcknowledged();

  Engine* const engine_;
  Event* const wake_;
  std::map<int64_t, Seat> seats_;
  std::map<const Partition*, Watched> watched_;
  std::map<ShareHolder, Held> held_;

  bool is_listening_ = false;
  int64_t report_ = 0;  // the last one with a number
  News told_ = {};      // the last news, without their seats
  int64_t told_topics_ = 0;
  // While it listens.
  std::optional<WaitRegistration> registration_;
  std::vector<std::shared_ptr<void>> worker_registrations_;
};

}  // namespace eventlog::inline v1::internal::shared
