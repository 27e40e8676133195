// Fake external systems for connector tests: one that a source reads, and one that a sink writes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"

namespace eventlog::test {

// Decides whether a task call fails. `done` is true after the call has taken effect.
using Fault = std::function<absl::Status(std::string_view call, bool done)>;

inline absl::Status InjectFault(const Fault& fault, std::string_view call, bool done) {
  return fault ? fault(call, done) : absl::OkStatus();
}

// A transactional target. It stores offsets if `offsets` is set.
struct Target {
  std::vector<std::string> Values() const {
    std::vector<std::string> values;
    for (const Record& row : rows) values.push_back(row.value.value_or("null"));
    return values;
  }

  std::vector<Record> rows;
  std::optional<std::map<TopicPartition, TopicPartitionOffset>> offsets;
  std::string refused = "bad";  // a value that it always rejects
  Fault fault;
};

class TargetTask : public SinkTask {
 public:
  explicit TargetTask(Target* target) : target_(target) {}

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    if (absl::Status failed = InjectFault(target_->fault, "Open", false); !failed.ok())
      return failed;
    if (!target_->offsets.has_value()) return std::nullopt;
    std::vector<TopicPartitionOffset> offsets;
    for (const auto& [partition, offset] : *target_->offsets) offsets.push_back(offset);
    return offsets;
  }
  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    if (absl::Status failed = InjectFault(target_->fault, "Put", false); !failed.ok())
      return failed;
    for (const Record& record : records) {
      if (record.value == target_->refused) return absl::InvalidArgumentError("no such value");
    }
    target_->rows.insert(target_->rows.end(), records.begin(), records.end());
    if (target_->offsets.has_value()) {
      for (const auto& offset : next)
        (*target_->offsets)[{offset.topic, offset.partition}] = offset;
    }
    return InjectFault(target_->fault, "Put", true);
  }

 private:
  Target* const target_;
};

// Produces increasing numbers for the topic `numbers`, keyed by their last digit.
struct Origin {
  int end = 0;
  int most = 3;  // records per poll
  Fault fault;
};

class OriginTask : public SourceTask {
 public:
  explicit OriginTask(Origin* origin) : origin_(origin) {}

  absl::Status Start(std::string_view position) override {
    at_ = 0;
    if (!position.empty() && !absl::SimpleAtoi(std::string(position), &at_)) {
      return absl::DataLossError("the position is not a number");
    }
    return InjectFault(origin_->fault, "Start", false);
  }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    if (absl::Status failed = InjectFault(origin_->fault, "Poll", false); !failed.ok())
      return failed;
    for (int i = 0; i < origin_->most && at_ < origin_->end; ++i, ++at_) {
      out->records.push_back(
          {.topic = "numbers", .key = std::to_string(at_ % 10), .value = std::to_string(at_)});
    }
    out->position = std::to_string(at_);
    return absl::OkStatus();
  }
  absl::Status Commit(std::string_view /*position*/) override {
    return InjectFault(origin_->fault, "Commit", false);
  }

 private:
  Origin* const origin_;
  int at_ = 0;
};

}  // namespace eventlog::test
