// The connection of a guest with one owner, on which it reports its consumers and gets news. Its
// end tells the guest that the owner has gone.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "io/shared_memory.h"
#include "shared/channel.h"
#include "shared/owner_link.h"
#include "shared/seats.h"

namespace eventlog::inline v1::internal::shared {

inline const SyncProof& ProofIn(const SharedMemory& memory) {
  return *reinterpret_cast<const SyncProof*>(memory.bytes().data());
}

// For the keeper's thread. Nothing here waits for the owner.
class Session {
 public:
  // `generation`: as in Hello. The pointers must outlive this object.
  Session(std::unique_ptr<Channel> channel, Engine* engine, OwnerLink* link, Seats* seats,
          uint64_t generation);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Takes what the owner has said, and says what is due. Unavailable: the owner has gone. Other
  // errors as ReadGreeting, and as a look at the log's files.
  absl::Status Step();
  // The next Step is due when this is ready, after this time, and when the seats have changed.
  pollfd ToPoll() const;
  absl::Duration UntilDue() const;
  // Whether the owner has said anything since the last call.
  bool TakeHasHeard() { return std::exchange(has_heard_, false); }

  // Set when the owner has recovered the log, and knows the consumers of this guest.
  const std::optional<Welcome>& welcome() const { return welcome_; }
  std::string peer() const;  // "process 4711"
  // For the next Hello: that of this owner, as soon as the members have only what it agrees to.
  uint64_t generation() const { return generation_; }
  int64_t owner() const { return owner_; }
  const std::shared_ptr<SharedMemory>& proof() const { return proof_; }

 private:
  absl::Status TakeGreeting(std::string_view message);
  absl::Status TakeWelcome(std::string_view message);
  absl::Status TakeNews(std::string_view message);
  absl::Status LookAtCommits(int64_t offsets_end);
  void SendReport();

  const std::unique_ptr<Channel> channel_;
  Engine* const engine_;
  OwnerLink* const link_;
  Seats* const seats_;
  uint64_t generation_;
  int64_t owner_ = 0;
  std::optional<Welcome> welcome_;
  std::shared_ptr<SharedMemory> proof_;
  bool has_heard_ = false;
  bool is_listening_ = false;  // the owner may send news
  absl::Duration next_listening_ = -absl::InfiniteDuration();
  absl::Duration next_polls_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal::shared
