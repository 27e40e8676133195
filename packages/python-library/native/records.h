// Converts records between Python and the log.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "calls.h"
#include "eventlog/consumer.h"
#include "eventlog/record.h"

namespace eventlog::python {

// The type of eventlog.DELETE.
struct Delete {};

// The bytes of a str or of any buffer. They are immutable, so they can be read without the GIL.
class Bytes {
 public:
  Bytes() = default;  // null
  // `name` identifies the argument in a TypeError.
  Bytes(nb::handle from, const char* name);
  BytesView view() const { return view_; }

 private:
  nb::object owner_;
  BytesView view_;
};

// The validated key and value of a record to append.
struct KeyAndValue {
  KeyAndValue() = default;
  KeyAndValue(nb::handle its_key, nb::handle its_value);

  Bytes key;
  Bytes value;
};

// A record to append, with validated field types.
class Draft {
 public:
  Draft(nb::handle value, nb::handle key, nb::handle headers, nb::handle timestamp,
        nb::handle partition, nb::handle expected_version);
  // For stored data, in which any field and any header's value may be None. The time is in Unix
  // milliseconds.
  static Draft Verbatim(nb::handle key, nb::handle value, nb::handle headers,
                        std::optional<int64_t> millis);
  // Valid as long as this object. Needs no GIL.
  ProducerRecord view() const;

 private:
  Draft() = default;

  KeyAndValue contents_;
  Headers headers_;
  ProducerRecord fields_;  // without the views
};

// An offset, eventlog.NEW or eventlog.NO_RECORD. Rejects kAnyOffset, which disables the check.
int64_t ToVersion(nb::handle from);

// The fields shared by the records that one call has read from one partition.
struct Origin {
  std::string topic = {};
  int32_t partition = 0;
  std::string log_id = {};           // empty unless a group has read the records
  ConsumerGroupMetadata group = {};  // the member that has read them
  // The offset last committed for these records, by the consumer or by a Write.
  mutable std::atomic<int64_t> committed = 0;
};

// eventlog.Record. It owns its bytes, so keeping one does not pin a batch of the log.
struct ReadRecord {
  ReadRecord(std::shared_ptr<const Origin> its_origin, const RecordView& view);
  ReadRecord(std::shared_ptr<const Origin> its_origin, Record record);
  // Returns the offset to commit when this record is done.
  TopicPartitionOffset next() const;
  bool is_committed() const { return origin->committed > offset; }

  std::shared_ptr<const Origin> origin;
  int64_t offset = 0;
  int64_t timestamp_ms = 0;
  int32_t leader_epoch = -1;
  bool is_delete = false;
  std::optional<std::string> key;
  nb::bytes value;
  Headers headers;
};

std::shared_ptr<Origin> NewOrigin(std::string_view topic, int32_t partition);
// Copies the records. Set `log_id` and `group` if a group has read them.
nb::list ToList(const ConsumerRecords& records, const std::string& log_id = {},
                const ConsumerGroupMetadata& group = {});

void BindRecords(nb::module_& module);

}  // namespace eventlog::python
