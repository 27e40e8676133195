// What a ShareConsumer and its records point to. LocalShareConsumer implements it for a log in this
// process, and src/services/remote for a log on another machine.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/record_pins.h"
#include "engine/queues/acknowledgements.h"
#include "eventlog/record.h"
#include "format/records_access.h"

namespace eventlog::inline v1::internal {

// Thread-safe. The methods behave like those of ShareConsumer.
class ShareConsumerState {
 public:
  virtual ~ShareConsumerState() = default;
  virtual absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) = 0;
  virtual absl::StatusOr<int> ReadyFd() = 0;
  virtual absl::Status Accept(const RecordView& record) = 0;
  virtual absl::Status Release(const RecordView& record, absl::Duration delay) = 0;
  virtual absl::Status Reject(const RecordView& record, const Rejection& why) = 0;
  virtual absl::Status GiveBack(const RecordView& record, absl::Duration delay) = 0;
  virtual absl::Status Exempt(const RecordView& record) = 0;
  virtual void Close() = 0;
  // Closes the consumer and leaves the group. Call it when the handle is destroyed; delivered
  // records may keep this object alive longer.
  virtual void Dispose() = 0;
  // Whether exit has interrupted a call of the log on this thread (see base/call_mark.h).
  virtual bool IsInCall() const = 0;
};

// The records of one partition that one poll delivered. Lives as long as the poll's
// ConsumerRecords. The destructor releases the records that were not acknowledged.
class ShareHold {
 public:
  // Returns the record's hold, or null if no share consumer delivered the record.
  static const ShareHold* Of(const RecordView& record) {
    const BatchSource* const source = RecordsAccess::Source(record);
    return source == nullptr ? nullptr : source->hold;
  }
  // Returns an empty HeldRecord unless `consumer` has delivered the record.
  static HeldRecord HeldBy(const ShareConsumerState* consumer, const RecordView& record) {
    const ShareHold* const hold = Of(record);
    return hold == nullptr || hold->consumer() != consumer ? HeldRecord()
                                                           : hold->At(record.offset());
  }

  virtual ~ShareHold() = default;
  virtual const ShareConsumerState* consumer() const = 0;
  // For a remote log, the result has only the offset and the holder.
  virtual HeldRecord At(int64_t offset) const = 0;
  // Returns the record's delivery count, or 0 if it is not in this hold.
  virtual int32_t DeliveriesOf(int64_t offset) const = 0;
};

}  // namespace eventlog::inline v1::internal
