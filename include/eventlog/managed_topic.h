// The storage underneath an event store. Applications use event_store.h instead; this header is for
// libraries that need a topic whose invariants no other writer can break.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {

// A managed topic indexes the headers whose names begin with this character.
inline constexpr char kIndexedHeaderPrefix = '@';
// A header with this name announces the erasure of the earlier records whose key is its value. If
// the name continues with that of an indexed header, as in "el.erased@tag", it refers to that
// header instead of the key. Log::Backup reports records as lost if they were erased without one.
inline constexpr std::string_view kErasedHeaderPrefix = "el.erased";

// A restore skips over a billion offsets of a managed topic, so that it never reuses those of the
// lost records. The record after the gap has this header, and neither a key nor a value. Its header
// kPositionHeader has the offset after which the gap begins, in decimal, unless that is -1.
inline constexpr Header kRestoredHeader = {"@restored", "gap"};
inline constexpr std::string_view kPositionHeader = "el.position";  // see kRestoredHeader

// Selects the records that have all of these indexed headers. A Header with an empty name stands
// for the record's key. An empty selector selects every record. It consists of views.
using RecordSelector = std::vector<Header>;

// The arguments of ManagedTopic::Read.
struct ManagedRead {
  absl::Span<const RecordSelector> any = {};  // a record is returned if one of these selects it
  int64_t begin = 0;                          // the first offset to search
  int64_t end = (std::numeric_limits<int64_t>::max)();  // the offset after the last one to search
  int64_t max_records = 1000;                           // 1 or more
  bool backwards = false;                               // whether the search starts at `end`
};

// The arguments of ManagedTopic::Write.
struct ManagedWrite {
  absl::Span<const ProducerRecord> records = {};  // appended at consecutive offsets
  // The write fails if one of these selects a record at offset `from` or later.
  absl::Span<const RecordSelector> unless = {};
  int64_t from = 0;                  // a recent result of EndOffset
  const WriteBatch* with = nullptr;  // written in the same atomic write; null: nothing
};

// A topic with the config `managed`. It has one partition, keeps its records until they are erased,
// and indexes keys and headers. Consumers, the CLI and Kafka clients read it like any topic, but
// only this class can change its records: other appends and DeleteRecords return PermissionDenied
// (kReservedTopic). Thread-safe and cheap to copy. It may outlive its Log. Methods have the common
// errors of Topic.
class ManagedTopic {
 public:
  // Opens the topic, and creates it if it does not exist. Errors and blocking as Log::OpenTopic:
  // kConfigMismatch if it is an ordinary topic, and kInvalidOption if `options` ask for several
  // partitions, retention, compaction or `process` durability. Unimplemented with OpenKafka.
  [[nodiscard]] static absl::StatusOr<ManagedTopic> Open(Log& log, std::string_view name,
                                                         TopicOptions options = {});

  // Returns the high watermark. In a process that does not write the log's files, it can briefly
  // lie inside a Write. If a Read has seen an effect of Erase, it covers the writes before that
  // Erase. In a guest or a read-only log, it may block on the disk.
  [[nodiscard]] absl::StatusOr<int64_t> EndOffset() const;
  // Refills `records` with selected records, in ascending order, and removes the offsets that it
  // has searched from `read`. Lowers `read->end` to the high watermark. It may return few records
  // or none, so call it until `begin` reaches `end`. May block on disk reads. InvalidArgument
  // (kInvalidOption); DataLoss (kCorruptData).
  [[nodiscard]] absl::Status Read(ManagedRead* read, ConsumerRecords* records) const;
  // Writes atomically, and returns the offset of the last record, or -1 if there is none. A record
  // must not repeat an indexed header with the same value (kInvalidOption). Errors and blocking as
  // Log::Write. FailedIndex counts the elements of `with`, then the condition, then the records.
  //
  // Like a weak compare-and-swap, the condition may fail (kConflict) although it holds, because it
  // is checked in memory only. ActualOffset is then the high watermark: read up to it, and retry.
  [[nodiscard]] absl::StatusOr<int64_t> Write(const ManagedWrite& write) const;
  // Returns OK if this log can erase records. Errors as Log::CheckWritable. Does not block.
  [[nodiscard]] absl::Status CheckErasable() const;
  // Removes the records at these ascending offsets, so that after OK no file of the log or of an
  // in-sync replica contains them. Other records keep their offsets. This is not atomic: after an
  // error or a crash, call it again with the offsets that remain, even if there are none. Blocks
  // until the segments that have the records are rewritten; appends and reads continue.
  // InvalidArgument (kInvalidOption: the offsets are unordered or outside the topic); also the
  // errors of CheckErasable and Topic::Compact.
  [[nodiscard]] absl::Status Erase(absl::Span<const int64_t> offsets) const;

 private:
  friend struct internal::HandleAccess;
  std::shared_ptr<internal::TopicState> state_;
};

}  // namespace eventlog::inline v1
