// How events are stored as records. docs/format.md lists their headers under "Event stores". An
// event always has a value, and the store's own records never have one.
//
// These bookkeeping records have no key either, and are identified by their headers:
//
//   @command
//       A command without events.
//   @command, el.position
//       A command whose last event, at that position, was erased. `el.subject`, if present, is the
//       digest of that event's subject, or `none` for an imported command without events.
//   @outdated, el.position
//       While the event at the position `@outdated` is the last one of its stream, the stream's
//       version is at least `el.position`: the notice of an erasure that removed other events of
//       the stream.
//   @erasure=started, and el.erased (a stream) or el.erased@tag
//       The notice of an erasure. It hides the matching events that precede it. `el.deadline`, if
//       present, is the time in milliseconds until which those events may stay in the files.
//   @erasure=finished, el.position, el.tombstones
//       The erasures whose notices are at or before that position are complete: no file contains
//       their events. The tombstones of the erased snapshots are below the offset `el.tombstones`
//       in the snapshot topic.
//   @restored=gap, el.position
//       A restore has skipped the offsets between that position and this record (R17). If
//       `el.position` is absent, the position is -1.
//   No headers
//       A position that an import has left unused.
//
// An event's *subject* is `=` and its stream name or, without a stream, its sorted tags, each
// preceded by its length and a colon. The digest is the low 16 bits of the subject's XXH3-64, as
// four hexadecimal digits, with the XXH3-64 of the command ID as the seed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "eventlog/event_store/event.h"
#include "eventlog/managed_topic.h"

namespace eventlog::inline v1::event_store_internal {

inline constexpr std::string_view kTypeHeader = "@type";  // the first header of an event
inline constexpr std::string_view kTagHeader = "@tag";
inline constexpr std::string_view kCommandHeader = "@command";
inline constexpr std::string_view kOutdatedHeader = "@outdated";
inline constexpr std::string_view kSubjectHeader = "el.subject";
inline constexpr std::string_view kNoSubject = "none";  // its value for a command without events
inline constexpr std::string_view kImportedHeader = "el.imported";
inline constexpr std::string_view kCommitHeader = "el.commit";
inline constexpr std::string_view kSchemaHeader = "el.schema";
inline constexpr std::string_view kDeadlineHeader = "el.deadline";
inline constexpr std::string_view kTombstonesHeader = "el.tombstones";
inline constexpr std::string_view kErasedStreamHeader = kErasedHeaderPrefix;
inline constexpr std::string_view kErasedTagHeader = "el.erased@tag";
inline constexpr Header kErasureStarted = {"@erasure", "started"};
inline constexpr Header kErasureFinished = {"@erasure", "finished"};

inline bool IsEvent(const RecordView& record) { return !record.is_tombstone(); }
inline bool IsReservedHeader(std::string_view name) {
  return name.starts_with(kIndexedHeaderPrefix) || name.starts_with("el.");
}

// Returns the headers of an event, except those that describe its commit.
Headers HeadersOf(const NewEvent& event);
// Returns the notice of an erasure. InvalidArgument (kInvalidOption).
absl::StatusOr<Record> NoticeOf(const Erasure& erasure);
// Returns the record that keeps the ID of a command whose event at `position` is erased.
Record CommandRecord(std::string_view command_id, int64_t position, std::string_view digest);
// Returns the record that changes the version of the stream whose last event is at `position` to
// the position of an erasure notice. It lacks the stream's name, which may be erased later.
Record VersionRecord(int64_t position, int64_t notice);

// Returns what an event is about: its stream, or without one, the set of its tags.
std::string SubjectOf(std::string_view stream, std::vector<std::string_view> tags);
// Returns a hash that is too short to reveal the subject, because it outlives an erasure.
std::string SubjectDigest(std::string_view command_id, std::string_view subject);

// The records of one commit. They point into this object and into the events.
class EncodedCommit {
 public:
  // The events must be valid. A command without events is stored as a record of its own.
  EncodedCommit(const std::vector<NewEvent>& events, std::string_view command_id);
  EncodedCommit(const EncodedCommit&) = delete;
  EncodedCommit& operator=(const EncodedCommit&) = delete;

  absl::Span<const ProducerRecord> records() const { return records_; }

 private:
  std::vector<Headers> headers_;
  std::vector<ProducerRecord> records_;
};

// The decoders below treat a malformed header as absent.

std::vector<std::string_view> TagsIn(const RecordView& record);
// Returns the header's decimal value, which is never negative.
std::optional<int64_t> NumberIn(const HeadersView& headers, std::string_view name);

struct CommitBounds {
  int64_t first = 0;
  int64_t last = 0;
};
// Returns the positions of the commit that contains the record.
CommitBounds CommitOf(const RecordView& record);
// For a record with a command ID, returns the SubjectDigest of the command's last event, or
// kNoSubject. Empty if it is unknown.
std::string SubjectDigestIn(const RecordView& record);
// Returns what the record erases, if it is an erasure notice.
std::optional<Erasure> ErasureIn(const RecordView& record);
// Returns when the events of a notice must be removed from the files.
absl::Time DeadlineIn(const RecordView& notice);

// The results point into the arguments.
RecordSelector SelectorOfStream(std::string_view stream);
RecordSelector SelectorOfErasure(const Erasure& erasure);
std::vector<RecordSelector> SelectorsOf(const EventQuery& query);

// Calls `visit` for all records of a forward read, and stops at its first error.
absl::Status ForEachRecord(const ManagedTopic& topic, ManagedRead read,
                           absl::FunctionRef<absl::Status(const RecordView&)> visit);

}  // namespace eventlog::inline v1::event_store_internal
