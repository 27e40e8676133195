#include "replication/entry_store.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "format/preamble.h"
#include "partition/append_wait.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kEntryVersion = 1;
constexpr EntryId kAnyEntry = {INT64_MAX, INT64_MAX};

void AppendName(std::string* bytes, const EntryId& name) {
  AppendLe(bytes, name.epoch);
  AppendLe(bytes, name.number);
}

EntryId TakeName(ByteReader* reader) {
  const auto epoch = reader->Read<int64_t>();
  return {epoch, reader->Read<int64_t>()};
}

// Format of a stored entry: a u16 version; three entry IDs (the preceding entry, this entry, and an
// entry known to be committed); and the body.
std::string EncodeEntry(const JournalWrite& write, const EntryId& committed) {
  std::string bytes;
  bytes.reserve(write.entry.body.size() + 50);
  AppendLe(&bytes, kEntryVersion);
  for (const EntryId& name : {write.after, write.entry.name, committed}) AppendName(&bytes, name);
  bytes.append(write.entry.body);
  return bytes;
}

// Format of the stored ReplicaNotes: a u16 version, the lineage (`log`, `parent`, `parent_end`),
// `base`, `applied`, `copies` as one byte, `copied`, `topics`, and `follows` as one byte. Notes
// that an older release wrote may end before any of the last four fields.
std::string EncodeNotes(const ReplicaNotes& notes) {
  std::string bytes;
  AppendLe(&bytes, kEntryVersion);
  bytes.append(notes.lineage.log.view());
  bytes.append(notes.lineage.parent.view());
  for (const EntryId& name : {notes.lineage.parent_end, notes.base, notes.applied}) {
    AppendName(&bytes, name);
  }
  bytes.push_back(notes.copies ? '\1' : '\0');
  AppendName(&bytes, notes.copied);
  AppendName(&bytes, notes.topics);
  bytes.push_back(notes.follows ? '\1' : '\0');
  return bytes;
}

struct Written {
  JournalWrite write = {};
  EntryId committed = {};
  int64_t offset = 0;
};

// Base class for the objects to which Replay passes the records of the store.
class Records {
 public:
  int64_t upto() const { return upto_; }
  void SkipTo(int64_t upto) { upto_ = std::max(upto_, upto); }

 protected:
  absl::Status Open(std::optional<std::string_view> value, int64_t offset, ByteReader* reader) {
    upto_ = offset + 1;
    *reader = ByteReader(value.value_or(""));
    return ReadVersion(reader, "replica", kEntryVersion);
  }

 private:
  int64_t upto_ = 0;
};

struct WrittenEntries : Records {
  absl::Status ApplyRecord(std::string_view /*key*/, std::optional<std::string_view> value,
                           int64_t offset) {
    ByteReader reader("");
    EVENTLOG_RETURN_IF_ERROR(Open(value, offset, &reader));
    Written& entry = all.emplace_back();
    for (EntryId* name : {&entry.write.after, &entry.write.entry.name, &entry.committed}) {
      *name = TakeName(&reader);
    }
    if (!reader.ok())
      return Corrupt("replicated entry", "the stored record is shorter than an entry header");
    if (entry.write.after >= entry.write.entry.name) {
      return Corrupt("replicated entry", "its ID is not greater than that of its predecessor");
    }
    entry.write.entry.body = reader.ReadBytes(reader.remaining());
    entry.offset = offset;
    return absl::OkStatus();
  }
  std::vector<Written> all;
};

struct WrittenNotes : Records {
  absl::Status ApplyRecord(std::string_view /*key*/, std::optional<std::string_view> value,
                           int64_t offset) {
    ByteReader reader("");
    EVENTLOG_RETURN_IF_ERROR(Open(value, offset, &reader));
    for (Uuid* id : {&last.lineage.log, &last.lineage.parent}) {
      const std::string_view uuid = reader.ReadBytes(id->bytes.size());
      std::copy(uuid.begin(), uuid.end(), id->bytes.begin());
    }
    for (EntryId* name : {&last.lineage.parent_end, &last.base, &last.applied}) {
      *name = TakeName(&reader);
    }
    last.copies = reader.remaining() > 0 && reader.Read<uint8_t>() != 0;
    last.copied = reader.remaining() > 0 ? TakeName(&reader) : kAnyEntry;
    if (!last.copies && last.copied == kAnyEntry) last.copied = EntryId();
    last.topics = reader.remaining() > 0 ? TakeName(&reader) : EntryId();
    last.follows = reader.remaining() > 0 && reader.Read<uint8_t>() != 0;
    return reader.ok() ? absl::OkStatus()
                       : Corrupt("replica metadata", "the stored record is truncated");
  }
  ReplicaNotes last;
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
  WrittenNotes notes;
  EVENTLOG_RETURN_IF_ERROR(Replay(notes_.get(), notes_->high_watermark(), &notes));
  contents->notes = notes.last;
  EntryId wanted = notes.last.base;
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
  if (kept == offsets_.begin() || kept == offsets_.end()) return 0;
  const int64_t offset = kept->second;
  offsets_.erase(offsets_.begin(), kept);
  return offset;
}

absl::Status EntryStore::DeleteBelow(int64_t offset) {
  return engine_->retention()->DeleteRecords(entries_, offset);
}

}  // namespace eventlog::inline v1::internal
