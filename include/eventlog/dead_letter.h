// Dead letters: copies of records that could not be processed, stored in another topic with the
// reason.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/attributes.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {

// A copy of a record for a dead-letter topic. Work queues, connectors and streams write dead
// letters. Your own consumer can too, in one atomic write with its position:
//   batch.Append(failed, DeadLetter(record, "mailer", 1, status.message()).record());
// Redrive and `eventlog queue redrive` append them to their original topic again.
//
// A dead letter has the record's headers, followed by Kafka's dead-letter headers with its origin
// and the reason. It may exceed LogOptions::max_record_bytes, so every record can be dead-lettered.
class DeadLetter {
 public:
  // The names of the dead-letter headers. Their values are text.
  static constexpr std::string_view kTopic = "__dlq.errors.topic";          // original topic
  static constexpr std::string_view kPartition = "__dlq.errors.partition";  // original partition
  static constexpr std::string_view kOffset = "__dlq.errors.offset";        // original offset
  static constexpr std::string_view kGroup = "__dlq.errors.group";          // group that failed
  static constexpr std::string_view kDeliveryCount = "__dlq.errors.delivery.count";  // attempts
  static constexpr std::string_view kMessage = "__dlq.errors.message";               // reason
  static constexpr std::string_view kDetails = "__dlq.errors.details";  // optional: a stack trace

  // Returns the default dead-letter topic of a work queue.
  static std::string TopicOf(std::string_view group);

  // Creates the dead letter for `original`, which `group` failed to process in `deliveries`
  // attempts. `why` is truncated to 4,096 bytes.
  DeadLetter(const RecordView& original, std::string_view group, int32_t deliveries,
             std::string_view why);
  DeadLetter(const DeadLetter&) = delete;
  DeadLetter& operator=(const DeadLetter&) = delete;

  // Adds a header. Its name must begin with "__dlq.errors." or "__streams.errors.". `value` is
  // truncated to 4,096 bytes, or to 16 KiB for kDetails.
  void Add(std::string_view key, std::string_view value);
  // Returns the record to append. Valid as long as this object and the original record.
  const ProducerRecord& record() const ABSL_ATTRIBUTE_LIFETIME_BOUND { return record_; }

  // Returns whether `header` is one that dead-lettering adds.
  static bool HasAdded(std::string_view header);
  // Returns the headers that a record had before it was last dead-lettered. Valid as long as
  // `headers`.
  static std::vector<Header> HeadersBefore(const HeadersView& headers);

 private:
  Headers headers_;
  ProducerRecord record_;
};

}  // namespace eventlog::inline v1
