#include "format/catalog_file.h"

#include <algorithm>
#include <limits>
#include <set>
#include <unordered_set>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/erasure_request.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr HeaderFormat kSmallCatalog = {"catalog", kCatalogFormat.magic, 1, 56};
constexpr HeaderFormat kHandedOverCatalog = {"catalog", kCatalogFormat.magic, 2, 56};
constexpr std::size_t kMinTopicBytes = 40;  // size of a topic with an empty name and no configs
constexpr std::size_t kMinConfigBytes = 8;  // size of a config with an empty name and value

// Returns a description of the first invalid value in the catalog, or null if all are valid.
const char* Problem(const CatalogFile& catalog) {
  std::unordered_set<std::string_view> names;
  int32_t last_id = -1;
  for (const CatalogTopic& topic : catalog.topics) {
    if (topic.id <= last_id || topic.id >= catalog.next_topic_id)
      return "topic id is out of order or out of range";
    if (topic.partitions < 1) return "partition count is less than 1";
    if (topic.name.empty()) return "empty name";
    if (!names.insert(topic.name).second) return "duplicate name";
    last_id = topic.id;
  }
  return nullptr;
}

void AppendTopic(std::string* to, const CatalogTopic& topic) {
  AppendLe(to, topic.id);
  to->append(topic.uuid.view());
  AppendLe(to, topic.partitions);
  AppendLe(to, topic.created_ms);
  AppendString(to, topic.name);
  AppendLe(to, static_cast<uint32_t>(topic.configs.size()));
  for (const auto& [key, value] : topic.configs) {
    AppendString(to, key);
    AppendString(to, value);
  }
}

bool ReadTopic(ByteReader* reader, CatalogTopic* topic) {
  topic->id = reader->Read<int32_t>();
  const std::string_view uuid = reader->ReadBytes(topic->uuid.bytes.size());
  std::copy(uuid.begin(), uuid.end(), topic->uuid.bytes.begin());
  topic->partitions = reader->Read<int32_t>();
  topic->created_ms = reader->Read<int64_t>();
  topic->name = reader->ReadString();
  const auto config_count = reader->Read<uint32_t>();
  if (!reader->ok() || config_count > reader->remaining() / kMinConfigBytes) return false;
  topic->configs.reserve(config_count);
  for (uint32_t i = 0; i < config_count; ++i) {
    const std::string_view key = reader->ReadString();
    const std::string_view value = reader->ReadString();
    topic->configs.emplace_back(key, value);
  }
  return reader->ok();
}

// Encodes the header, space for the proof if this format version has one, and the topics. `at_36`
// is the value of the header's room_bytes field.
std::string EncodeTopics(const CatalogFile& catalog, const HeaderFormat& format, uint32_t at_36) {
  EVENTLOG_ASSERT(Problem(catalog) == nullptr);
  const std::size_t body_at =
      kCatalogHeaderBytes + (format.version == kCatalogFormat.version ? kCatalogProofBytes : 0);
  std::string bytes(body_at, '\0');
  for (const CatalogTopic& topic : catalog.topics) AppendTopic(&bytes, topic);
  const std::size_t body_bytes = bytes.size() - body_at;
  EVENTLOG_ASSERT(body_bytes <= UINT32_MAX);

  char* to = bytes.data();
  std::copy(catalog.log_id.bytes.begin(), catalog.log_id.bytes.end(), to + 8);
  StoreLe(to + 24, catalog.next_topic_id);
  StoreLe(to + 28, static_cast<uint32_t>(catalog.topics.size()));
  StoreLe(to + 32, static_cast<uint32_t>(body_bytes));
  StoreLe(to + 36, at_36);
  StoreLe(to + 40, Hash64({to + body_at, body_bytes}));
  FinishHeader(to, format, 0);
  return bytes;
}

// Returns the CatalogRoom of a file that has no appended changes yet. Its topics end at position
// `begin`.
CatalogRoom EmptyRoom(std::string_view file, std::size_t begin) {
  const auto header_hash = LoadLe<uint64_t>(file.data() + kCatalogHeaderBytes - sizeof(uint64_t));
  const auto at = static_cast<int64_t>(begin);
  return {at, at, std::ssize(file), header_hash, header_hash};
}

absl::Status DecodeTopics(std::string_view header, std::string_view body, CatalogFile* catalog) {
  const auto topic_count = LoadLe<uint32_t>(header.data() + 28);
  if (Hash64(body) != LoadLe<uint64_t>(header.data() + 40)) {
    return Corrupt("catalog", "body checksum mismatch");
  }
  if (topic_count > body.size() / kMinTopicBytes) {
    return Corrupt("catalog", "the topic count in the header is too large for the file");
  }
  std::copy_n(header.data() + 8, catalog->log_id.bytes.size(), catalog->log_id.bytes.begin());
  catalog->next_topic_id = LoadLe<int32_t>(header.data() + 24);
  catalog->topics.resize(topic_count);
  ByteReader reader(body);
  for (CatalogTopic& topic : catalog->topics) {
    if (!ReadTopic(&reader, &topic)) return Corrupt("catalog", "a topic entry is truncated");
  }
  if (reader.remaining() != 0) return Corrupt("catalog", "trailing bytes after the last topic");
  if (catalog->next_topic_id < 0)
    return Corrupt("catalog", "next_topic_id in the header is negative");
  return absl::OkStatus();
}

