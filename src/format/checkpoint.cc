#include "format/checkpoint.h"

#include <algorithm>
#include <tuple>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/checkpoint_entry.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr HeaderFormat kOldFormats[] = {{"checkpoint", kCheckpointFormat.magic, 2, 104},
                                        {"checkpoint", kCheckpointFormat.magic, 4, 120},
                                        {"checkpoint", kCheckpointFormat.magic, 5, 120},
                                        {"checkpoint", kCheckpointFormat.magic, 6, 120}};
// Smallest encoded size of a committed offset: with an empty group, topic and metadata.
constexpr std::size_t kMinOffsetBytes = 48;
// Smallest encoded size of a ShareSnapshot: with an empty group name and no ranges.
constexpr std::size_t kMinShareBytes = 24;
constexpr std::size_t kMinTransactionsBytes = 20;

// Returns the HeaderFormat for the version number in the header. That number is not verified yet;
// CheckHeader does so afterwards.
const HeaderFormat& FormatOf(std::string_view bytes) {
  const int version = bytes.size() < kPreambleBytes ? 0 : LoadLe<uint16_t>(bytes.data() + 4);
  for (const HeaderFormat& old : kOldFormats) {
    if (old.version == version) return old;
  }
  return kCheckpointFormat;
}

bool IsValid(const PartitionCheckpoint& entry) {
  return entry.topic_id >= 0 && entry.partition >= 0 && entry.log_start_offset >= 0 &&
         entry.log_start_offset <= entry.end_offset && entry.end_offset <= kMaxOffset &&
         entry.segment_base_offset >= -1 && entry.segment_base_offset <= entry.end_offset &&
         entry.position >= 0 &&
         (entry.segment_base_offset >= 0 || entry.log_start_offset == entry.end_offset);
}

bool CanFollow(const std::vector<PartitionCheckpoint>& entries, std::size_t i) {
  if (!IsValid(entries[i])) return false;
  return i == 0 || std::tie(entries[i - 1].topic_id, entries[i - 1].partition) <
                       std::tie(entries[i].topic_id, entries[i].partition);
}

bool CanFollow(const std::vector<CommittedOffset>& offsets, std::size_t i) {
  return i == 0 || offsets[i - 1].key < offsets[i].key;
}

bool CanFollow(const std::vector<ShareSnapshot>& shares, std::size_t i) {
  int64_t end = 0;
  for (const ShareRange& range : shares[i].unfinished) {
    if (range.begin < end || range.deliveries == ShareRange::kFinished) return false;
    end = range.end;
  }
  return i == 0 || shares[i - 1].key < shares[i].key;
}

PartitionCheckpoint ReadEntry(ByteReader* reader) {
  PartitionCheckpoint entry;
  entry.topic_id = reader->Read<int32_t>();
  entry.partition = reader->Read<int32_t>();
  entry.log_start_offset = reader->Read<int64_t>();
  entry.segment_base_offset = reader->Read<int64_t>();
  entry.position = reader->Read<int64_t>();
  entry.end_offset = reader->Read<int64_t>();
  entry.newest_append_ms = reader->Read<int64_t>();
  return entry;
}

void AppendEntry(std::string* to, const PartitionCheckpoint& entry) {
  AppendLe(to, entry.topic_id);
  AppendLe(to, entry.partition);
  AppendLe(to, entry.log_start_offset);
  AppendLe(to, entry.segment_base_offset);
  AppendLe(to, entry.position);
  AppendLe(to, entry.end_offset);
  AppendLe(to, entry.newest_append_ms);
}

void AppendShares(std::string* to, const Checkpoint& checkpoint) {
  for (const int64_t upto : checkpoint.shares_upto) AppendLe(to, upto);
  AppendLe(to, static_cast<uint64_t>(checkpoint.shares.size()));
  for (std::size_t i = 0; i < checkpoint.shares.size(); ++i) {
    EVENTLOG_ASSERT(CanFollow(checkpoint.shares, i));
    AppendString(to, EncodeShareStateKey(checkpoint.shares[i].key));
    AppendString(to, EncodeShareRanges(checkpoint.shares[i].unfinished));
  }
}

