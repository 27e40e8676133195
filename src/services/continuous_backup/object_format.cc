#include "continuous_backup/object_format.h"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kManifestVersion = 1;

template <typename Chunk>
auto FieldsOfChunk(Chunk& chunk) {
  return std::tie(chunk.after_point, chunk.hash_high, chunk.hash_low, chunk.bytes);
}

// The log's ID precedes these.
template <typename Header>
auto FieldsOfPoint(Header& h) {
  return std::tuple_cat(std::tie(h.number, h.previous, h.start, h.writer, h.time_ms, h.interval_ms,
                                 h.keep_ms, h.generation, h.leader_epoch, h.state_hash,
                                 h.checkpoint_point, h.base.point, h.base.first_point),
                        FieldsOfChunk(h.base.manifest), std::tie(h.restore_bytes));
}

template <typename Header>
auto FieldsSinceVersion2(Header& h) {
  return std::tie(h.catalog_point, h.unchanged_until_ms, h.ordered_from, h.steady_ms,
                  h.downtime_ms);
}

template <typename Piece>
auto FieldsOfPiece(Piece& p) {
  return std::tuple_cat(std::tie(p.bytes, p.end_offset, p.header_position, p.header_hash),
                        FieldsOfChunk(p.chunk), std::tie(p.chunk_position));
}

template <typename Id>
auto FieldsOfSegment(Id& id) {
  return std::tie(id.partition.first, id.partition.second, id.name.base_offset, id.name.end_offset,
                  id.name.pass);
}

template <typename... Numbers>
void AppendFields(std::string* to, const std::tuple<Numbers&...>& fields) {
  std::apply([to](auto... numbers) { (AppendLe(to, numbers), ...); }, fields);
}

template <typename... Numbers>
void ReadFields(ByteReader* from, const std::tuple<Numbers&...>& fields) {
  std::apply([from](Numbers&... numbers) { ((numbers = from->Read<Numbers>()), ...); }, fields);
}

template <typename Number>
Number ParseDigits(std::string_view text, std::size_t at, std::size_t size, int base) {
  Number number = 0;
  const std::string_view digits = text.substr(std::min(at, text.size()), size);
  std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
  return number;
}

bool IsWithin(int64_t number, int64_t least, int64_t most) {
  return least <= number && number <= most;
}

bool IsValidPoint(const PointHeader& h) {
  const int64_t last = h.last_restorable();
  return IsWithin(h.number, 1, kMaxPointNumber) && IsWithin(h.start, 1, h.number) &&
         IsWithin(h.previous, 0, h.number - 1) && IsWithin(h.checkpoint_point, 0, last) &&
         IsWithin(h.base.first_point, 0, last) && IsWithin(h.base.point, 0, h.base.first_point) &&
         (h.is_start() || h.base.point > 0) && IsWithin(h.time_ms, 0, kMaxPointTimeMs) &&
         IsWithin(h.interval_ms, 0, kMaxPointTimeMs) && IsWithin(h.keep_ms, 1, kMaxPointTimeMs) &&
         IsWithin(h.generation, 1, INT32_MAX - 1) && h.leader_epoch >= 0 &&
         IsWithin(h.base.manifest.bytes, 0, kMaxObjectBytes) &&
         IsWithin(h.restore_bytes, 0, INT64_MAX / 2) && IsWithin(h.catalog_point, 0, last) &&
         IsWithin(h.unchanged_until_ms, 0, kMaxPointTimeMs) && IsWithin(h.ordered_from, 0, last) &&
         IsWithin(h.steady_ms, 0, 2 * kMaxPointTimeMs) &&
         IsWithin(h.downtime_ms, 0, kMaxPointTimeMs);
}

const HeaderFormat& FormatOfPoint(std::string_view bytes) {
  const bool is_first = bytes.size() >= kPreambleBytes &&
                        LoadLe<uint16_t>(bytes.data() + 4) == kFirstPointFormat.version;
  return is_first ? kFirstPointFormat : kPointFormat;
}

absl::StatusOr<PointIndex> DecodePointIndex(ByteReader* reader) {
  PointIndex index;
  bool is_valid = true;
  for (auto count = reader->Read<uint32_t>(); count > 0 && reader->ok(); --count) {
    PartitionKey key;
    ReadFields(reader, std::tie(key.first, key.second));
    is_valid &= IsWithin(index.ends[key] = reader->Read<int64_t>(), 0, kMaxOffset);
  }
  for (auto count = reader->Read<uint32_t>(); count > 0 && reader->ok(); --count) {
    ChunkRef& part = index.parts.emplace_back();
    ReadFields(reader, FieldsOfChunk(part));
    is_valid &= IsWithin(part.bytes, 1, kMaxObjectBytes);
  }
  if (is_valid && reader->ok()) return index;
  return Corrupt(kPointFormat.name, "its index is truncated, or a number is out of range");
}

