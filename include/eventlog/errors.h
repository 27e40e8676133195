// Details of the Status values that this library returns. The code is for control flow, the reason
// distinguishes cases with the same code, and the message is for humans.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1 {

// Why a call failed. Existing values never change. New ones may be added, so keep a default branch.
enum class ErrorReason : int32_t {
  kNone = 0,  // the Status is OK or does not come from eventlog

  // InvalidArgument
  kInvalidOption = 1,
  kInvalidTopicName = 2,
  kRecordTooLarge = 3,
  kWrongLog = 4,  // the handle belongs to another log

  // NotFound
  kUnknownTopic = 20,
  kUnknownPartition = 21,
  kUnknownGroup = 22,
  kDirectoryNotFound = 24,
  kUnknownJob = 25,
  // AlreadyExists
  kTopicExists = 23,

  // OutOfRange. ActualOffset is the log start offset, the high watermark or the truncation point
  kBelowLogStart = 40,
  kBeyondHighWatermark = 41,
  kLogTruncated = 42,

  // FailedPrecondition
  kClosed = 80,
  kPoisoned = 81,  // a write or fsync failed: call Log::Reopen
  kForked = 82,
  kInCallback = 84,
  kNoGroup = 85,
  kConfigMismatch = 87,
  kLocked = 88,
  kNotOnThisFileSystem = 89,
  kGroupActive = 92,  // the group has an open consumer
  kNoKeyIndex = 93,   // the topic does not index its keys: TopicOptions::key_index
  kNotLeader = 95,    // this log is a follower (see Replica) or a guest
  kNotHeld = 94,      // the record was already acknowledged, or no ShareConsumer delivered it
  kInconsistentGroupProtocol = 96,  // a group commits offsets or is a share group, never both
  // The key has records in several partitions, and the call cannot determine their order, or which
  // of them an offset refers to. See Topic::Latest.
  kAmbiguousKey = 97,

  // ResourceExhausted
  kDiskFull = 100,
  kBufferFull = 101,  // a producer's buffer is full

  // DeadlineExceeded
  kTimedOut = 120,
  // Cancelled
  kWokenUp = 121,

  // DataLoss
  kCorruptData = 140,
  kDurableDataMissing = 141,
  // Aborted. ActualOffset is the actual version, or the actual end of the partition
  kConflict = 160,  // expected_version or expected_offset did not match: reread and retry
  // Unimplemented
  kNewerFormat = 142,
  // PermissionDenied
  kReservedTopic = 143,
  kReadOnly = 144,  // the log was opened with OpenMode::kReadOnly, or handed over to another system

  // Unavailable
  kNotEnoughReplicas = 180,  // too few replicas were in sync; nothing was appended
};

// These functions are thread-safe and do not block.

// Returns the reason of a Status: kNone for OK and for a Status that does not come from eventlog.
ErrorReason ReasonOf(const absl::Status& status);

// Returns the name of a reason: "CORRUPT_DATA" for kCorruptData, or "UNKNOWN" for a value that this
// version does not know. The string is never freed.
std::string_view ErrorReasonName(ErrorReason reason);

// Returns the offset attached to an error: for OutOfRange, a valid offset to use instead; for
// kConflict, the actual version or end of the partition. nullopt if the error has none.
std::optional<int64_t> ActualOffset(const absl::Status& status);

// Returns the index of the rejected element of an AppendAll or a WriteBatch. nullopt if the error
// is not about one element.
std::optional<std::size_t> FailedIndex(const absl::Status& status);

// Returns whether the same call may succeed if retried later: Unavailable, ResourceExhausted.
bool IsRetriable(const absl::Status& status);

}  // namespace eventlog::inline v1
