// The catalog lists the topics with their names and configs. Only the catalog holds names; all
// other files hold ids. A small one is replaced atomically, as a whole. A large one has room behind
// its topics, where changes are added until it is full.
//
//       0  u32   magic          "ELCT"
//       4  u16   version        3
//       6  u16   header_bytes   56
//       8  uuid  log_uuid       the same as the checkpoint's
//      24  i32   next_topic_id  above every id ever used (R13), but those of the changes
//      28  u32   topic_count
//      32  u32   body_bytes     of the topics
//      36  u32   room_bytes     behind them, to the end of the file
//      40  u64   body_hash      over the topics
//      48  u64   header_hash    over [0, 48)
//
// then the proof, which is written over when a change has been synced. One whose hash is wrong was
// torn, and proves nothing.
//
//       0  u64   proven_bytes   the changes up to this place in the file were synced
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
// then the changes, one after another, and zeros. The first change that is not whole ends them: it
// is damage if the proof covers it, and otherwise was never acknowledged.
//
//      bytes         u32, of the next two fields
//      removed_id    i32, -1: none
//      topics        each is new, or takes the place of the one with its id
//      hash          u64, over all that; the seed is the hash of the change before, or header_hash
//
// A small catalog has version 1, so that older programs open it: it has no proof and no room. That
// of a log that is handed over has version 2, so that they do not. It is like version 1, with 1 in
// the place of room_bytes while another system is taking the place of the log, and 2 afterwards.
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

// Whether the name belongs to the log itself. Users cannot create such a topic.
inline bool IsReservedTopic(std::string_view name) { return name.starts_with("__"); }

struct CatalogTopic {
  int32_t id = 0;  // below next_topic_id; never used twice (R13)
  Uuid uuid;
  int32_t partitions = 1;
  int64_t created_ms = 0;
  std::string name;
  std::vector<std::pair<std::string, std::string>> configs;  // those that were set; Kafka's names
  friend bool operator==(const CatalogTopic&, const CatalogTopic&) = default;
};

// Whether another system takes the place of the log, which is only read then.
enum class HandOver : uint32_t { kNone = 0, kBegun = 1, kDone = 2 };

struct CatalogFile {
  Uuid log_id;
  HandOver hand_over = HandOver::kNone;
  int32_t next_topic_id = 1;
  std::vector<CatalogTopic> topics;  // sorted by id
  friend bool operator==(const CatalogFile&, const CatalogFile&) = default;
};

// What is changed at once.
struct CatalogChange {
  std::vector<CatalogTopic> topics = {};  // new ones have rising ids, from next_topic_id on
  std::optional<int32_t> removed_id = {};
};

// Where a file takes changes. The numbers are places in it, and 0 for a file without room.
struct CatalogRoom {
  int64_t proven = 0;  // the end of the changes that the proof covers
  int64_t next = 0;    // the end of all changes
  int64_t end = 0;     // of the zeros behind them; `next` if there is anything else
  uint64_t header_hash = 0;
  uint64_t last_hash = 0;
};

// Without room.
std::string EncodeCatalog(const CatalogFile& catalog);
// With `room_bytes` for changes, which `room` gets the place of. The log must not be handed over.
std::string EncodeCatalogWithRoom(const CatalogFile& catalog, uint32_t room_bytes,
                                  CatalogRoom* room);
// The bytes to write at room->next, which moves behind them, if need be beyond room->end.
std::string EncodeCatalogChange(const CatalogChange& change, CatalogRoom* room);
// The bytes to write behind the header when all changes are synced.
std::string EncodeCatalogProof(const CatalogRoom& room);

// The catalog with its changes made. DataLoss (kCorruptData) also for ids that are not below
// next_topic_id, duplicate ids or names, and partitions < 1.
absl::StatusOr<CatalogFile> DecodeCatalog(std::string_view bytes);
absl::StatusOr<CatalogFile> DecodeCatalogAndRoom(std::string_view bytes, CatalogRoom* room);

// Null: the catalog has no such topic.
const CatalogTopic* FindCatalogTopic(const CatalogFile& catalog, int32_t id);
// Adds the topic, or puts it in the place of the one with its id. False, and nothing has changed:
// its id is neither there nor new.
bool PutCatalogTopic(CatalogTopic topic, CatalogFile* catalog);

}  // namespace eventlog::inline v1::internal
