#include "format/change.h"

#include <utility>

#include "base/bytes.h"
#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kVersion = 1;
constexpr std::string_view kWhat = "change";
enum class Kind : uint8_t {
  kRecords = 1,
  kTopic = 2,
  kDeletedTopic = 3,
  kLogStarts = 4,
  kQueues = 5
};

std::string Begin(Kind kind) {
  std::string bytes;
  AppendLe(&bytes, kVersion);
  AppendLe(&bytes, static_cast<uint8_t>(kind));
  return bytes;
}

absl::StatusOr<Change> DecodeTopic(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(CatalogFile catalog, DecodeCatalog(bytes));
  if (catalog.topics.size() != 1)
    return Corrupt(kWhat, "a topic change must contain exactly one topic");
  return std::move(catalog.topics.front());
}

absl::StatusOr<Change> DecodeLogStarts(ByteReader* reader) {
  std::vector<ChangedLogStart> log_starts;
  while (reader->remaining() > 0) {
    ChangedLogStart& start = log_starts.emplace_back();
    start.topic_id = reader->Read<int32_t>();
    start.partition = reader->Read<int32_t>();
    start.offset = reader->Read<int64_t>();
    if (!reader->ok() || start.offset < 0)
      return Corrupt(kWhat, "a log start offset is truncated or negative");
  }
  return log_starts;
}

absl::StatusOr<Change> DecodeQueues(ByteReader* reader) {
  std::vector<ShareSnapshot> queues;
  while (reader->remaining() > 0) {
    const std::string_view key = reader->ReadString();
    const std::string_view ranges = reader->ReadString();
    if (!reader->ok()) return Corrupt(kWhat, "the state of a work queue is truncated");
    ShareSnapshot& queue = queues.emplace_back();
    EVENTLOG_ASSIGN_OR_RETURN(queue.key, DecodeShareStateKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(queue.unfinished, DecodeShareRanges(ranges));
  }
  return queues;
}

}  // namespace

std::string EncodeRecordsChange(std::string_view frames) {
  std::string bytes = Begin(Kind::kRecords);
  bytes.append(frames);
  return bytes;
}

std::string EncodeChange(const CatalogTopic& topic) {
  CatalogFile catalog;
  catalog.next_topic_id = topic.id + 1;
  catalog.topics = {topic};
  return Begin(Kind::kTopic) + EncodeCatalog(catalog);
}

std::string EncodeChange(const DeletedTopic& topic) {
  std::string bytes = Begin(Kind::kDeletedTopic);
  AppendLe(&bytes, topic.id);
  return bytes;
}

std::string EncodeChange(absl::Span<const ChangedLogStart> log_starts) {
  std::string bytes = Begin(Kind::kLogStarts);
  for (const ChangedLogStart& start : log_starts) {
    AppendLe(&bytes, start.topic_id);
    AppendLe(&bytes, start.partition);
    AppendLe(&bytes, start.offset);
  }
  return bytes;
}

std::string EncodeChange(absl::Span<const ShareSnapshot> queues) {
  std::string bytes = Begin(Kind::kQueues);
  for (const ShareSnapshot& queue : queues) {
    AppendString(&bytes, EncodeShareStateKey(queue.key));
    AppendString(&bytes, EncodeShareRanges(queue.unfinished));
  }
  return bytes;
}

Repetition RepetitionOf(std::string_view change) {
  if (change.starts_with(Begin(Kind::kQueues))) return Repetition::kOldQueues;
  return change.starts_with(Begin(Kind::kTopic)) ? Repetition::kOldConfigs : Repetition::kHarmless;
}

absl::StatusOr<Change> DecodeChange(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kWhat, kVersion));
  const auto kind = static_cast<Kind>(reader.Read<uint8_t>());
  const std::string_view rest(reader.position(), reader.remaining());
  switch (reader.ok() ? kind : Kind()) {
    case Kind::kRecords:
      return DecodeFrames(rest);
    case Kind::kTopic:
      return DecodeTopic(rest);
    case Kind::kDeletedTopic: {
      const DeletedTopic topic = {reader.Read<int32_t>()};
      if (!reader.ok() || reader.remaining() != 0)
        return Corrupt(kWhat, "a topic deletion must contain exactly one 4-byte topic id");
      return topic;
    }
    case Kind::kLogStarts:
      return DecodeLogStarts(&reader);
    case Kind::kQueues:
      return DecodeQueues(&reader);
  }
  return Corrupt(kWhat, "unknown kind of replicated change");
}

}  // namespace eventlog::inline v1::internal
