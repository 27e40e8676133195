#include "replication/replica_notes.h"

#include <algorithm>

#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kNotesVersion = 2;
constexpr EntryId kAnyEntry = {INT64_MAX, INT64_MAX};

}  // namespace

std::string EncodeNotes(const ReplicaNotes& notes) {
  std::string bytes;
  AppendLe(&bytes, kNotesVersion);
  bytes.append(notes.lineage.log.view());
  bytes.append(notes.lineage.parent.view());
  for (const EntryId& name : {notes.lineage.parent_end, notes.base, notes.applied}) {
    AppendEntryId(&bytes, name);
  }
  AppendLe(&bytes, static_cast<uint8_t>(notes.copies));
  AppendEntryId(&bytes, notes.copied);
  AppendEntryId(&bytes, notes.topics);
  AppendLe(&bytes, static_cast<uint8_t>(notes.follows));
  AppendLe(&bytes, notes.erased);
  AppendLe(&bytes, static_cast<uint8_t>(notes.needs_purge));
  AppendRoster(&bytes, notes.roster);
  return bytes;
}

absl::StatusOr<ReplicaNotes> DecodeNotes(std::string_view bytes) {
  constexpr std::string_view kName = "replica metadata";
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kName, kNotesVersion));
  ReplicaNotes notes;
  for (Uuid* id : {&notes.lineage.log, &notes.lineage.parent}) {
    std::ranges::copy(reader.ReadBytes(id->bytes.size()), id->bytes.begin());
  }
  for (EntryId* name : {&notes.lineage.parent_end, &notes.base, &notes.applied}) {
    *name = ReadEntryId(&reader);
  }
  notes.copies = reader.remaining() > 0 && reader.Read<uint8_t>() != 0;
  notes.copied = reader.remaining() > 0 ? ReadEntryId(&reader) : kAnyEntry;
  if (!notes.copies && notes.copied == kAnyEntry) notes.copied = EntryId();
  notes.topics = reader.remaining() > 0 ? ReadEntryId(&reader) : EntryId();
  notes.follows = reader.remaining() > 0 && reader.Read<uint8_t>() != 0;
  if (reader.ok() && LoadLe<uint16_t>(bytes.data()) == 1) return notes;
  notes.erased = reader.Read<int64_t>();
  notes.needs_purge = reader.Read<uint8_t>() != 0;
  if (!ReadRoster(&reader, &notes.roster)) return Corrupt(kName, "the stored record is truncated");
  return notes;
}

}  // namespace eventlog::inline v1::internal
