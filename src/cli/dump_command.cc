#include <variant>

#include "cli/commands.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/watermark_note.h"
#include "inspect/log_file.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

using inspect::SegmentPart;

// Returns `text` in double quotes, with all bytes other than printable ASCII escaped as \n, \t or
// \xNN, so that log contents cannot inject terminal control sequences.
std::string Quoted(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n') {
      quoted += "\\n";
    } else if (c == '\t') {
      quoted += "\\t";
    } else if (c == '"' || c == '\\') {
      quoted += {'\\', c};
    } else if (byte >= 0x20 && byte < 0x7f) {
      quoted += c;
    } else {
      quoted += fmt::format("\\x{:02x}", byte);
    }
  }
  return quoted + '"';
}

std::string QuotedOrNull(const BytesView& bytes) {
  return bytes.is_null() ? "null" : Quoted(bytes.view());
}

// A visitor that prints a decoded file of a log, with one overload per file type. Each overload
// returns the exit code of the command.
class Dump {
 public:
  Dump(const DumpCommand& command, Output* output) : command_(command), output_(output) {}

  absl::StatusOr<int> operator()(const internal::CatalogFile& catalog) const;
  absl::StatusOr<int> operator()(const internal::Checkpoint& checkpoint) const;
  absl::StatusOr<int> operator()(const inspect::JournalFile& journal) const;
  absl::StatusOr<int> operator()(const inspect::IndexFile& file) const;
  absl::StatusOr<int> operator()(const internal::KeyIndexFile& file) const;
  absl::StatusOr<int> operator()(const inspect::KeySummaryFile& file) const;
  absl::StatusOr<int> operator()(inspect::SegmentWalk& segment) const;

 private:
  template <typename... Arguments>
  absl::Status Print(fmt::format_string<const Arguments&...> format,
                     const Arguments&... arguments) const {
    return output_->Append(fmt::format(format, arguments...));
  }
  absl::Status PrintNote(const internal::JournalFrame& frame) const;
  absl::Status PrintFrame(const internal::JournalFrame& frame) const;
  absl::Status PrintBatch(const SegmentPart& part) const;

  const DumpCommand& command_;
  Output* const output_;
};

absl::StatusOr<int> Dump::operator()(const internal::CatalogFile& catalog) const {
  EVENTLOG_RETURN_IF_ERROR(Print("catalog: checksums ok, log {}, next_topic_id {}, topics {}\n",
                                 catalog.log_id.ToString(), catalog.next_topic_id,
                                 catalog.topics.size()));
  for (const internal::CatalogTopic& topic : catalog.topics) {
    std::string configs;
    for (const auto& [key, value] : topic.configs) {
      configs += text::OnOneLine(fmt::format(", {}={}", key, value));
    }
    EVENTLOG_RETURN_IF_ERROR(Print("topic {}: {} uuid {}, partitions {}, created_ms {}{}\n",
                                   topic.id, Quoted(topic.name), topic.uuid.ToString(),
                                   topic.partitions, topic.created_ms, configs));
  }
  return kExitGood;
}

absl::StatusOr<int> Dump::operator()(const internal::Checkpoint& checkpoint) const {
  EVENTLOG_RETURN_IF_ERROR(Print(
      "checkpoint: checksums ok, log {}, generation {}, leader_epoch {}, sequence {}, journal file "
      "{} position {}, synced_upto {}, partitions {}, committed offsets {} of records below {}\n",
      checkpoint.log_id.ToString(), checkpoint.generation, checkpoint.leader_epoch,
      checkpoint.sequence, checkpoint.journal_file, checkpoint.journal_position,
      checkpoint.synced_upto, checkpoint.partitions.size(), checkpoint.offsets.size(),
      checkpoint.offsets_upto));
  for (const internal::PartitionCheckpoint& entry : checkpoint.partitions) {
    EVENTLOG_RETURN_IF_ERROR(
        Print("partition {}-{}: log_start_offset {}, segment {}, position {}, end_offset {}, "
              "newest_append_ms {}\n",
              entry.topic_id, entry.partition, entry.log_start_offset, entry.segment_base_offset,
              entry.position, entry.end_offset, entry.newest_append_ms));
    for (const internal::OpenTransaction& open : entry.transactions.open) {
      EVENTLOG_RETURN_IF_ERROR(Print("  open transaction of producer {} from offset {} on\n",
                                     open.producer_id, open.first_offset));
    }
    for (const internal::AbortedTransaction& aborted : entry.transactions.aborted) {
      EVENTLOG_RETURN_IF_ERROR(Print("  aborted transaction of producer {}: offsets {} to {}\n",
                                     aborted.producer_id, aborted.first_offset,
                                     aborted.last_offset));
    }
  }
  for (const internal::CommittedOffset& committed : checkpoint.offsets) {
    EVENTLOG_RETURN_IF_ERROR(
        Print("committed: group {} in {}-{}: offset {}, leader_epoch {}, commit_ms {}, metadata "
              "{}\n",
              Quoted(committed.key.group), Quoted(committed.key.topic), committed.key.partition,
              committed.value.offset, committed.value.leader_epoch, committed.value.commit_ms,
              Quoted(committed.value.metadata)));
  }
  for (const internal::ShareSnapshot& share : checkpoint.shares) {
    EVENTLOG_RETURN_IF_ERROR(Print("share group: {} in {}-{}: has not finished",
                                   Quoted(share.key.group), share.key.topic_id,
                                   share.key.partition));
    for (const internal::ShareRange& range : share.unfinished) {
      EVENTLOG_RETURN_IF_ERROR(
          Print(" {}-{} ({} deliveries)", range.begin, range.end - 1, range.deliveries));
    }
    EVENTLOG_RETURN_IF_ERROR(Print("\n"));
  }
  return kExitGood;
}