absl::Status ReadOffsets(ByteReader* reader, uint64_t count, int version, Checkpoint* checkpoint) {
  if (count > reader->remaining() / kMinOffsetBytes) {
    return Corrupt("checkpoint", "the number of committed offsets is too large for the file");
  }
  checkpoint->offsets.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    CommittedOffset& offset = checkpoint->offsets[i];
    const std::string_view key = reader->ReadString();
    const std::string_view value = reader->ReadString();
    if (version >= 4) offset.idle_since_ms = reader->Read<int64_t>();
    if (!reader->ok()) return Corrupt("checkpoint", "a committed offset is truncated");
    EVENTLOG_ASSIGN_OR_RETURN(offset.key, DecodeOffsetCommitKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(offset.value, DecodeOffsetCommitValue(value));
    if (!CanFollow(checkpoint->offsets, i)) {
      return Corrupt("checkpoint",
                     fmt::format("a committed offset of group {} is duplicated or out of order",
                                 offset.key.group));
    }
  }
  return absl::OkStatus();
}

absl::Status ReadShares(ByteReader* reader, Checkpoint* checkpoint) {
  for (int64_t& upto : checkpoint->shares_upto) {
    upto = reader->Read<int64_t>();
    if (upto < 0 || upto > kMaxOffset) {
      return Corrupt("checkpoint", "the saved offset of __share_group_state is out of range");
    }
  }
  const auto count = reader->Read<uint64_t>();
  if (!reader->ok() || count > reader->remaining() / kMinShareBytes) {
    return Corrupt("checkpoint", "the number of share groups is missing or too large for the file");
  }
  checkpoint->shares.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    ShareSnapshot& share = checkpoint->shares[i];
    const std::string_view key = reader->ReadString();
    const std::string_view value = reader->ReadString();
    if (!reader->ok()) return Corrupt("checkpoint", "a share group entry is truncated");
    EVENTLOG_ASSIGN_OR_RETURN(share.key, DecodeShareStateKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(share.unfinished, DecodeShareRanges(value));
    if (!CanFollow(checkpoint->shares, i)) {
      return Corrupt("checkpoint", fmt::format("invalid state of share group {}", share.key.group));
    }
  }
  return absl::OkStatus();
}

void AppendTransactions(std::string* to, const Checkpoint& checkpoint) {
  std::string entries;
  uint32_t count = 0;
  for (const PartitionCheckpoint& entry : checkpoint.partitions) {
    if (!entry.transactions.any) continue;
    ++count;
    AppendLe(&entries, entry.topic_id);
    AppendLe(&entries, entry.partition);
    AppendString(&entries, EncodePartitionTransactions(entry.transactions));
  }
  AppendLe(to, count);
  to->append(entries);
}

absl::Status ReadTransactions(ByteReader* reader, Checkpoint* checkpoint) {
  const auto count = reader->Read<uint32_t>();
  if (!reader->ok() || count > reader->remaining() / kMinTransactionsBytes) {
    return Corrupt("checkpoint", "invalid number of partitions with transactions");
  }
  auto next = checkpoint->partitions.begin();
  for (uint32_t i = 0; i < count; ++i) {
    const auto topic_id = reader->Read<int32_t>();
    const auto partition = reader->Read<int32_t>();
    const std::string_view bytes = reader->ReadString();
    next = std::find_if(next, checkpoint->partitions.end(), [&](const auto& entry) {
      return entry.topic_id == topic_id && entry.partition == partition;
    });
    if (!reader->ok() || next == checkpoint->partitions.end()) {
      return Corrupt("checkpoint",
                     "a transaction entry is truncated or names an unknown partition");
    }
    EVENTLOG_ASSIGN_OR_RETURN(next->transactions, DecodePartitionTransactions(bytes));
    ++next;
  }
  return absl::OkStatus();
}

