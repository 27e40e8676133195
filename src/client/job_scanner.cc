#include "client/job_scanner.h"

#include <algorithm>
#include <vector>

#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "partition/sealed_batches.h"

namespace eventlog::inline v1::internal {
namespace {

JobState StateOfDelivered(const JobRange& range) {
  if (range.is_held) return JobState::kRunning;
  return range.wait_ms > 0 ? JobState::kDelayed : JobState::kWaiting;
}

UnfinishedJob UnfinishedJobOf(const JobRange& range, const RecordView& record, absl::Time now) {
  UnfinishedJob job = {record, StateOfDelivered(range), range.deliveries};
  if (range.deliveries == 0 && IsDelayed(record, now)) job.state = JobState::kDelayed;
  if (job.state != JobState::kDelayed) return job;
  job.due = range.deliveries == 0 ? record.timestamp() : now + absl::Milliseconds(range.wait_ms);
  return job;
}

void CountOne(JobState state, JobCounts* counts) {
  ++(state == JobState::kDelayed   ? counts->delayed
     : state == JobState::kRunning ? counts->running
                                   : counts->waiting);
}

}  // namespace

absl::Status JobScanner::VisitRanges(int64_t begin, int64_t end, RangeVisitor visit) {
  constexpr int64_t kRangesPerQuery = 1000;
  constexpr int64_t kOffsetsPerQuery = 100'000;  // bounds how long Close and a failover wait
  const TopicState& topic = *records_.topic();
  Engine* const engine = topic.engine();
  while (begin < end) {
    const Call call(engine);
    EVENTLOG_RETURN_IF_ERROR(call.status());
    const JobQuery query = {records_.group(), records_.partition(), begin, end, kRangesPerQuery};
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::vector<JobRange> ranges,
        engine->Mutate([&](auto& mutations) { return mutations.ListJobs(query, topic); }));
    if (ranges.empty()) break;
    EVENTLOG_RETURN_IF_ERROR(records_.Refresh());
    const absl::Time now = absl::FromUnixMillis(engine->log_time().Now().wall_ms);
    int64_t left = kOffsetsPerQuery;
    for (JobRange range : ranges) {
      range.end = std::min(range.end, range.begin + left);
      left -= range.end - range.begin;
      while (range.begin < range.end) {
        EVENTLOG_ASSIGN_OR_RETURN(begin, visit(range, now));
        range.begin = begin;
      }
      if (left == 0 || begin >= end) break;
    }
  }
  return absl::OkStatus();
}

absl::Status JobScanner::Scan(int64_t begin, int64_t end,
                              absl::FunctionRef<bool(const UnfinishedJob&)> visit) {
  const auto read = [&](const JobRange& range, absl::Time now) -> absl::StatusOr<int64_t> {
    const auto visit_record = [&](const RecordView& record) {
      return visit(UnfinishedJobOf(range, record, now));
    };
    EVENTLOG_ASSIGN_OR_RETURN(const bool continues,
                              records_.Read(range.begin, range.end, visit_record));
    return continues ? range.end : kMaxOffset;
  };
  return VisitRanges(begin, end, read);
}

absl::Status JobScanner::Count(int64_t end, bool reads_all, JobCounts* counts) {
  return VisitRanges(0, end, [&](const JobRange& range, absl::Time now) {
    return CountStartOf(range, now, reads_all, counts);
  });
}

absl::StatusOr<int64_t> JobScanner::CountStartOf(const JobRange& range, absl::Time now,
                                                 bool reads_all, JobCounts* counts) {
  if (range.deliveries > 0) {
    CountOne(StateOfDelivered(range), counts);
    return range.end;
  }
  if (!reads_all) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t waiting_end, EndOfWaiting(range, now));
    counts->waiting += waiting_end - range.begin;
    if (waiting_end > range.begin) return waiting_end;
  }
  const int64_t end = std::min(range.end, range.begin + kExactlyCounted);
  EVENTLOG_RETURN_IF_ERROR(records_.Read(range.begin, end, [&](const RecordView& record) {
    CountOne(UnfinishedJobOf(range, record, now).state, counts);
    return true;
  }));
  return end;
}

// Returns how far the range is known, from the time index, to have a due record at each offset.
absl::StatusOr<int64_t> JobScanner::EndOfWaiting(const JobRange& range, absl::Time now) const {
  Partition* const partition = records_.topic()->partition(records_.partition()).get();
  if (range.end - range.begin <= kExactlyCounted || partition->transactions().has_any()) {
    return range.begin;
  }
  if (IsRewrittenFrom(*partition, range.begin)) return range.begin;
  EVENTLOG_ASSIGN_OR_RETURN(
      const int64_t later,
      partition->OffsetForTimestamp(absl::ToUnixMillis(now) + 1, /*from=*/range.begin));
  return std::clamp(later, range.begin, range.end);
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::FindFirst(
    int64_t begin, int64_t count, absl::FunctionRef<bool(const RecordView&)> matches) {
  const Call call(records_.topic()->engine());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(records_.Refresh());
  std::optional<StoredJob> found;
  const auto check = [&](const RecordView& record) {
    if (!matches(record)) return true;
    found = {JobIdOf(*records_.topic(), records_.group(), record), record.ToOwned()};
    return false;
  };
  if (begin < kMaxOffset) EVENTLOG_RETURN_IF_ERROR(records_.Read(begin, begin + count, check));
  return found;
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::Find(int64_t offset) {
  return FindFirst(offset, 1, [](const RecordView&) { return true; });
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::FindRedriven(int64_t begin,
                                                                  std::string_view id) {
  const std::string header = OriginalIdHeaderOf(records_.group());
  return FindFirst(begin, kMaxDisplacement,
                   [&](const RecordView& record) { return record.headers().Last(header) == id; });
}

}  // namespace eventlog::inline v1::internal
