// Reorder buffer for the records of a CheckpointedTopic. Each writing thread adds its records here
// after it has written them to the log, so they may be added out of offset order.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace eventlog::inline v1::internal {

// Passes each record to the `take` callback in offset order, once all records with lower offsets
// have been added. Not thread-safe.
template <typename Record>
class InOrder {
 public:
  // Restarts at the offset `upto`, and discards the buffered records.
  void Start(int64_t upto) {
    upto_ = upto;
    ahead_.clear();
  }
  // All records below this offset were passed to `Take`.
  int64_t upto() const { return upto_; }
  // The buffered records that are waiting for earlier ones, by offset.
  const std::map<int64_t, Record>& ahead() const { return ahead_; }

  // Adds the record at `offset`. Does nothing if it was added before.
  template <typename Take>
  void Add(int64_t offset, Record record, const Take& take) {
    if (offset == upto_) {
      take(record);
      ++upto_;
      TakeWhatFollows(take);
    } else if (offset > upto_) {
      ahead_.emplace(offset, std::move(record));
    }
  }
  // Stops waiting for missing records below `upto`. Call it when no more of them will be added.
  template <typename Take>
  void SkipTo(int64_t upto, const Take& take) {
    while (!ahead_.empty() && ahead_.begin()->first < upto) {
      upto_ = ahead_.begin()->first;
      TakeWhatFollows(take);
    }
    upto_ = std::max(upto_, upto);
    TakeWhatFollows(take);
  }

 private:
  template <typename Take>
  void TakeWhatFollows(const Take& take) {
    for (auto next = ahead_.begin(); next != ahead_.end() && next->first == upto_;
         next = ahead_.erase(next)) {
      take(next->second);
      ++upto_;
    }
  }

  int64_t upto_ = 0;
  std::map<int64_t, Record> ahead_;  // above upto_
};

}  // namespace eventlog::inline v1::internal