absl::Status CheckTopics(const CatalogFile& catalog) {
  const char* const problem = Problem(catalog);
  return problem == nullptr ? absl::OkStatus()
                            : Corrupt("catalog", fmt::format("invalid topic entry: {}", problem));
}

// Removes the first appended change from *bytes, advances room->next past it, and returns its
// fields. Returns nullopt if that change is incomplete.
std::optional<std::string_view> TakeChange(std::string_view* bytes, CatalogRoom* room) {
  ByteReader reader(*bytes);
  const std::string_view fields = reader.ReadString();
  const std::size_t hashed = bytes->size() - reader.remaining();
  const auto hash = reader.Read<uint64_t>();
  if (!reader.ok() || hash != Hash64(bytes->substr(0, hashed), room->last_hash))
    return std::nullopt;
  bytes->remove_prefix(hashed + sizeof(hash));
  room->next += static_cast<int64_t>(hashed + sizeof(hash));
  room->last_hash = hash;
  return fields;
}

// Adds the topic, or replaces the one with the same id. Returns false, without changing anything,
// if no topic has the id and it cannot be assigned.
bool PutCatalogTopic(CatalogTopic topic, CatalogFile* catalog) {
  if (const CatalogTopic* const known = FindCatalogTopic(*catalog, topic.id)) {
    catalog->topics[static_cast<std::size_t>(known - catalog->topics.data())] = std::move(topic);
    return true;
  }
  if (topic.id < catalog->next_topic_id || topic.id == std::numeric_limits<int32_t>::max()) {
    return false;
  }
  catalog->next_topic_id = topic.id + 1;
  catalog->topics.push_back(std::move(topic));
  return true;
}

// Applies the appended changes to *catalog. Deleted topics are erased together at the end, because
// erasing them one by one would take quadratic time.
absl::Status DecodeChanges(std::string_view file, CatalogFile* catalog, CatalogRoom* room) {
  const auto invalid = [] {
    return Corrupt("catalog", "an appended topic change is truncated or invalid");
  };
  auto changes = DecodeCatalogChanges(file.substr(static_cast<std::size_t>(room->next)), room);
  if (!changes.has_value()) return invalid();
  std::set<int32_t> removed;
  for (auto& [topics, id] : *changes) {
    if (id.has_value() &&
        (FindCatalogTopic(*catalog, *id) == nullptr || !removed.insert(*id).second)) {
      return invalid();
    }
    for (CatalogTopic& topic : topics) {
      if (removed.contains(topic.id) || !PutCatalogTopic(std::move(topic), catalog)) {
        return invalid();
      }
    }
  }
  std::erase_if(catalog->topics, [&](const CatalogTopic& one) { return removed.contains(one.id); });
  if (file.find_first_not_of('\0', static_cast<std::size_t>(room->next)) != file.npos) {
    room->end = room->next;
  }
  const std::optional<int64_t> proven =
      DecodeCatalogProof(file.substr(kCatalogHeaderBytes, kCatalogProofBytes), *room);
  if (!proven.has_value()) return absl::OkStatus();
  if (*proven > room->next || *proven < room->proven) {
    return Corrupt("catalog",
                   fmt::format("the topic change at byte {} is incomplete, although it was fsynced",
                               room->next));
  }
  room->proven = *proven;
  return absl::OkStatus();
}

}  // namespace

bool IsInternalTopicName(std::string_view name) {
  return name == "__consumer_offsets" || name == "__share_group_state" ||
         name == "__transaction_state" || name == "__user_scram_credentials" || name == "__acls" ||
         name == kErasuresTopic;
}

std::string EncodeCatalog(const CatalogFile& catalog) {
  return EncodeTopics(catalog,
                      catalog.hand_over == HandOver::kNone ? kSmallCatalog : kHandedOverCatalog,
                      static_cast<uint32_t>(catalog.hand_over));
}

std::string EncodeCatalogWithRoom(const CatalogFile& catalog, uint32_t room_bytes,
                                  CatalogRoom* room) {
  EVENTLOG_ASSERT(catalog.hand_over == HandOver::kNone);
  std::string bytes = EncodeTopics(catalog, kCatalogFormat, room_bytes);
  bytes.append(room_bytes, '\0');
  *room = EmptyRoom(bytes, bytes.size() - room_bytes);
  return bytes.replace(kCatalogHeaderBytes, kCatalogProofBytes, EncodeCatalogProof(*room));
}

std::string EncodeCatalogChange(const CatalogChange& change, CatalogRoom* room) {
  std::string fields;
  AppendLe(&fields, change.removed_id.value_or(-1));
  for (const CatalogTopic& topic : change.topics) AppendTopic(&fields, topic);
  std::string bytes;
  AppendString(&bytes, fields);
  room->last_hash = Hash64(bytes, room->last_hash);
  AppendLe(&bytes, room->last_hash);
  room->next += std::ssize(bytes);
  return bytes;
}

