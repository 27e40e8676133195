// Consumers that share the partitions of a group.
#include <memory>
#include <vector>

#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int32_t kPartitions = 10;

// Reads the same records as a group member and with a manual assignment.
class GroupReads {
 public:
  explicit GroupReads(int64_t count) : count_(count) {}

  Measurement Measure() const {
    Make();
    std::vector<TopicPartition> all;
    for (int32_t i = 0; i < kPartitions; ++i) all.push_back({kTopic, i});
    const auto rate = [this](ConsumerOptions options) {
      Consumer consumer = Value(opened_->log.NewConsumer(std::move(options)));
      return Millions(count_, SecondsOf([&] { PollAll(&consumer, count_); }));
    };
    const auto member = [&] {
      return rate({.group = "g", .topics = {kTopic}, .assignor = Assignor::kUniform});
    };
    rate({.assignment = all});  // warms the caches
    return {member(), rate({.assignment = all})};
  }

 private:
  void Make() const {
    if (opened_ != nullptr) return;
    opened_ = std::make_unique<OpenedTopic>(LogOptions{.memory = true},
                                            TopicOptions{.partitions = kPartitions});
    AppendTogether(opened_->topic, count_, 100);
  }

  const int64_t count_;
  mutable std::unique_ptr<OpenedTopic> opened_;
};

// Returns the milliseconds until a new member has its partitions and the rebalance is complete.
double Rebalance(std::size_t members, int32_t partitions) {
  OpenedTopic opened({.memory = true}, {.partitions = partitions});
  std::vector<Consumer> group;
  const std::size_t share = static_cast<std::size_t>(partitions) / members;
  const auto join = [&] {
    group.push_back(Value(opened.log.NewConsumer(
        {.group = "g", .topics = {kTopic}, .assignor = Assignor::kUniform})));
  };
  ConsumerRecords records;
  const auto settle = [&] {
    do {
      for (Consumer& member : group) Check(member.Poll(absl::ZeroDuration(), &records));
    } while (group.back().Assignment().size() <
             static_cast<std::size_t>(partitions) / group.size());
  };
  while (group.size() + 1 < members) join();
  settle();
  const double seconds = SecondsOf([&] {
    join();
    settle();
  });
  Check(group.back().Assignment().size() == share,
        "the new member has the wrong number of partitions");
  return seconds * 1e3;
}

}  // namespace

Benchmarks GroupBenchmarks(const Settings& settings) {
  const auto reads = std::make_shared<const GroupReads>(settings.Amount(5'000'000));
  return {
      {.name = "group_poll_vs_assign",
       .unit = "million records/s",
       .versus = "a consumer that names its partitions",
       .bar = AtLeast(0.95, 1.0),
       .measure = [=] { return reads->Measure(); },
       .remark = "10 partitions, in memory"},
      {.name = "group_rebalance_ms",
       .unit = "milliseconds",
       .bar = AtMost(10, 5),
       .measure = [] { return Measurement{Rebalance(100, 1000)}; },
       .remark = "the hundredth member of a group gets its share of 1,000 partitions"},
  };
}

}  // namespace eventlog::bench
