#include "replication/entry_store.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "engine/maintenance/eraser.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "format/file_names.h"
#include "format/preamble.h"
#include "io/durable_file.h"
#include "partition/append_wait.h"
#include "partition/segment_maintenance.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kEntryVersion = 1;

// Recovery forgets a deleted segment whose file it cannot remove.
absl::Status RemoveStraySegments(FileSystem* files, const Partition& partition) {
  const auto segments = partition.segments();
  const int64_t first =
      segments.empty() ? partition.log_start_offset() : segments.front()->base_offset();
  const std::string& directory = partition.name().directory;
  const auto names = files->List(directory);
  if (!names.ok()) return absl::IsNotFound(names.status()) ? absl::OkStatus() : names.status();
  const ListedSegments listed = FindSegments(*names);
  for (const SegmentName& segment : listed.names) {
    if (segment.base_offset >= first) break;
    EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(files, SegmentPath(directory, segment)));
    EVENTLOG_RETURN_IF_ERROR(files->SyncDirectory(directory));
  }
  return absl::OkStatus();
}

// Format of a stored entry: a u16 version; three entry IDs (the preceding entry, this entry, and an
// entry known to be committed); and the body.
std::string EncodeEntry(const JournalWrite& write, const EntryId& committed) {
  std::string bytes;
  bytes.reserve(write.entry.body.size() + 50);
  AppendLe(&bytes, kEntryVersion);
  for (const EntryId& name : {write.after, write.entry.name, committed})
    AppendEntryId(&bytes, name);
  bytes.append(write.entry.body.bytes());
  return bytes;
}

struct Written {
  JournalWrite write = {};
  EntryId committed = {};
  int64_t offset = 0;
};

// Collects the entries during Replay.
struct WrittenEntries {
  int64_t upto() const { return next; }
  void SkipTo(int64_t offset) { next = std::max(next, offset); }
  absl::Status ApplyRecord(std::string_view /*key*/, std::optional<std::string_view> value,
                           int64_t offset) {
    next = offset + 1;
    ByteReader reader(value.value_or(""));
    EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, "replica", kEntryVersion));
    Written& entry = all.emplace_back();
    for (EntryId* name : {&entry.write.after, &entry.write.entry.name, &entry.committed}) {
      *name = ReadEntryId(&reader);
    }
    if (!reader.ok())
      return Corrupt("replicated entry", "the stored record is shorter than an entry header");
    if (entry.write.after >= entry.write.entry.name) {
      return Corrupt("replicated entry", "its ID is not greater than that of its predecessor");
    }
    entry.write.entry.body = EntryBody(std::string(reader.ReadBytes(reader.remaining())));
    entry.offset = offset;
    return absl::OkStatus();
  }

  int64_t next = 0;
  std::vector<Written> all;
};

}  // namespace

absl::StatusOr<std::unique_ptr<EntryStore>> EntryStore::Open(LogOptions options,
                                                             Contents* contents) {
  EVENTLOG_RETURN_IF_ERROR(ResolveOptions(&options));
  auto engine = std::make_shared<Engine>(std::move(options));
  EVENTLOG_RETURN_IF_ERROR(engine->Open());
  std::unique_ptr<EntryStore> store(new EntryStore(std::move(engine)));
  EVENTLOG_RETURN_IF_ERROR(store->Load(contents));
  return store;
}

EntryStore::~EntryStore() { static_cast<void>(engine_->Close(absl::InfiniteDuration())); }

