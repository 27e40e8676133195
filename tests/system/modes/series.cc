#include "system/modes/series.h"

#include <numeric>
#include <sstream>

#include "base/assert.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/rng.h"

namespace eventlog::test::modes {

absl::Status Violation(const std::string& what) { return absl::InternalError(what); }

absl::StatusOr<Item> Item::Parse(std::string_view value) {
  Item item;
  std::istringstream(std::string(value.substr(0, 40))) >> item.lane >> item.number;
  if (item.value() == value) return item;
  return Violation(fmt::format("unexpected value: {}", value.substr(0, 80)));
}

std::string Item::value() const {
  Rng rng(static_cast<uint64_t>(lane << 32 | number));
  const std::size_t padding = rng.Chance(32) ? rng.Below(12'000) : rng.Below(100);
  return fmt::format("{} {} ", lane, number) + std::string(padding, '.');
}

std::vector<int64_t> AcknowledgedIn(const SeriesFacts& facts) {
  return {facts.acknowledged.begin(), facts.acknowledged.begin() + facts.lanes.load()};
}

Item SeriesWriter::Next() {
  if (!next_.has_value()) next_ = {.lane = facts_->lanes++};
  EVENTLOG_ASSERT(next_->lane < std::ssize(facts_->acknowledged));
  return {next_->lane, next_->number++};
}

absl::Status SeriesWriter::Finish(const absl::Status& status) {
  if (!next_.has_value()) return status;
  std::atomic<int64_t>& acknowledged = facts_->acknowledged[static_cast<std::size_t>(next_->lane)];
  const bool is_rejected =
      ReasonOf(status) == ErrorReason::kNotLeader || ReasonOf(status) == ErrorReason::kReadOnly;
  if (status.ok()) {
    acknowledged = next_->number;
  } else if (is_rejected && next_->number == acknowledged + 1) {
    next_->number = acknowledged;  // if the log has stored the item anyway, this duplicates it
  } else {
    next_.reset();
  }
  return status;
}

absl::Status SeriesWriter::AppendTo(const Topic& topic) {
  const Item item = Next();
  return Finish(topic.Append({.key = item.key(), .value = item.value()}).status());
}

void SeriesChecker::Begin(bool is_immediate) {
  is_immediate_ = is_immediate;
  if (awaited_.has_value() && !is_immediate) return;
  awaited_ = AcknowledgedIn(*facts_);
  if (!options_.survives_restore) {
    std::fill_n(awaited_->begin(), facts_->lanes_before_restore.load(), 0);
  }
}

absl::Status SeriesChecker::Add(std::string_view value) {
  EVENTLOG_ASSIGN_OR_RETURN(const Item item, Item::Parse(value));
  Lane& lane = lanes_[item.lane];
  if (item.number < lane.complete || !lane.ahead.insert(item.number).second) {
    return Violation(fmt::format("item {} of lane {} is duplicated", item.number, item.lane));
  }
  if (options_.is_ordered && item.number < *lane.ahead.rbegin()) {
    return Violation(fmt::format("item {} of lane {} is out of order", item.number, item.lane));
  }
  const bool may_skip = options_.may_have_rejected != nullptr && *options_.may_have_rejected;
  if (options_.is_ordered && item.number > lane.complete && !may_skip) {
    return Violation(fmt::format("item {} of lane {} is missing, but item {} exists", lane.complete,
                                 item.lane, item.number));
  }
  while (lane.ahead.erase(lane.complete) > 0) ++lane.complete;
  return absl::OkStatus();
}

absl::StatusOr<int64_t> SeriesChecker::End() {
  for (std::size_t lane = 0; lane < awaited_->size(); ++lane) {
    if ((*awaited_)[lane] == 0) continue;
    const int64_t complete = lanes_[static_cast<int64_t>(lane)].complete;
    if (complete >= (*awaited_)[lane]) continue;
    if (!is_immediate_) return checked_;
    return Violation(fmt::format("acknowledged item {} of lane {} is missing", complete, lane));
  }
  checked_ = std::accumulate(awaited_->begin(), awaited_->end(), int64_t{0});
  awaited_.reset();
  return checked_;
}

absl::StatusOr<int64_t> SeriesReader::Read(Log& log, bool is_immediate) {
  if (!consumer_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        consumer_,
        log.NewConsumer({.topics = {topic_}, .isolation_level = IsolationLevel::kReadCommitted}));
  }
  checker_.Begin(is_immediate);
  EVENTLOG_RETURN_IF_ERROR(ReadToEnd(
      &*consumer_, [this](const RecordView& record) { return checker_.Add(record.value()); }));
  return checker_.End();
}

}  // namespace eventlog::test::modes
