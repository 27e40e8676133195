#include "client/job_scanner.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "client/record_pins.h"
#include "engine/call.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

UnfinishedJob UnfinishedJobOf(const JobRange& range, const RecordView& record, absl::Time now) {
  UnfinishedJob job = {record, JobState::kWaiting, range.deliveries};
  const absl::Time due =
      range.deliveries == 0 ? record.timestamp() : now + absl::Milliseconds(range.wait_ms);
  if (range.is_held) {
    job.state = JobState::kRunning;
  } else if (range.deliveries == 0 ? IsDelayed(record, now) : due > now) {
    job.state = JobState::kDelayed;
    job.due = due;
  }
  return job;
}

}  // namespace

absl::Status JobScanner::Refresh() {
  const Engine& engine = *topic_->engine();
  if (engine.is_guest()) {
    const bool is_known = topic_->FindPartition(partition_).ok();
    EVENTLOG_RETURN_IF_ERROR(
        engine.role().tailer()->RefreshPartition(*topic_, is_known ? partition_ : kAnyPartition));
  }
  EVENTLOG_RETURN_IF_ERROR(topic_->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(topic_->FindPartition(partition_).status());
  if (!fetcher_.has_value()) fetcher_.emplace(topic_, partition_).SkipUncommitted();
  return absl::OkStatus();
}

absl::StatusOr<bool> JobScanner::Read(int64_t begin, int64_t end,
                                      absl::FunctionRef<bool(const RecordView&)> visit) {
  constexpr FetchLimits kLimits = {.max_records = 1000, .fetch_bytes = 256 << 10};
  const Partition& partition = *topic_->partition(partition_);
  end = std::min(end, partition.high_watermark());
  fetcher_->SetUntil(end);
  for (int64_t next = begin; (next = std::max(next, partition.log_start_offset())) < end;) {
    std::vector<RecordView> records;
    RecordPins pins;
    fetcher_->SetPosition(next);
    const absl::StatusOr<bool> has_advanced = fetcher_->Fetch(kLimits, &records, &pins);
    // Retention has deleted the records during the read.
    if (ReasonOf(has_advanced.status()) == ErrorReason::kBelowLogStart &&
        partition.log_start_offset() > next) {
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(has_advanced.status());
    if (!std::all_of(records.begin(), records.end(), visit)) return false;
    if (!*has_advanced) break;
    next = *fetcher_->position();
  }
  return true;
}

absl::Status JobScanner::Scan(int64_t begin, int64_t end,
                              absl::FunctionRef<bool(const UnfinishedJob&)> visit) {
  constexpr int64_t kRangesPerQuery = 1000;
  constexpr int64_t kRecordsPerQuery = 100'000;  // bounds how long Close and a failover wait
  Engine* const engine = topic_->engine();
  while (begin < end) {
    const Call call(engine);
    EVENTLOG_RETURN_IF_ERROR(call.status());
    const JobQuery query = {group_, partition_, begin, end, kRangesPerQuery};
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::vector<JobRange> ranges,
        engine->Mutate([&](auto& mutations) { return mutations.ListJobs(query, *topic_); }));
    if (ranges.empty()) break;
    EVENTLOG_RETURN_IF_ERROR(Refresh());
    const absl::Time now = absl::FromUnixMillis(engine->log_time().Now().wall_ms);
    int64_t left = kRecordsPerQuery;
    for (auto range = ranges.begin(); range != ranges.end() && left > 0; ++range) {
      begin = std::min(range->end, range->begin + left);
      left -= begin - range->begin;
      const auto visit_record = [&](const RecordView& record) {
        return visit(UnfinishedJobOf(*range, record, now));
      };
      EVENTLOG_ASSIGN_OR_RETURN(const bool continues, Read(range->begin, begin, visit_record));
      if (!continues) return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::FindFirst(
    int64_t begin, int64_t count, absl::FunctionRef<bool(const RecordView&)> matches) {
  const Call call(topic_->engine());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(Refresh());
  std::optional<StoredJob> found;
  const auto check = [&](const RecordView& record) {
    if (!matches(record)) return true;
    found = {JobIdOf(*topic_, group_, record),
             partition_,
             {record.offset(), record.leader_epoch()},
             record.timestamp()};
    return false;
  };
  if (begin < kMaxOffset) EVENTLOG_RETURN_IF_ERROR(Read(begin, begin + count, check).status());
  return found;
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::Find(int64_t offset) {
  return FindFirst(offset, 1, [](const RecordView&) { return true; });
}

absl::StatusOr<std::optional<StoredJob>> JobScanner::FindRedriven(int64_t begin,
                                                                  std::string_view id) {
  // Only records that were appended during the redrive's write precede it. The limit ends the
  // search for a record that retention has deleted.
  constexpr int64_t kMaxRecords = 1'000'000;
  const std::string header = OriginalIdHeaderOf(group_);
  return FindFirst(begin, kMaxRecords,
                   [&](const RecordView& record) { return record.headers().Last(header) == id; });
}

}  // namespace eventlog::inline v1::internal
