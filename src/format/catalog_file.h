// The catalog lists the topics with their names and configs. Only the catalog holds topic names;
// all other files refer to topics by id. A small catalog is replaced atomically on every change. A
// large one has reserved space ("room") after its topics, and changes are appended there until it
// is full.
//
//       0  u32   magic          "ELCT"
//       4  u16   version        3
//       6  u16   header_bytes   56
//       8  uuid  log_uuid       the same as the checkpoint's
//      24  i32   next_topic_id  above every id ever used (R13), except those in the changes
//      28  u32   topic_count
//      32  u32   body_bytes     of the topics
//      36  u32   room_bytes     after the topics, to the end of the file
//      40  u64   body_hash      over the topics
//      48  u64   header_hash    over [0, 48)
//
// then the proof, which records how many of the appended changes are durable. It is overwritten
// after each change has been fsynced. A proof with a wrong checksum is a torn write, and is
// ignored.
//
//       0  u64   proven_bytes   the changes up to this file position were fsynced
//       8  u64   proof_hash     over proven_bytes, with header_hash as the seed
//
// then the topics, sorted by id. A string is a u32 length and its bytes.
//
//      id            i32
//      uuid          uuid
//      partitions    i32
//      created_ms    i64
//      name          string
//      config_count  u32
//      each config   two strings: its name in Kafka's spelling, and its value, if it was set
//
// then the changes, followed by zeros. The first incomplete change ends the list. If it starts
// before proven_bytes, the file is corrupt. Otherwise that change was never acknowledged.
//
//      bytes         u32, of the next two fields
//      removed_id    i32, -1: none
//      topics        each is new, or replaces the topic with the same id
//      hash          u64, over the above; seeded with the previous change's hash, or header_hash
//
// A small catalog has version 1, without proof and room. The catalog of a log that is handed over
// to Kafka has version 2. It is like version 1, except that the room_bytes field is 1 while the
// hand-over is in progress, and 2 afterwards.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kCatalogFormat = {"catalog", Magic("ELCT"), 3, 56};
inline constexpr std::size_t kCatalogHeaderBytes = kCatalogFormat.header_bytes;
inline constexpr std::size_t kCatalogProofBytes = 16;

// Returns whether the name is that of an internal topic, which users cannot create. Users may have
// created any other name, so a new internal topic needs one that CheckTopicName rejects.
bool IsInternalTopicName(std::string_view name);
// The same, but without a call for most names.
inline bool IsReservedTopic(std::string_view name) {
  return name.starts_with("__") && IsInternalTopicName(name);
}

struct CatalogTopic {
  int32_t id = 0;  // below next_topic_id; never used twice (R13)
  Uuid uuid;
  int32_t partitions = 1;
  int64_t created_ms = 0;
  std::string name;
  // The explicitly set configs, as pairs of a Kafka config name and a value.
  std::vector<std::pair<std::string, std::string>> configs;
  friend bool operator==(const CatalogTopic&, const CatalogTopic&) = default;
};

// State of the log's migration to another system. Once it has begun, the log is read-only.
enum class HandOver : uint32_t { kNone = 0, kBegun = 1, kDone = 2 };

struct CatalogFile {
  Uuid log_id;
  HandOver hand_over = HandOver::kNone;
  int32_t next_topic_id = 1;
  std::vector<CatalogTopic> topics;  // sorted by id
  friend bool operator==(const CatalogFile&, const CatalogFile&) = default;
};

// One atomic change of the catalog.
struct CatalogChange {
  // Topics to add or replace. New topics must have ascending ids, starting at or above
  // next_topic_id.
  std::vector<CatalogTopic> topics = {};
  std::optional<int32_t> removed_id = {};
};

// The space that a catalog file reserves for appended changes. `proven`, `next` and `end` are file
// positions, and are 0 if the file has no such space.
struct CatalogRoom {
  int64_t proven = 0;  // end of the changes that are known to be fsynced
  int64_t next = 0;    // end of all changes; the next one is written here
  int64_t end = 0;     // end of the free space; equals `next` if that space is not all zeros
  uint64_t header_hash = 0;
  uint64_t last_hash = 0;
};

// Encodes a catalog without reserved space.
std::string EncodeCatalog(const CatalogFile& catalog);
// Encodes a catalog with `room_bytes` reserved for appended changes, and sets *room to the position
// of that space. catalog.hand_over must be kNone.
std::string EncodeCatalogWithRoom(const CatalogFile& catalog, uint32_t room_bytes,
                                  CatalogRoom* room);
// Encodes a change, which the caller writes at the old value of room->next. Advances room->next; if
// it passes room->end, the change does not fit.
std::string EncodeCatalogChange(const CatalogChange& change, CatalogRoom* room);
// Encodes the proof, which records that all changes up to room.next are durable. Write it after the
// header, once those changes are fsynced.
std::string EncodeCatalogProof(const CatalogRoom& room);

// Decodes the catalog and applies its appended changes. Returns DataLoss (kCorruptData) if the file
// is malformed, a topic id is not below next_topic_id, an id or name occurs twice, or a topic has
// no partitions.
absl::StatusOr<CatalogFile> DecodeCatalog(std::string_view bytes);
absl::StatusOr<CatalogFile> DecodeCatalogAndRoom(std::string_view bytes, CatalogRoom* room);
// Returns the file position up to which `proof` says that the changes are durable. Returns nullopt
// if it is torn, or belongs to another file than `room`.
std::optional<int64_t> DecodeCatalogProof(std::string_view proof, const CatalogRoom& room);
// Decodes the complete changes at the start of `bytes`, which were read at room->next, and advances
// room->next past them. Returns nullopt if one is malformed.
std::optional<std::vector<CatalogChange>> DecodeCatalogChanges(std::string_view bytes,
                                                               CatalogRoom* room);

// These return null if the catalog has no such topic.
const CatalogTopic* FindCatalogTopic(const CatalogFile& catalog, int32_t id);
const CatalogTopic* FindCatalogTopicNamed(const CatalogFile& catalog, std::string_view name);
// Returns false if the change removes an unknown topic, or adds one whose id cannot be assigned,
// for example because it is below next_topic_id. The change may then be applied in part.
bool ApplyCatalogChange(CatalogChange change, CatalogFile* catalog);

}  // namespace eventlog::inline v1::internal
