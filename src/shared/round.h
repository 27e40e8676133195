// The appends and writes that guests have asked for at about the same time. All are begun before
// the owner waits for any, so they share a sync as those of several threads do.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "engine/engine.h"
#include "engine/write.h"
#include "partition/append_wait.h"
#include "partition/receipt.h"
#include "shared/messages.h"

namespace eventlog::inline v1::internal::shared {

// Use it inside the gate, on one thread.
class Round {
 public:
  // Gets the answer to one request, once: at the latest in Finish.
  using Respond = std::function<void(const Answer&)>;

  explicit Round(Engine* engine) : engine_(engine) {}

  // The requests must outlive this object.
  void Add(AppendRecords* request, const ReceiptPage& page, Respond respond);
  void Add(const WriteElements& request, const ReceiptPage& page, Respond respond);
  // Whether a request waits for Finish.
  bool has_waiting() const { return !appends_.empty() || !writes_.empty(); }
  // Blocks until all are as durable as their topics demand.
  void Finish();

 private:
  struct Appending {
    std::shared_ptr<Receipt> receipt;
    Respond respond;
    Answer answer = {};
    std::vector<std::optional<PendingAppend>> parts = {};  // nullopt: the answer has its result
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

}  // namespace eventlog::inline v1::internal::shared
