// A workload that stores health reports and requests to adopt, and compares the log's lineage.
#include "eventlog/health.h"

#include <functional>
#include <string>

#include "eventlog/lineage.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// Each process is a runner that fails at ever higher offsets.
class HealthAndLineage final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    facts_.series[0].lanes = kMaxMembers;  // so that a restore resets `reported`
    return OpenTopic("reported", &topic_, {.partitions = 1});
  }

  absl::Status Change() override {
    const std::string name = NameOfRunner(member_.index());
    EVENTLOG_RETURN_IF_ERROR(AdoptTable(log_, name));
    EVENTLOG_RETURN_IF_ERROR(EndAdoption(log_, name));
    if (!holder_.CheckMembership().ok()) {
      holder_ = Consumer();
      EVENTLOG_ASSIGN_OR_RETURN(holder_, log_.NewConsumer({.group = name}));
    }
    const int64_t offset = reported(member_.index()) + 1;
    EVENTLOG_RETURN_IF_ERROR(ReportHealth(log_, {.name = name,
                                                 .kind = "sink",
                                                 .state = HealthReport::State::kRetrying,
                                                 .records = {{"reported", 0, offset}}}));
    reported(member_.index()) = offset;
    return absl::OkStatus();
  }

  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_RETURN_IF_ERROR(CheckLineage());
    int64_t sum = 0;
    for (std::size_t member = 0; member < kMaxMembers; ++member) {
      const int64_t least = reported(member);
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, FailingOffsetOf(member));
      if (offset < least && is_current()) {
        return Violation(fmt::format("{} has reported offset {}, but its health names {}",
                                     NameOfRunner(member), least, offset));
      }
      sum += offset;
    }
    return sum;
  }

 private:
  static std::string NameOfRunner(std::size_t member) { return fmt::format("runner-{}", member); }
  std::atomic<int64_t>& reported(std::size_t member) {
    return facts_.series[0].acknowledged[member];
  }

  absl::StatusOr<int64_t> FailingOffsetOf(std::size_t member) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto runners, DescribeHealth(log_));
    for (const RunnerHealth& runner : runners) {
      const HealthReport& report = runner.report;
      if (report.name != NameOfRunner(member)) continue;
      // The successor of a lost runner has started, and has not reported yet.
      if (report.state == HealthReport::State::kRunning) return reported(member).load();
      if (!report.records.empty()) return report.records[0].offset;
    }
    return 0;
  }

  absl::Status CheckLineage() {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string lineage, LineageOf(log_));
    const auto digest = static_cast<int64_t>(std::hash<std::string>()(lineage) | 1);
    int64_t first = 0;
    facts_.series[1].acknowledged[0].compare_exchange_strong(first, digest);
    if (first == 0 || first == digest) return absl::OkStatus();
    return Violation("the lineage has changed to " + lineage);
  }

  Topic topic_;
  Consumer holder_;
};

}  // namespace

std::unique_ptr<Workload> NewHealthWorkload(const WorkloadRequest& request) {
  return request.feature == "Health and lineage" ? request.New<HealthAndLineage>() : nullptr;
}

}  // namespace eventlog::test::modes