void AppendClock(std::string* to, const ClockHistory& clock) {
  AppendLe(to, clock.boot);
  AppendLe(to, clock.origin_ms);
  AppendLe(to, static_cast<uint32_t>(clock.gaps.size()));
  for (const ClockGap& gap : clock.gaps) {
    for (const int64_t ms : {gap.end_ms, gap.length_ms, gap.end_wall_ms}) AppendLe(to, ms);
  }
}

absl::Status ReadClockHistory(ByteReader* reader, ClockHistory* clock) {
  constexpr int64_t kMaxMs = int64_t{1} << 56;  // so that sums of these times cannot overflow
  bool is_valid = true;
  const auto read_ms = [&] {
    const auto ms = reader->Read<int64_t>();
    is_valid = is_valid && ms > -kMaxMs && ms < kMaxMs;
    return ms;
  };
  clock->boot = reader->Read<uint64_t>();
  clock->origin_ms = read_ms();
  const auto count = reader->Read<uint32_t>();
  if (count > ClockHistory::kMaxGaps) return Corrupt("checkpoint", "too many gaps in log time");
  clock->gaps.resize(count);
  for (ClockGap& gap : clock->gaps) gap = {read_ms(), read_ms(), read_ms()};
  if (!reader->ok() || !is_valid) return Corrupt("checkpoint", "invalid history of the clock");
  return absl::OkStatus();
}

