// A guest's control connection to one owner. The guest reports its consumers on it and receives
// notifications. When the connection closes, the guest knows that the owner has exited.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "io/shared_memory.h"
#include "multiprocess/guest/consumer_registry.h"
#include "multiprocess/guest/owner_link.h"
#include "multiprocess/protocol/channel.h"
#include "multiprocess/protocol/shared_tables.h"

namespace eventlog::inline v1::internal::multiprocess {

// Used only on the monitor thread. No method waits for the owner.
class Session {
 public:
  // `generation` is the log's generation under this guest's previous owner, or 0 if there was none.
  // The pointers must outlive this object.
  Session(std::unique_ptr<Channel> channel, Engine* engine, OwnerLink* link,
          ConsumerRegistry* consumers, uint64_t generation);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Processes the owner's messages and sends any report that is due. Fails with Unavailable if the
  // owner has exited, and otherwise like ReadGreeting or a refresh from the log's files.
  absl::Status Step();
  // Call Step when this descriptor is ready, when UntilDue() elapses, or when a registration
  // changes.
  Awaited ToPoll() const;
  absl::Duration UntilDue() const;
  // Returns whether the owner has sent a message since the last call.
  bool TakeHasHeard() { return std::exchange(has_heard_, false); }

  // Set once the owner has recovered the log and registered this guest's consumers.
  const std::optional<Welcome>& welcome() const { return welcome_; }
  std::string peer() const;  // "process 4711"
  // Returns the log generation to send to the next owner in Hello, which uses it to detect whether
  // this guest has missed an owner. It advances to the current owner's generation once this guest's
  // group members hold only partitions that the current owner has confirmed.
  uint64_t generation() const { return generation_; }
  int64_t owner() const { return owner_; }
  // See Notification::successor.
  int64_t successor() const { return successor_; }
  const std::shared_ptr<SharedMemory>& proof() const { return proof_; }
  // Null if the owner has no change table.
  const std::shared_ptr<ChangeTable>& changes() const { return changes_; }

 private:
  absl::Status TakeGreeting(std::string_view message);
  absl::Status TakeWelcome(std::string_view message);
  absl::Status TakeNotification(std::string_view message);
  absl::Status LoadCommits(int64_t offsets_end);
  void SendReport();

  const std::unique_ptr<Channel> channel_;
  Engine* const engine_;
  OwnerLink* const link_;
  ConsumerRegistry* const consumers_;
  uint64_t generation_;
  int64_t owner_ = 0;
  int64_t successor_ = 0;
  std::optional<Welcome> welcome_;
  std::shared_ptr<SharedMemory> proof_;
  std::shared_ptr<ChangeTable> changes_;
  bool has_heard_ = false;
  bool is_listening_ = false;  // the owner may send a notification
  absl::Duration next_listening_ = -absl::InfiniteDuration();
  absl::Duration next_polls_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal::multiprocess
