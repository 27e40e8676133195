// Bindings that acquire and acknowledge jobs. Thread-safe.
#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "calls.h"
#include "eventlog/record.h"
#include "eventlog/share_consumer.h"

namespace eventlog::python {

// Holds one job for the lifetime of its Python object, which also keeps the queue alive.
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
  void Reject(const std::string& reason, const std::string& details);
  void GiveBack(double seconds);
  void Exempt();
  void MarkAcknowledged() { is_acknowledged_ = true; }

 private:
  ShareConsumer* const queue_;
  ConsumerRecords records_;
  std::atomic<bool> is_acknowledged_ = false;
};

void BindQueue(nb::module_& module);

}  // namespace eventlog::python
