// Lists the journal's files and their sizes. With this list, recovery can detect a missing or
// truncated journal file even if no other file refers to its contents.
//
//       0  u32   magic         "ELJF"
//       4  u16   version       1
//       6  u16   header_bytes  48
//       8  uuid  log_uuid      the same as the checkpoint's
//      24  u32   file_count
//      28  u32   reserved      0
//      32  u64   body_hash     over the entries
//      40  u64   header_hash   over [0, 40)
//
// then the entries, to the end of the file. They are sorted by number, each at most once.
//
//       0  u64  number  in the file's name
//       8  i64  bytes   the file's size
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kJournalListFormat = {"journal list", Magic("ELJF"), 1, 48};
inline constexpr std::size_t kJournalListHeaderBytes = kJournalListFormat.header_bytes;
inline constexpr std::size_t kJournalListEntryBytes = 16;

struct JournalListEntry {
  uint64_t number = 0;  // as in the file's name
  int64_t bytes = 0;
  friend bool operator==(const JournalListEntry&, const JournalListEntry&) = default;
};

struct JournalList {
  Uuid log_id;
  std::vector<JournalListEntry> files;  // sorted by number
  friend bool operator==(const JournalList&, const JournalList&) = default;
};

std::string EncodeJournalList(const JournalList& list);
// Fails with DataLoss (kCorruptData) if the checksum or the file count is wrong, or the file
// numbers are not ascending. Fails with Unimplemented (kNewerFormat) for a newer format version.
absl::StatusOr<JournalList> DecodeJournalList(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