absl::Status ReadPartitions(ByteReader* reader, uint64_t count, Checkpoint* checkpoint) {
  if (count > reader->remaining() / kCheckpointEntryBytes) {
    return Corrupt("checkpoint", "the number of partitions is too large for the file");
  }
  checkpoint->partitions.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    PartitionCheckpoint& entry = checkpoint->partitions[i];
    entry = ReadEntry(reader);
    if (!CanFollow(checkpoint->partitions, i)) {
      return Corrupt("checkpoint", fmt::format("invalid entry for partition {} of topic id {}",
                                               entry.partition, entry.topic_id));
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool IsValidEntry(const PartitionCheckpoint& entry) { return IsValid(entry); }

std::size_t CountBelowLogStart(const PartitionCheckpoint& entry,
                               absl::Span<const SegmentName> segments) {
  const int64_t named = entry.segment_base_offset;
  std::size_t count = 0;
  for (; count < segments.size(); ++count) {
    const int64_t base_offset = segments[count].base_offset;
    if (base_offset >= entry.log_start_offset || (named >= 0 && base_offset >= named)) break;
    const bool ends_below =
        count + 1 < segments.size() && segments[count + 1].base_offset <= entry.log_start_offset;
    if (named >= 0 && !ends_below) break;
  }
  return count;
}

std::string EncodeCheckpoint(const Checkpoint& checkpoint) {
  std::string bytes(kCheckpointHeaderBytes, '\0');
  for (std::size_t i = 0; i < checkpoint.partitions.size(); ++i) {
    EVENTLOG_ASSERT(CanFollow(checkpoint.partitions, i));
    AppendEntry(&bytes, checkpoint.partitions[i]);
  }
  for (std::size_t i = 0; i < checkpoint.offsets.size(); ++i) {
    const CommittedOffset& offset = checkpoint.offsets[i];
    EVENTLOG_ASSERT(CanFollow(checkpoint.offsets, i));
    AppendString(&bytes, EncodeOffsetCommitKey(offset.key));
    AppendString(&bytes, EncodeOffsetCommitValue(offset.value));
    AppendLe(&bytes, offset.idle_since_ms);
  }
  AppendShares(&bytes, checkpoint);
  AppendTransactions(&bytes, checkpoint);
  AppendClock(&bytes, checkpoint.clock);
  AppendLe(&bytes, static_cast<uint8_t>(checkpoint.needs_erasure));
  char* to = bytes.data();
  std::copy(checkpoint.log_id.bytes.begin(), checkpoint.log_id.bytes.end(), to + 8);
  StoreLe(to + 24, checkpoint.generation);
  StoreLe(to + 32, checkpoint.sequence);
  StoreLe(to + 40, checkpoint.journal_file);
  StoreLe(to + 48, checkpoint.journal_position);
  StoreLe(to + 56, checkpoint.synced_upto);
  StoreLe(to + 64, checkpoint.leader_epoch);
  StoreLe(to + 68, static_cast<uint32_t>(checkpoint.partitions.size()));
  StoreLe(to + 72, checkpoint.offsets_upto);
  StoreLe(to + 80, static_cast<uint64_t>(checkpoint.offsets.size()));
  StoreLe(to + 88, checkpoint.made.wall_ms);
  StoreLe(to + 96, checkpoint.made.log_ms);
  StoreLe(to + 104, Hash64(std::string_view(bytes).substr(kCheckpointHeaderBytes)));
  FinishHeader(to, kCheckpointFormat, 0);
  return bytes;
}

absl::StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes) {
  const HeaderFormat& format = FormatOf(bytes);
  EVENTLOG_RETURN_IF_ERROR(CheckHeader(bytes, format, 0));
  const char* from = bytes.data();
  const std::string_view body = bytes.substr(format.header_bytes);
  if (Hash64(body) != LoadLe<uint64_t>(from + format.header_bytes - 16)) {
    return Corrupt("checkpoint", "body checksum mismatch");
  }

  Checkpoint checkpoint;
  std::copy_n(from + 8, checkpoint.log_id.bytes.size(), checkpoint.log_id.bytes.begin());
  checkpoint.generation = LoadLe<uint64_t>(from + 24);
  checkpoint.sequence = LoadLe<uint64_t>(from + 32);
  checkpoint.journal_file = LoadLe<uint64_t>(from + 40);
  checkpoint.journal_position = LoadLe<uint64_t>(from + 48);
  checkpoint.synced_upto = LoadLe<uint64_t>(from + 56);
  checkpoint.leader_epoch = LoadLe<int32_t>(from + 64);
  if (checkpoint.leader_epoch < 0) return Corrupt("checkpoint", "the leader epoch is negative");
  if (format.version >= 4) {
    checkpoint.made = {LoadLe<int64_t>(from + 88), LoadLe<int64_t>(from + 96)};
  }
  ByteReader reader(body);
  EVENTLOG_RETURN_IF_ERROR(ReadPartitions(&reader, LoadLe<uint32_t>(from + 68), &checkpoint));
  checkpoint.offsets_upto = LoadLe<int64_t>(from + 72);
  if (checkpoint.offsets_upto < 0 || checkpoint.offsets_upto > kMaxOffset) {
    return Corrupt("checkpoint", "the saved offset of __consumer_offsets is out of range");
  }
  EVENTLOG_RETURN_IF_ERROR(
      ReadOffsets(&reader, LoadLe<uint64_t>(from + 80), format.version, &checkpoint));
  if (format.version >= 5) EVENTLOG_RETURN_IF_ERROR(ReadShares(&reader, &checkpoint));
  if (format.version >= 6) EVENTLOG_RETURN_IF_ERROR(ReadTransactions(&reader, &checkpoint));
  if (format.version >= 7) {
    EVENTLOG_RETURN_IF_ERROR(ReadClockHistory(&reader, &checkpoint.clock));
    const auto needs_erasure = reader.Read<uint8_t>();
    if (!reader.ok() || needs_erasure > 1) return Corrupt("checkpoint", "invalid erasure flag");
    checkpoint.needs_erasure = needs_erasure == 1;
  }
  if (reader.remaining() != 0) return Corrupt("checkpoint", "trailing bytes after the last entry");
  return checkpoint;
}

}  // namespace eventlog::inline v1::internal