absl::Status EntryStore::Load(Contents* contents) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto entries_topic,
                            engine_->topic_manager()->OpenTopic("cuts", {}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto notes_topic,
                            engine_->topic_manager()->OpenTopic("notes", {}));
  entries_ = entries_topic->partition(0);
  notes_ = notes_topic->partition(0);
  first_write_ = entries_->high_watermark();
  WrittenEntries written;
  EVENTLOG_RETURN_IF_ERROR(Replay(entries_.get(), first_write_, &written));
  NewestValues notes = {.end = notes_->high_watermark() - 1};
  EVENTLOG_RETURN_IF_ERROR(Replay(notes_.get(), notes_->high_watermark(), &notes));
  if (!notes.values.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(contents->notes, DecodeNotes(notes.values.begin()->second));
  }
  EntryId wanted = contents->notes.base;
  if (!written.all.empty()) wanted = std::max(wanted, written.all.back().write.entry.name);
  std::vector<Written*> found;
  for (auto entry = written.all.rbegin(); entry != written.all.rend(); ++entry) {
    if (entry->write.entry.name != wanted) continue;
    found.push_back(&*entry);
    wanted = entry->write.after;
  }
  contents->chain = EntryChain(wanted);
  contents->committed = wanted;
  for (auto entry = found.rbegin(); entry != found.rend(); ++entry) {
    offsets_[(*entry)->write.entry.name] = (*entry)->offset;
    contents->chain.Append(std::move((*entry)->write.entry));
    if (contents->chain.Has((*entry)->committed)) contents->committed = (*entry)->committed;
  }
  return absl::OkStatus();
}

ReplicaId EntryStore::replica_id() const {
  return LoadLe<ReplicaId>(engine_->log_id().bytes.data());
}

// An entry may hold commits or a deletion, so it may use the disk reserve.
absl::Status EntryStore::EnsureJournalSpace() {
  return engine_->appender().EnsureJournalSpace(0, {WriteKind::kOutcome});
}

absl::Status EntryStore::Write(const JournalWrite& write, const EntryId& committed) {
  const std::string value = EncodeEntry(write, committed);
  const ProducerRecord record = {.value = value};
  EVENTLOG_ASSIGN_OR_RETURN(const Appended appended,
                            entries_->Append({&record, 1}, engine_->log_time().Now()));
  offsets_.erase(offsets_.upper_bound(write.after), offsets_.end());
  offsets_[write.entry.name] = appended.first_offset;
  return absl::OkStatus();
}

absl::Status EntryStore::Sync() {
  const absl::Status synced = AwaitAppend(engine_->journal(), entries_, entries_->AppendedSoFar());
  engine_->notifier()->Dispatch();
  return synced;
}

uint64_t EntryStore::synced() const {
  return static_cast<uint64_t>(entries_->high_watermark() - first_write_);
}

absl::Status EntryStore::WriteNotes(const ReplicaNotes& notes) {
  const std::string value = EncodeNotes(notes);
  const ProducerRecord record = {.value = value};
  EVENTLOG_ASSIGN_OR_RETURN(const Appended appended,
                            notes_->Append({&record, 1}, engine_->log_time().Now()));
  return AwaitAppend(engine_->journal(), notes_, appended);
}

absl::Status EntryStore::Reset(const ReplicaNotes& notes) {
  EVENTLOG_RETURN_IF_ERROR(WriteNotes(notes));
  EVENTLOG_RETURN_IF_ERROR(Sync());
  offsets_.clear();
  first_write_ = entries_->high_watermark();
  const absl::Status deleted = engine_->retention()->DeleteRecords(entries_, first_write_);
  // If the log start offset has advanced, the entries are logically deleted. An error then only
  // means that a segment file could not be removed, so it is ignored.
  return entries_->log_start_offset() >= first_write_ ? absl::OkStatus() : deleted;
}

int64_t EntryStore::Forget(const EntryId& base) {
  const auto kept = offsets_.upper_bound(base);
  if (kept == offsets_.begin()) return 0;
  const int64_t offset = kept == offsets_.end() ? std::prev(kept)->second + 1 : kept->second;
  offsets_.erase(offsets_.begin(), kept);
  return offset;
}

absl::Status EntryStore::DeleteBelow(int64_t offset) {
  return engine_->retention()->DeleteRecords(entries_, offset);
}

absl::Status EntryStore::Roll() {
  return engine_->storage().WithReserve([this] { return entries_->maintenance().BeginSegment(); });
}

absl::Status EntryStore::EraseLeftovers() {
  if (notes_->segments().size() > 1) {  // each erasure adds notes
    EVENTLOG_RETURN_IF_ERROR(
        engine_->retention()->DeleteRecords(notes_, notes_->high_watermark() - 1));
  }
  EVENTLOG_RETURN_IF_ERROR(RemoveStraySegments(engine_->options().file_system, *entries_));
  return engine_->eraser()->Erase();
}

}  // namespace eventlog::inline v1::internal
