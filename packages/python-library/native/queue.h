// Takes jobs, and says what became of them. Thread-safe.
#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "calls.h"
#include "eventlog/record.h"
#include "eventlog/share_consumer.h"

namespace eventlog::python {

// One job, for as long as Python has this object. That keeps its queue alive.
class Hold {
 public:
  Hold(ShareConsumer* queue, ConsumerRecords records)
      : queue_(queue), records_(std::move(records)) {}
  ~Hold();
  Hold(const Hold&) = delete;
  Hold& operator=(const Hold&) = delete;

  const RecordView& job() const { return records_[0]; }
  void Accept();
  void Release(double seconds);
  void Reject(const std::string& reason);
  void NoteAnswered() { is_answered_ = true; }

 private:
  ShareConsumer* const queue_;
  ConsumerRecords records_;
  std::atomic<bool> is_answered_ = false;
};

void BindQueue(nb::module_& module);

}  // namespace eventlog::python
