// A batch of concurrent appends and atomic writes from guests. The owner starts all of them before
// it waits for any, so they share one fsync (group commit).
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "engine/engine.h"
#include "engine/write.h"
#include "multiprocess/messages.h"
#include "partition/append_wait.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// Must be used on one thread, which holds a Call (see call.h).
class CommitBatch {
 public:
  // Receives the response to one request. Called exactly once, at the latest in Finish.
  using Respond = std::function<void(const Response&)>;

  explicit CommitBatch(Engine* engine) : engine_(engine) {}

  // The requests must outlive this object.
  void Add(AppendRecords* request, const ReceiptPage& page, Respond respond);
  void Add(const WriteElements& request, const ReceiptPage& page, Respond respond);
  // Returns whether any request is waiting for Finish.
  bool has_waiting() const { return !appends_.empty() || !writes_.empty(); }
  // Blocks until all requests are as durable as their topics require.
  void Finish();

 private:
  struct Appending {
    std::shared_ptr<Receipt> receipt;
    Respond respond;
    Response response = {};
    std::vector<std::optional<PendingAppend>> parts = {};  // nullopt if the result is already set
  };
  struct Writing {
    std::shared_ptr<Receipt> receipt;
    Respond respond;
    WriteBatchState batch = {};
    std::optional<BatchWrite> write = {};
  };

  absl::StatusOr<std::shared_ptr<TopicState>> Check(AppendRecords::Part* part) const;
  absl::Status Prepare(const WriteElements& request, std::size_t room, Writing* writing) const;
  absl::Status AddElement(const WriteElements::Element& element, WriteBatchState* batch) const;
  void FinishWrites();
  void FinishAppends();

  Engine* const engine_;
  std::vector<Appending> appends_;
  std::list<Writing> writes_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
