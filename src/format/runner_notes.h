// Notes (see offset_commit.h) about the log's runners: connectors, projections and streams
// applications. Their partition is 0, and their content is in `metadata`.
//
//      "__:lineage"   in the group "__log": the log's lineage, as text. Never deleted
//      "__:adopt"     the runner is asked to take over its table. No content
//      "__:health"    the runner's last report. `leader_epoch` is that of the log at the time
//
//      report:  version u16 (1) | state u8 | since_ms i64 | kind string | error string |
//               reason string | count u32 | record... | table_id string | backlog
//      record:  topic string | partition i32 | offset i64 | tries i64
//      backlog: records i64 | oldest_ms i64
//
// An empty backlog is omitted, and then so is an empty `table_id`.
// `state` is 0 for running, 1 for retrying, 2 for stopped, 3 for closed and 4 for lost.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::internal {

inline constexpr uint16_t kHealthNoteVersion = 1;

inline constexpr std::string_view kLineageGroup = "__log";
inline constexpr std::string_view kLineageNote = "__:lineage";
inline constexpr std::string_view kAdoptNote = "__:adopt";
inline constexpr std::string_view kHealthNote = "__:health";
inline constexpr std::string_view kViewNote = "__:view:";  // see event_store/view_releases.h

struct HealthNote {
  HealthReport report;  // its name is not encoded, because it is the note's group
  int64_t since_ms = 0;
  friend bool operator==(const HealthNote&, const HealthNote&) = default;
};

std::string EncodeHealthNote(const HealthNote& note);
absl::StatusOr<HealthNote> DecodeHealthNote(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