absl::Status DecodePieces(ByteReader* reader, std::map<int64_t, SegmentPiece>* pieces) {
  int64_t position = 0;
  for (auto count = reader->Read<uint32_t>(); count > 0 && reader->ok(); --count) {
    SegmentPiece& piece = (*pieces)[position];
    ReadFields(reader, FieldsOfPiece(piece));
    if (!IsWithin(piece.chunk.bytes, 1, kMaxObjectBytes) ||
        !IsWithin(piece.bytes, 1, piece.chunk.bytes) ||
        !IsWithin(piece.chunk_position, 0, piece.chunk.bytes - piece.bytes) ||
        !IsWithin(piece.end_offset, 0, kMaxOffset) ||
        !IsWithin(piece.header_position, position, position + piece.bytes - 1)) {
      return Corrupt("manifest", "a piece lies outside its chunk");
    }
    position += piece.bytes;
  }
  return pieces->empty() ? Corrupt("manifest", "a segment has no bytes") : absl::OkStatus();
}

}  // namespace

std::string PointName(int64_t number) {
  return fmt::format("{}/{:012}", kPointsFolder, kMaxPointNumber - number);
}

std::optional<int64_t> ParsePointName(std::string_view name) {
  const int64_t number = kMaxPointNumber - ParseDigits<int64_t>(name, sizeof kPointsFolder, 12, 10);
  if (!IsWithin(number, 1, kMaxPointNumber) || PointName(number) != name) return std::nullopt;
  return number;
}

std::string ChunkName(const ChunkRef& chunk) {
  return fmt::format("{}/{:012}-{:016x}{:016x}-{}", kChunksFolder, chunk.after_point,
                     chunk.hash_high, chunk.hash_low, chunk.bytes);
}

std::optional<ChunkRef> ParseChunkName(std::string_view name) {
  constexpr std::size_t kAt = sizeof kChunksFolder;
  const ChunkRef chunk = {
      ParseDigits<int64_t>(name, kAt, 12, 10), ParseDigits<uint64_t>(name, kAt + 13, 16, 16),
      ParseDigits<uint64_t>(name, kAt + 29, 16, 16), ParseDigits<int64_t>(name, kAt + 46, 12, 10)};
  return ChunkName(chunk) == name ? std::optional(chunk) : std::nullopt;
}

ChunkRef RefOfChunk(int64_t after_point, std::string_view bytes) {
  const WideHash hash = Hash128(bytes, /*seed=*/0);
  return {after_point, hash.high, hash.low, std::ssize(bytes)};
}

std::string EncodePoint(const PointHeader& header, std::string_view body) {
  std::string bytes(kPreambleBytes, '\0');
  bytes.reserve(kPointFormat.header_bytes + body.size());
  bytes += header.log_id.view();
  AppendFields(&bytes, FieldsOfPoint(header));
  AppendFields(&bytes, FieldsSinceVersion2(header));
  AppendLe(&bytes, Hash64(body));
  bytes.resize(kPointFormat.header_bytes);
  FinishHeader(bytes.data(), kPointFormat, /*seed=*/0);
  bytes += body;
  return bytes;
}

absl::StatusOr<PointHeader> DecodePointHeader(std::string_view bytes) {
  if (CheckHeader(bytes, kEncryptedFormat, /*seed=*/0).ok()) {
    return absl::FailedPreconditionError(
        "the store is encrypted; pass its key with --key-file (EncryptedStore)");
  }
  const HeaderFormat& format = FormatOfPoint(bytes);
  EVENTLOG_RETURN_IF_ERROR(CheckHeader(bytes, format, /*seed=*/0));
  ByteReader reader(bytes.substr(kPreambleBytes));
  PointHeader header;
  reader.ReadBytes(header.log_id.bytes.size()).copy(header.log_id.bytes.data(), sizeof(Uuid));
  ReadFields(&reader, FieldsOfPoint(header));
  if (format.version == kPointFormat.version) {
    ReadFields(&reader, FieldsSinceVersion2(header));
  } else {
    header.steady_ms = header.time_ms;
    // Only a restart shows that the backup was not running.
    header.unchanged_until_ms = header.start > header.previous ? 0 : header.time_ms;
  }
  if (!IsValidPoint(header)) return Corrupt(kPointFormat.name, "a number is out of range");
  return header;
}

std::string EncodePointBody(const PointBody& body) {
  std::string bytes;
  AppendLe(&bytes, static_cast<uint32_t>(body.index.ends.size()));
  for (const auto& [key, end_offset] : body.index.ends) {
    AppendFields(&bytes, std::tie(key.first, key.second, end_offset));
  }
  AppendLe(&bytes, static_cast<uint32_t>(body.index.parts.size()));
  for (const ChunkRef& part : body.index.parts) AppendFields(&bytes, FieldsOfChunk(part));
  return bytes + EncodeChanges(body.changes);
}

