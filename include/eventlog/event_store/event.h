// Events and queries: NewEvent for appending, EventView for reading. See event_store.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
class PageReader;
class Store;
}  // namespace event_store_internal

// The position before the first event. It is the head of an empty store.
inline constexpr int64_t kStartPosition = -1;
// The version of a stream without events. Any other version is the position of the stream's last
// event, or that of a later erasure notice that has removed some of its events.
inline constexpr int64_t kNoStream = -1;
// In NewEvent::expected_version: not checked.
inline constexpr int64_t kAnyVersion = -2;
// The maximum number of tags of an event or a filter.
inline constexpr std::size_t kMaxEventTags = 64;
// The maximum size of a stream name, a type, a tag and a command ID.
inline constexpr std::size_t kMaxEventNameBytes = 1024;

// The name of the metadata that all events of one business process share, such as a request's ID.
inline constexpr std::string_view kCorrelationId = "correlation_id";
// The name of the metadata that identifies the message or event that has caused an event.
inline constexpr std::string_view kCausationId = "causation_id";

// An event to append. Names are arbitrary bytes, and are compared exactly.
struct NewEvent {
  std::string stream = {};             // empty: the event belongs to no stream
  std::string type = {};               // required
  std::string data = {};               // the whole event is limited by LogOptions::max_record_bytes
  std::vector<std::string> tags = {};  // none may be empty; repetitions are dropped
  // The append fails with Aborted (kConflict) unless the stream had this version before it.
  int64_t expected_version = kAnyVersion;
  int32_t schema_version = 1;  // of `data`; 1 or more
  Headers metadata = {};       // names must not begin with "@" or "el."
  // As in ProducerRecord. It has no effect on the order of events.
  std::optional<absl::Time> timestamp = {};
  // Earlier names of `type`, under which a repeated command may have stored the event. Not stored.
  std::vector<std::string> former_types = {};
  // An append fails with this error. EncodeEvent sets it if `data` does not decode to its event.
  absl::Status encoding_error = {};
};

// Matches the events that meet every field that is set. At least one must be set.
struct EventFilter {
  std::optional<std::string> stream = {};  // the event is in this stream, whose name is not empty
  std::vector<std::string> tags = {};      // it has all of these tags
  std::vector<std::string> types = {};     // it has one of these types
};

// Matches the events that any of its filters matches. An empty query matches all events.
using EventQuery = std::vector<EventFilter>;

// The events to erase. Exactly one field is set.
struct Erasure {
  std::string stream = {};  // all events of this stream
  std::string tag = {};     // all events with this tag
  friend bool operator==(const Erasure&, const Erasure&) = default;
};

// An event in an EventPage. It and the views that it returns are valid until that page is refilled
// or destroyed. Cheap to copy. Several threads may read it.
class EventView {
 public:
  // The event's place in the order of the store. Positions increase, but may have gaps.
  int64_t position() const { return record_->offset(); }
  std::string_view stream() const { return record_->key(); }  // empty if it has none
  std::string_view type() const;
  std::string_view data() const { return record_->value(); }
  std::vector<std::string_view> tags() const;
  int32_t schema_version() const;
  absl::Time timestamp() const { return record_->timestamp(); }
  // A copy of NewEvent::metadata.
  Headers metadata() const;
  // The metadata kCorrelationId and kCausationId. Empty if the event has none.
  std::string_view correlation_id() const;
  std::string_view causation_id() const;
  // The ID of the event's command. Only the last event of a commit has it; otherwise empty.
  std::string_view command_id() const;
  // The position that the event's append returned. It is the same for all events of one commit,
  // even if the event at that position is filtered out or erased.
  int64_t commit_position() const;
  // Set if this is not an event, but the notice that earlier events were erased. Only a
  // subscription returns notices. They have an empty stream, type and data.
  std::optional<Erasure> erasure() const;

 private:
  friend class event_store_internal::PageReader;
  explicit EventView(const RecordView* record) : record_(record) {}

  const RecordView* record_;
};

// Returns the metadata for events that `cause` has caused. Their causation ID is its position in
// decimal. Their correlation ID is its correlation ID or, if it has none, that position too.
[[nodiscard]] Headers CausedBy(const EventView& cause);

// Selects one page of the events that match a query.
struct EventRange {
  int64_t after = kStartPosition;                          // only higher positions; -1 or more
  int64_t before = (std::numeric_limits<int64_t>::max)();  // only lower positions; 0 or more
  // The maximum number of events; 1 or more. A page also ends once it has about 16 MiB of data.
  int64_t limit = 1000;
  bool backwards = false;  // true: newest first
};

// The result of a read or a poll. Reuse one object, because it reuses its memory. It stays valid
// after the log is closed. Several threads may read it, but only one may fill or move it.
class EventPage {
 public:
  const EventView* begin() const { return events_.data(); }
  const EventView* end() const { return events_.data() + events_.size(); }
  std::size_t size() const { return events_.size(); }
  bool empty() const { return events_.empty(); }
  // `i` must be less than size().
  const EventView& operator[](std::size_t i) const { return events_[i]; }

  // The highest position that was searched, whether or not its event matched. Use it as `after` in
  // an EventCondition or a subscription.
  int64_t checkpoint() const { return checkpoint_; }
  // Whether the search reached the end of the range or of the store.
  bool caught_up() const { return caught_up_; }
  // The range of the next page.
  EventRange next() const { return next_; }

 private:
  friend class event_store_internal::PageReader;
  std::vector<ConsumerRecords> records_;
  std::vector<EventView> events_;
  EventRange next_;
  int64_t checkpoint_ = kStartPosition;
  bool caught_up_ = false;
};

}  // namespace eventlog::inline v1
