// The fields of the library's own types that calls send (see format/wire.h).
#pragma once

#include "client/consumer_place.h"
#include "client/offset_spec.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/health.h"
#include "eventlog/internal/view_notes.h"
#include "eventlog/redrive.h"
#include "format/wire_fields.h"
#include "multiprocess/protocol/holding_fields.h"

namespace eventlog::inline v1::internal {

inline auto FieldsOf(Wire, AlterTopicOptions& m) { return AllFields<1>(m); }
inline auto FieldsOf(Wire, ConsumerPlace& m) { return AllFields<9>(m); }
inline auto FieldsOf(Wire, DeadJob& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, DeadJobsOptions& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, FailingRecord& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, HealthReport& m) { return AllFields<8>(m); }
inline auto FieldsOf(Wire, HoldOptions& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, JobCounts& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, JobDescription& m) { return AllFields<7>(m); }
inline auto FieldsOf(Wire, JobFilter& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, OffsetSpec& m) { return OffsetSpecAccess::Fields(m); }
inline auto FieldsOf(Wire, Record& m) { return AllFields<8>(m); }
inline auto FieldsOf(Wire, RecordMetadata& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, RedriveCounts& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, RunnerHealth& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, SourceBacklog& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, TopicDescription& m) { return AllFields<5>(m); }
inline auto FieldsOf(Wire, TopicDescription::Compaction& m) { return AllFields<5>(m); }
inline auto FieldsOf(Wire, TopicDescription::Partition& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, ViewNote& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, Watermarks& m) { return AllFields<4>(m); }

// The client runs callbacks and auto-commits itself, and nothing spins.
inline auto FieldsOf(Wire, ConsumerOptions& m) {
  auto& [a, b, c, d, e, f, auto_commit_interval, g, filter, tuning, h, i] = m;
  return std::tie(a, b, c, d, e, f, g, tuning.fetch_bytes, h, i);
}
inline auto FieldsOf(Wire, RedriveOptions& m) {
  auto& [a, b, c, on_kept, d] = m;
  return std::tie(a, b, c, d);
}

}  // namespace eventlog::inline v1::internal
