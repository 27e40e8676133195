// The persistent state of a replica other than its entries. It is stored as: a u16 version, 2; the
// lineage (`log`, `parent`, `parent_end`); `base`; `applied`; `copies` as one byte; `copied`;
// `topics`; `follows` as one byte; `erased` i64; `needs_purge` as one byte; and the roster. Version
// 1 ends after `applied` or one of the next four fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

struct ReplicaNotes {
  Lineage lineage = {};
  // After a full copy or an erasure, the ID that precedes the first stored entry.
  EntryId base = {};
  EntryId applied = {};  // entries up to this one are durably applied and never reapplied
  EntryId topics = {};   // like `applied`, but only for entries that change topics
  bool copies = false;   // a full copy of the log is in progress
  bool follows = false;  // true if it has followed a leader since it last was the leader
  // During a full copy: the newest entry whose change the copied data may contain. Afterwards:
  // the newest entry whose deletions it may contain.
  EntryId copied = {};
  int64_t erased = 0;        // the erasure requests below this offset are executed
  bool needs_purge = false;  // the stored entries may contain erased records
  Roster roster = {};

  // Whether the log, with the entries up to `last`, is in a state that the leader never had.
  bool IsIncomplete(const EntryId& last) const { return copies || last < copied; }
  friend bool operator==(const ReplicaNotes&, const ReplicaNotes&) = default;
};

std::string EncodeNotes(const ReplicaNotes& notes);
// Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<ReplicaNotes> DecodeNotes(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