std::string EncodeCatalogProof(const CatalogRoom& room) {
  std::string bytes;
  AppendLe(&bytes, room.next);
  AppendLe(&bytes, Hash64(bytes, room.header_hash));
  return bytes;
}

absl::StatusOr<CatalogFile> DecodeCatalog(std::string_view bytes) {
  CatalogRoom room;
  return DecodeCatalogAndRoom(bytes, &room);
}

absl::StatusOr<CatalogFile> DecodeCatalogAndRoom(std::string_view bytes, CatalogRoom* room) {
  const uint16_t version = bytes.size() >= kPreambleBytes ? LoadLe<uint16_t>(bytes.data() + 4) : 0;
  const bool is_small = version == kSmallCatalog.version;
  const bool is_handed_over = version == kHandedOverCatalog.version;
  const bool has_room = !is_small && !is_handed_over;
  EVENTLOG_RETURN_IF_ERROR(CheckHeader(bytes,
                                       has_room   ? kCatalogFormat
                                       : is_small ? kSmallCatalog
                                                  : kHandedOverCatalog,
                                       0));
  const auto body_bytes = LoadLe<uint32_t>(bytes.data() + 32);
  const auto at_36 = LoadLe<uint32_t>(bytes.data() + 36);
  const std::size_t body_at = kCatalogHeaderBytes + (has_room ? kCatalogProofBytes : 0);
  if (bytes.size() != uint64_t{body_at} + body_bytes + (has_room ? at_36 : 0)) {
    return Corrupt("catalog", "the file size does not match the sizes in its header");
  }
  CatalogFile catalog;
  if (!has_room) catalog.hand_over = static_cast<HandOver>(at_36);
  if (is_handed_over == (catalog.hand_over == HandOver::kNone) ||
      catalog.hand_over > HandOver::kDone) {
    return Corrupt("catalog", "invalid state of the hand-over to Kafka in the header");
  }
  EVENTLOG_RETURN_IF_ERROR(DecodeTopics(bytes, bytes.substr(body_at, body_bytes), &catalog));
  EVENTLOG_RETURN_IF_ERROR(CheckTopics(catalog));
  *room = has_room ? EmptyRoom(bytes, body_at + body_bytes) : CatalogRoom();
  if (!has_room) return catalog;
  EVENTLOG_RETURN_IF_ERROR(DecodeChanges(bytes, &catalog, room));
  EVENTLOG_RETURN_IF_ERROR(CheckTopics(catalog));
  return catalog;
}

std::optional<int64_t> DecodeCatalogProof(std::string_view proof, const CatalogRoom& room) {
  if (proof.size() != kCatalogProofBytes) return std::nullopt;
  CatalogRoom proven = room;
  proven.next = LoadLe<int64_t>(proof.data());
  return proof == EncodeCatalogProof(proven) ? std::optional(proven.next) : std::nullopt;
}

std::optional<std::vector<CatalogChange>> DecodeCatalogChanges(std::string_view bytes,
                                                               CatalogRoom* room) {
  std::vector<CatalogChange> changes;
  while (const std::optional<std::string_view> fields = TakeChange(&bytes, room)) {
    ByteReader reader(*fields);
    CatalogChange& change = changes.emplace_back();
    if (const auto id = reader.Read<int32_t>(); id != -1) change.removed_id = id;
    if (!reader.ok()) return std::nullopt;
    while (reader.remaining() > 0) {
      CatalogTopic& topic = change.topics.emplace_back();
      if (!ReadTopic(&reader, &topic) || topic.partitions < 1 || topic.name.empty()) {
        return std::nullopt;
      }
    }
  }
  return changes;
}

const CatalogTopic* FindCatalogTopic(const CatalogFile& catalog, int32_t id) {
  const auto found =
      std::lower_bound(catalog.topics.begin(), catalog.topics.end(), id,
                       [](const CatalogTopic& topic, int32_t wanted) { return topic.id < wanted; });
  return found == catalog.topics.end() || found->id != id ? nullptr : &*found;
}

const CatalogTopic* FindCatalogTopicNamed(const CatalogFile& catalog, std::string_view name) {
  const auto topic = std::find_if(catalog.topics.begin(), catalog.topics.end(),
                                  [name](const CatalogTopic& each) { return each.name == name; });
  return topic == catalog.topics.end() ? nullptr : &*topic;
}

bool ApplyCatalogChange(CatalogChange change, CatalogFile* catalog) {
  if (change.removed_id.has_value()) {
    const CatalogTopic* const removed = FindCatalogTopic(*catalog, *change.removed_id);
    if (removed == nullptr) return false;
    catalog->topics.erase(catalog->topics.begin() + (removed - catalog->topics.data()));
  }
  for (CatalogTopic& topic : change.topics) {
    if (!PutCatalogTopic(std::move(topic), catalog)) return false;
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
