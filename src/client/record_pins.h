// Owns the data that the views of a ConsumerRecords point to, and helps to fill a ConsumerRecords.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

class ShareHold;

// The data that all records of one batch share. RecordViews point to it.
struct BatchSource {
  std::shared_ptr<const std::string> topic;  // never null
  int32_t partition = 0;
  int32_t leader_epoch = 0;
  const ShareHold* hold = nullptr;  // set if a share consumer delivered the records
};

// Keeps alive the data that the RecordViews of one poll point to. The address of each BatchSource
// is stable until Clear.
class RecordPins {
 public:
  const BatchSource* AddSource(BatchSource source) {
    return &sources_.emplace_back(std::move(source));
  }
  // Removes the last source. No view may point to it.
  void DropLastSource() { sources_.pop_back(); }
  void Pin(std::shared_ptr<const void> owner) { pins_.push_back(std::move(owner)); }
  // A saved state of this object. DropSince removes all sources and pins that were added after the
  // mark was taken. No view may still point to them.
  struct Mark {
    std::size_t sources = 0;
    std::size_t pins = 0;
  };
  Mark mark() const { return {sources_.size(), pins_.size()}; }
  void DropSince(const Mark& mark) {
    sources_.erase(sources_.begin() + static_cast<std::ptrdiff_t>(mark.sources), sources_.end());
    pins_.resize(mark.pins);
  }
  // Pins `hold` and attaches it to all sources that were added after `since`.
  void PinHold(std::shared_ptr<const ShareHold> hold, const Mark& since) {
    for (std::size_t i = since.sources; i < sources_.size(); ++i) sources_[i].hold = hold.get();
    Pin(std::move(hold));
  }
  bool empty() const { return sources_.empty() && pins_.empty(); }
  void Clear() {
    sources_.clear();
    pins_.clear();
  }

 private:
  std::deque<BatchSource> sources_;
  std::vector<std::shared_ptr<const void>> pins_;
};

// Fills a ConsumerRecords: call Clear, add the views to records() and their data to pins(), then
// call Finish. The views of one partition must be contiguous and in offset order.
struct ConsumerRecordsAccess {
  static std::vector<RecordView>* records(ConsumerRecords* to) { return &to->records_; }
  static RecordPins* pins(ConsumerRecords* to);  // created on first use
  static void SetRevoked(ConsumerRecords* to, std::vector<TopicPartition> revoked) {
    to->revoked_ = std::move(revoked);
  }
  static void SetHeldBack(ConsumerRecords* to, bool held_back) { to->held_back_ = held_back; }
  // Groups the records by partition. ConsumerRecords::partitions() is valid only afterwards.
  static void Finish(ConsumerRecords* to, bool caught_up);
  // Like Finish, for a key's history, which can leave a partition and return to it.
  static void FinishHistory(ConsumerRecords* to);
};

}  // namespace eventlog::inline v1::internal