absl::Status Dump::PrintNote(const internal::JournalFrame& frame) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto watermarks, internal::DecodeWatermarkNote(frame));
  for (const internal::NotedWatermark& each : watermarks) {
    EVENTLOG_RETURN_IF_ERROR(Print("  note of {}-{}: high_watermark {}\n", each.topic_id,
                                   each.partition, each.high_watermark));
  }
  return absl::OkStatus();
}

absl::Status Dump::PrintFrame(const internal::JournalFrame& frame) const {
  if (internal::IsWatermarkNote(frame)) return PrintNote(frame);
  EVENTLOG_RETURN_IF_ERROR(
      Print("  frame of {}-{}: offsets {} to {}, bytes {}, batch_base_offset {}, leader_epoch {}\n",
            frame.topic_id, frame.partition, frame.first_offset, frame.end_offset() - 1,
            frame.records.size(), frame.batch_base_offset, frame.leader_epoch));
  if (!command_.records) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto records,
                            inspect::DecodeRecords({.bytes = frame.records,
                                                    .count = frame.record_count,
                                                    .base_offset = frame.batch_base_offset,
                                                    .base_timestamp_ms = frame.base_timestamp_ms}));
  for (const inspect::StoredRecord& record : records) {
    EVENTLOG_RETURN_IF_ERROR(Print("    offset {} key {} value {}\n", record.offset,
                                   QuotedOrNull(record.key), QuotedOrNull(record.value)));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> Dump::operator()(const inspect::JournalFile& journal) const {
  EVENTLOG_RETURN_IF_ERROR(
      Print("journal: {} bytes, {} groups of generation {} (older ones are not shown)\n",
            journal.bytes->size(), journal.groups.size(), journal.generation));
  for (const inspect::FoundGroup& found : journal.groups) {
    EVENTLOG_RETURN_IF_ERROR(
        Print("group at {}: checksums ok, sequence {}{}, synced_upto {}, bytes {}, frames {}\n",
              found.position, found.group.sequence,
              found.group.sequence < journal.first_sequence ? " (below the checkpoint)" : "",
              found.group.synced_upto, found.bytes, found.group.frames.size()));
    for (const internal::JournalFrame& frame : found.group.frames) {
      EVENTLOG_RETURN_IF_ERROR(PrintFrame(frame));
    }
  }
  return kExitGood;
}

absl::StatusOr<int> Dump::operator()(const inspect::IndexFile& file) const {
  EVENTLOG_RETURN_IF_ERROR(Print("{}: checksums ok, base_offset {}, segment_bytes {}, entries {}\n",
                                 file.kind, file.index.base_offset, file.index.segment_bytes,
                                 file.index.entries.size()));
  for (const internal::IndexEntry& entry : file.index.entries) {
    EVENTLOG_RETURN_IF_ERROR(file.by_time
                                 ? Print("max_timestamp_ms {} offset {}\n", entry.key, entry.value)
                                 : Print("offset {} position {}\n", entry.key, entry.value));
  }
  return kExitGood;
}

absl::StatusOr<int> Dump::operator()(const internal::KeyIndexFile& file) const {
  EVENTLOG_RETURN_IF_ERROR(
      Print("key index: checksums ok, base_offset {}, segment_bytes {}, entries {}, filter_blocks "
            "{}\n",
            file.header.base_offset, file.header.segment_bytes, file.entries.size(),
            file.header.filter_blocks));
  for (const internal::KeyEntry& entry : file.entries) {
    EVENTLOG_RETURN_IF_ERROR(Print("key {:016x}{:08x} offset {}\n", entry.hash, entry.check,
                                   file.header.base_offset + entry.offset_delta));
  }
  return kExitGood;
}

absl::StatusOr<int> Dump::operator()(const inspect::KeySummaryFile& file) const {
  EVENTLOG_RETURN_IF_ERROR(Print("key summary: checksums ok, segments {}, entries {}, pages {}\n",
                                 file.header.segment_count, file.entries, file.header.page_count));
  return kExitGood;
}

absl::Status Dump::PrintBatch(const SegmentPart& part) const {
  const internal::BatchHeader& header = part.header;
  EVENTLOG_RETURN_IF_ERROR(Print(
      "batch at {}: offsets {} to {}, records {}, bytes {}, uncompressed {}, attributes {:#x}, "
      "leader_epoch {}, producer {}/{}/{}, timestamps {} to {}, header ok, body {}\n",
      part.position, header.base_offset, header.last_offset(), header.record_count,
      header.batch_bytes(), header.uncompressed_bytes, header.attributes, header.leader_epoch,
      header.writer.producer_id, header.writer.producer_epoch, header.base_sequence,
      header.base_timestamp_ms, header.max_timestamp_ms,
      part.damage.ok() ? "ok" : "BAD: " + std::string(part.damage.message())));
  if (!part.records.ok()) {
    return Print("  records, header ok, body BAD: {}\n",
                 std::string(part.records.status().message()));
  }
  if (!command_.records) return absl::OkStatus();
  for (const inspect::StoredRecord& record : *part.records) {
    std::string headers;
    for (const Header& field : record.headers) {
      headers += fmt::format(" header {}={}", Quoted(field.key), QuotedOrNull(field.value));
    }
    EVENTLOG_RETURN_IF_ERROR(Print("  offset {} timestamp {} key {} value {}{}\n", record.offset,
                                   record.timestamp_ms, QuotedOrNull(record.key),
                                   QuotedOrNull(record.value), headers));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> Dump::operator()(inspect::SegmentWalk& segment) const {
  EVENTLOG_RETURN_IF_ERROR(Print("{}\n", command_.file));
  if (!segment.header().ok()) {
    EVENTLOG_RETURN_IF_ERROR(
        Print("segment: header BAD (nothing below can be checked without it): {}\n",
              Describe(segment.header().status())));
    return kExitFailed;
  }
  const internal::SegmentHeader& header = *segment.header();
  EVENTLOG_RETURN_IF_ERROR(
      Print("segment: header ok, topic {}, partition {}, base_offset {}, created_ms {}, {} bytes\n",
            header.identity.topic.ToString(), header.identity.partition, header.base_offset,
            header.created_ms, segment.size()));
  // Hide the progress bar if the output also goes to a terminal, because the two would interleave.
  Progress progress({.what = "reading " + command_.file, .total = segment.size()},
                    command_.progress && !output_->is_terminal());
  int64_t batches = 0;
  int64_t records = 0;
  int64_t damaged = 0;
  while (!segment.at_end()) {
    EVENTLOG_ASSIGN_OR_RETURN(const SegmentPart part, segment.Next());
    progress.Add(part.end_position - part.position);
    if (!part.damage.ok() || !part.records.ok()) ++damaged;
    switch (part.kind) {
      case SegmentPart::Kind::kBatch:
        EVENTLOG_RETURN_IF_ERROR(PrintBatch(part));
        batches += part.damage.ok() ? 1 : 0;
        records += part.damage.ok() ? part.header.record_count : 0;
        break;
      case SegmentPart::Kind::kDamage:
        EVENTLOG_RETURN_IF_ERROR(Print("bytes {} to {}: no batch, BAD: {}\n", part.position,
                                       part.end_position, std::string(part.damage.message())));
        break;
      case SegmentPart::Kind::kUnwritten:
        EVENTLOG_RETURN_IF_ERROR(
            Print("bytes {} to {}: not written yet\n", part.position, part.end_position));
        break;
      case SegmentPart::Kind::kUnfinished:
        EVENTLOG_RETURN_IF_ERROR(Print("bytes from {} on: no whole batch yet, in use by {}\n",
                                       part.position, segment.holder()));
        break;
    }
  }
  EVENTLOG_RETURN_IF_ERROR(
      Print("{} batches, {} records, {} damaged\n", batches, records, damaged));
  return damaged == 0 ? kExitGood : kExitFailed;
}

}  // namespace

absl::StatusOr<int> RunDump(const DumpCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(inspect::LogFile file,
                            inspect::ReadLogFile(FileSystem::Posix(), command.file));
  return std::visit(Dump(command, output), file);
}

}  // namespace eventlog::inline v1::cli
