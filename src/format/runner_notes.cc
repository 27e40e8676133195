#include "format/runner_notes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

std::string EncodeHealthNote(const HealthNote& note) {
  std::string bytes;
  AppendLe(&bytes, kHealthNoteVersion);
  AppendLe(&bytes, static_cast<uint8_t>(note.report.state));
  AppendLe(&bytes, note.since_ms);
  AppendString(&bytes, note.report.kind);
  AppendString(&bytes, note.report.error);
  AppendString(&bytes, note.report.reason);
  AppendLe(&bytes, static_cast<uint32_t>(note.report.records.size()));
  for (const FailingRecord& record : note.report.records) {
    AppendString(&bytes, record.topic);
    AppendLe(&bytes, record.partition);
    AppendLe(&bytes, record.offset);
    AppendLe(&bytes, record.tries);
  }
  const std::optional<SourceBacklog>& backlog = note.report.backlog;
  if (!note.report.table_id.empty() || backlog.has_value()) {
    AppendString(&bytes, note.report.table_id);
  }
  if (backlog.has_value()) {
    AppendLe(&bytes, backlog->records);
    AppendLe(&bytes, absl::ToUnixMillis(backlog->oldest));
  }
  return bytes;
}

absl::StatusOr<HealthNote> DecodeHealthNote(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, "health report", kHealthNoteVersion));
  HealthNote note;
  const auto state = reader.Read<uint8_t>();
  if (state > static_cast<uint8_t>(HealthReport::State::kLost)) {
    return Corrupt("health report", "the state is unknown");
  }
  note.report.state = static_cast<HealthReport::State>(state);
  note.since_ms = reader.Read<int64_t>();
  note.report.kind = reader.ReadString();
  note.report.error = reader.ReadString();
  note.report.reason = reader.ReadString();
  for (auto left = reader.Read<uint32_t>(); left > 0 && reader.ok(); --left) {
    FailingRecord& record = note.report.records.emplace_back();
    record.topic = reader.ReadString();
    record.partition = reader.Read<int32_t>();
    record.offset = reader.Read<int64_t>();
    record.tries = reader.Read<int64_t>();
  }
  const bool has_table_id = reader.ok() && reader.remaining() != 0;
  if (has_table_id) note.report.table_id = reader.ReadString();
  if (reader.ok() && reader.remaining() != 0) {
    note.report.backlog = {reader.Read<int64_t>(), absl::FromUnixMillis(reader.Read<int64_t>())};
  }
  const bool needs_table_id = !note.report.table_id.empty() || note.report.backlog.has_value();
  if (!reader.ok() || reader.remaining() != 0 || has_table_id != needs_table_id) {
    return Corrupt("health report", "size does not match its length fields");
  }
  return note;
}

}  // namespace eventlog::inline v1::internal
