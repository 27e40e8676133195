// Workloads that append records and read them back.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "eventlog/metrics.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

class AppendAndPoll final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override { return OpenTopic("appends", &topic_); }
  absl::Status Change() override {
    if (rng_.Chance(128)) return writer_.AppendTo(topic_);
    std::vector<Record> records(1 + rng_.Below(8));
    for (Record& record : records) {
      const Item item = writer_.Next();
      record = {.key = item.key(), .value = item.value()};
    }
    const std::vector<ProducerRecord> views(records.begin(), records.end());
    return writer_.Finish(topic_.AppendAll(views));
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, is_current()); }

 private:
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "appends"};
};

// Writes each item to two topics. What the first has must reach the second, even if it was never
// acknowledged.
class AtomicWrites final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("atomic.first", &topics_[0]));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("atomic.second", &topics_[1]));
    EVENTLOG_ASSIGN_OR_RETURN(first_, log_.NewConsumer({.topics = {"atomic.first"}}));
    return absl::OkStatus();
  }
  absl::Status Change() override {
    const Item item = writer_.Next();
    WriteBatch batch;
    for (const Topic& topic : topics_)
      batch.Append(topic, {.key = item.key(), .value = item.value()});
    return writer_.Finish(log_.Write(batch));
  }
  absl::StatusOr<int64_t> Check() override {
    SeriesFacts& in_first = facts_.series[1];
    checker_.Begin(is_current());
    const auto add = [&](const RecordView& record) {
      EVENTLOG_RETURN_IF_ERROR(checker_.Add(record.value()));
      const Item item = *Item::Parse(record.value());
      RaiseTo(&in_first.acknowledged[static_cast<std::size_t>(item.lane)], item.number + 1);
      RaiseTo(&in_first.lanes, item.lane + 1);
      return absl::OkStatus();
    };
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&first_, add));
    EVENTLOG_RETURN_IF_ERROR(checker_.End().status());
    return second_.Read(log_, /*is_immediate=*/false);
  }

 private:
  std::array<Topic, 2> topics_;
  SeriesWriter writer_{&facts_.series[0]};
  Consumer first_;
  SeriesChecker checker_{&facts_.series[0], {}};
  SeriesReader second_{&facts_.series[1], "atomic.second"};
};

class Producing final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(producer_, log_.NewProducer());
    return OpenTopic("produced", &topic_, {.linger = absl::Milliseconds(2)});
  }
  absl::Status Change() override {
    absl::Status status;
    for (uint64_t count = 1 + rng_.Below(8); count > 0 && status.ok(); --count) {
      const Item item = writer_.Next();
      status = producer_.Send(topic_, {.key = item.key(), .value = item.value()});
    }
    status.Update(producer_.Flush());
    return writer_.Finish(status);
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, is_current()); }

 private:
  Topic topic_;
  Producer producer_;
  SeriesWriter writer_{&facts_.series[0]};
  // A full disk may reject one sent record and accept the next (promise "refused-records").
  SeriesReader reader_{
      &facts_.series[0], "produced", {.may_have_rejected = &member_.facts().disk.was_full}};
};

// All processes extend the same lanes. A conditional append ensures that each item exists once.
class KeyLookups final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    series_.lanes = kKeys;
    return OpenTopic("keys", &topic_, {.key_index = true});
  }
  absl::Status Change() override {
    Item item = {.lane = static_cast<int64_t>(rng_.Below(kKeys))};
    for (;;) {
      EVENTLOG_ASSIGN_OR_RETURN(const Record latest, topic_.Latest(item.key()));
      if (latest.value.has_value()) {
        EVENTLOG_ASSIGN_OR_RETURN(item, Item::Parse(*latest.value));
        ++item.number;
      }
      const auto appended = topic_.Append(
          {.key = item.key(), .value = item.value(), .expected_version = latest.offset});
      if (ReasonOf(appended.status()) == ErrorReason::kConflict) continue;
      EVENTLOG_RETURN_IF_ERROR(appended.status());
      RaiseTo(&series_.acknowledged[static_cast<std::size_t>(item.lane)], item.number + 1);
      return absl::OkStatus();
    }
  }
  absl::StatusOr<int64_t> Check() override {
    checker_.Begin(is_current());
    ConsumerRecords history;
    for (std::size_t key = 0; key < kKeys; ++key) {
      EVENTLOG_RETURN_IF_ERROR(topic_.History(std::to_string(key), next_[key], &history));
      for (const RecordView& record : history) {
        EVENTLOG_RETURN_IF_ERROR(checker_.Add(record.value()));
        next_[key] = record.offset() + 1;
      }
    }
    return checker_.End();
  }

 private:
  static constexpr std::size_t kKeys = 3;

  Topic topic_;
  SeriesFacts& series_ = facts_.series[0];
  SeriesChecker checker_{&series_, {}};
  std::array<int64_t, kKeys> next_ = {};
};

class Metrics final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override { return OpenTopic("measured", &topic_, {.partitions = 1}); }
  absl::Status Change() override { return Feed(&writer_, topic_); }
  absl::StatusOr<int64_t> Check() override {
    const std::string sample =
        R"(eventlog_records_appended_total{topic="measured",partition="0"} )";
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks before, topic_.GetWatermarks(0));
    const std::string text = PrometheusText(log_);
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks after, topic_.GetWatermarks(0));
    const std::size_t at = text.find(sample);
    const int64_t appended = at == text.npos ? 0 : std::stoll(text.substr(at + sample.size()));
    if (appended >= before.high_watermark && appended <= after.high_watermark) return appended;
    return Violation(fmt::format("the metric is {}, but the high watermark was {} to {}", appended,
                                 before.high_watermark, after.high_watermark));
  }

 private:
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
};

}  // namespace

std::unique_ptr<Workload> NewRecordWorkload(const WorkloadRequest& request) {
  if (request.feature == "Append and poll") return request.New<AppendAndPoll>();
  if (request.feature == "Atomic writes") return request.New<AtomicWrites>();
  if (request.feature == "Producer") return request.New<Producing>();
  if (request.feature == "Key lookups") return request.New<KeyLookups>();
  if (request.feature == "Metrics") return request.New<Metrics>();
  return nullptr;
}

}  // namespace eventlog::test::modes
