// A batch of concurrent appends and atomic writes from guests. The owner starts all of them before
// it waits for any, so they share one fsync (group commit).
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/append/write.h"
#include "engine/engine.h"
#include "multiprocess/protocol/messages.h"
#include "partition/append_wait.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// Must be used on one thread, which holds a Call (see call.h).
class CommitBatch {
 public:
  // Receives the response to one request. Called exactly once, at the latest in Finish.
  using Respond = std::function<void(const Response&)>;

  explicit CommitBatch(Engine* engine) : engine_(engine) {}

  // Returns whether the request appends only to topics that are acknowledged without an fsync.
  static bool NeedsNoSync(const AppendRecords& request, const Engine& engine);

  // A request must stay valid until its response.
  void Add(AppendRecords* request, const ReceiptPage& page, Respond respond);
  void Add(const WriteElements& request, const ReceiptPage& page, Respond respond);
  // Blocks until all requests are as durable as their topics require.
  void Finish();

 private:
  struct Appending {
    std::shared_ptr<Receipt> receipt;
    Respond respond;
    Response response = {};
    // An entry is nullopt if its result is already set.
    absl::InlinedVector<std::optional<PendingAppend>, 1> parts = {};
  };
  struct Writing {
    std::shared_ptr<Receipt> receipt;
    Respond respond;
    WriteBatchState batch = {};
    std::optional<BatchWrite> write = {};
  };

  absl::StatusOr<std::shared_ptr<TopicState>> Check(AppendRecords::Part* part,
                                                    CallCheck* call) const;
  absl::StatusOr<std::shared_ptr<TopicState>> CheckLatest(AppendRecords::Part* part,
                                                          CallCheck* call) const;
  absl::Status Prepare(const WriteElements& request, std::size_t room, Writing* writing) const;
  absl::Status AddElement(const WriteElements::Element& element, WriteBatchState* batch) const;
  void FinishWrites();
  void FinishAppends();

  Engine* const engine_;
  std::vector<Appending> appends_;
  std::list<Writing> writes_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