absl::StatusOr<PointBody> DecodePointBody(std::string_view bytes) {
  EVENTLOG_RETURN_IF_ERROR(DecodePointHeader(bytes));
  const HeaderFormat& format = FormatOfPoint(bytes);
  const std::string_view encoded = bytes.substr(format.header_bytes);
  if (Hash64(encoded) != LoadLe<uint64_t>(encoded.data() - 2 * sizeof(uint64_t))) {
    return Corrupt(kPointFormat.name, "the checksum of its changes does not match");
  }
  PointBody body;
  if (encoded.empty()) return body;
  ByteReader reader(encoded);
  if (format.version == kPointFormat.version) {
    EVENTLOG_ASSIGN_OR_RETURN(body.index, DecodePointIndex(&reader));
  }
  EVENTLOG_ASSIGN_OR_RETURN(body.changes, DecodeChanges(reader.ReadBytes(reader.remaining())));
  return body;
}

bool IsStartPointSize(int64_t bytes) {
  return bytes == kPointFormat.header_bytes || bytes == kFirstPointFormat.header_bytes;
}

absl::StatusOr<LogChanges> DecodeChanges(std::string_view bytes) {
  ByteReader reader(bytes);
  LogChanges changes;
  if (const std::string_view catalog = reader.ReadString(); !catalog.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(changes.catalog, DecodeCatalog(catalog));
  }
  if (const std::string_view checkpoint = reader.ReadString(); !checkpoint.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(changes.checkpoint, DecodeCheckpoint(checkpoint));
  }
  while (reader.remaining() > 0) {
    PartitionKey key;
    ReadFields(&reader, std::tie(key.first, key.second));
    if (!changes.batches.emplace(key, reader.ReadString()).second) {
      return Corrupt("changes", "a partition occurs twice");
    }
  }
  if (!reader.ok()) return Corrupt("changes", "the data is truncated");
  return changes;
}

std::string EncodeChanges(const LogChanges& changes) {
  std::string bytes;
  AppendString(&bytes, changes.catalog.has_value() ? EncodeCatalog(*changes.catalog) : "");
  AppendString(&bytes, changes.checkpoint.has_value() ? EncodeCheckpoint(*changes.checkpoint) : "");
  for (const auto& [key, batches] : changes.batches) {
    AppendFields(&bytes, std::tie(key.first, key.second));
    AppendString(&bytes, batches);
  }
  return bytes;
}

std::string EncodeManifest(const Manifest& manifest) {
  std::string bytes;
  AppendLe(&bytes, kManifestVersion);
  AppendString(&bytes, EncodeChanges(manifest.changes));
  for (const auto& [id, pieces] : manifest.segments) {
    AppendFields(&bytes, FieldsOfSegment(id));
    AppendLe(&bytes, static_cast<uint32_t>(pieces.size()));
    for (const auto& [position, piece] : pieces) AppendFields(&bytes, FieldsOfPiece(piece));
  }
  return bytes;
}

absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, "manifest", kManifestVersion));
  Manifest manifest;
  EVENTLOG_ASSIGN_OR_RETURN(manifest.changes, DecodeChanges(reader.ReadString()));
  if (!manifest.changes.catalog.has_value() || !manifest.changes.checkpoint.has_value()) {
    return Corrupt("manifest", "the catalog or the checkpoint is missing");
  }
  while (reader.remaining() > 0) {
    SegmentId id;
    ReadFields(&reader, FieldsOfSegment(id));
    const auto [segment, is_new] = manifest.segments.try_emplace(id);
    if (!is_new || !IsWithin(id.name.base_offset, 0, kMaxOffset))
      return Corrupt("manifest", "invalid segment name");
    EVENTLOG_RETURN_IF_ERROR(DecodePieces(&reader, &segment->second));
  }
  if (!reader.ok()) return Corrupt("manifest", "the data is truncated");
  return manifest;
}

uint64_t StateHash(const CatalogFile& catalog, const Checkpoint& checkpoint,
                   const std::map<PartitionKey, int64_t>& ends) {
  std::string state = EncodeCatalog(catalog);
  for (const PartitionCheckpoint& entry : checkpoint.partitions) {
    if (entry.log_start_offset == 0 || FindCatalogTopic(catalog, entry.topic_id) == nullptr)
      continue;
    AppendFields(&state, std::tie(entry.topic_id, entry.partition, entry.log_start_offset));
  }
  state += '|';
  for (const auto& [key, end_offset] : ends) {
    if (end_offset > 0) AppendFields(&state, std::tie(key.first, key.second, end_offset));
  }
  return Hash64(state);
}

}  // namespace eventlog::inline v1::internal
