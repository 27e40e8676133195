// Finds the records that the console shows. In each partition, the browser page has already
// received a range of offsets (the "seen range"), and requests more records at either end of it.
// The server keeps no state between requests: it returns the ranges as a cursor string, which the
// page sends back. The cursor is the log id, followed by the topic id, partition and seen range of
// each partition:
//
//   WjxdbTMjTM6Ew5Hy8NMgVw 1:0:1200-1320 1:1:0-17
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kafka/console/console_log.h"
#include "kafka/console/text_search.h"

namespace eventlog::inline v1::kafka {

struct RecordQuery {
  std::string topic = {};                 // empty: all topics
  std::optional<int32_t> partition = {};  // nullopt: all partitions
  std::optional<std::string> key = {};    // only records with this key
  std::string contains = {};              // text to find in the key, the value or a header
  std::optional<int64_t> offset = {};     // start offset; default: the end of the partition
  std::optional<int64_t> time_ms = {};
  std::size_t limit = 100;  // approximate number of records, at least 1
  bool older = false;       // search at offsets below those already returned, instead of above them
  bool whole = false;       // do not truncate long records

  bool is_filtered() const { return key.has_value() || !contains.empty(); }
};

class RecordSearch {
 public:
  // `log` must outlive this object.
  RecordSearch(ConsoleLog* log, RecordQuery query)
      : log_(log), query_(std::move(query)), contains_(query_.contains) {}

  // Restores the search position from the cursor that the browser sent, which is empty for a new
  // search. Fails with InvalidArgument if the cursor is malformed.
  absl::Status Resume(std::string_view seen);
  // Searches for approximately the duration `most`. Returns NotFound (kUnknownTopic,
  // kUnknownPartition) or an error of the log.
  absl::Status Run(absl::Duration most);
  // Returns whether the search has reached the end of every partition without finding a record. If
  // so, the caller may call Run again later to look for new records.
  bool may_wait() const;
  // Returns the records found (newest first), the new cursor, the number of records searched, and
  // the numbers of older and newer records not searched yet. A truncated record has the fields
  // "cut" (bytes omitted from the start of its value), "key_bytes" and "value_bytes" (the full
  // sizes).
  std::string ToJson() const;

 private:
  struct Range {
    TopicPartition partition = {};
    int64_t from = 0;  // the browser has already seen the offsets [from, to)
    int64_t to = 0;
    int64_t start = 0;  // the partition contains [start, end)
    int64_t end = 0;

    int64_t Left(bool older) const { return older ? from - start : end - to; }
  };
  using Ranges = std::map<std::pair<int32_t, int32_t>, Range>;  // by topic id and partition
  struct Found {
    const TopicPartition* partition = nullptr;
    int64_t offset = 0;
    int64_t timestamp_ms = 0;
    std::string json = {};
  };
  class Unseen;

  // Updates the ranges from the current state of the log.
  absl::Status Refresh();
  absl::StatusOr<int64_t> Begin(const TopicPartition& partition,
                                const ConsoleLog::Partition& now) const;
  // Returns the ranges that have unseen records in the search direction.
  std::vector<Range*> Unfinished();
  absl::Status Browse(absl::Duration deadline);
  absl::Status Search(absl::Duration deadline);
  absl::StatusOr<bool> SearchChunk(Range* range, int64_t size, absl::Duration deadline);
  bool Matches(const text::RecordFields& record) const;
  void Add(const Range& range, const text::RecordFields& record);

  ConsoleLog* const log_;
  const RecordQuery query_;
  const TextSearch contains_;
  bool is_new_ = true;  // the request had no cursor
  Ranges ranges_;
  std::vector<Found> found_;
  int64_t searched_ = 0;  // number of records searched
};

}  // namespace eventlog::inline v1::kafka
