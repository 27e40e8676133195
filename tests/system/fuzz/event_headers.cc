// Input: the records of an event store, one per line. A line has headers as name=value, separated
// by spaces. It is an event if it begins with "@type".
#include <vector>

#include "absl/strings/str_split.h"
#include "eventlog/event_store.h"
#include "eventlog/managed_topic.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(event_headers) {
  Log log = *Log::Open({.memory = true, .background_thread = false});
  const ManagedTopic topic = *ManagedTopic::Open(log, "events");
  const std::vector<std::string> lines = absl::StrSplit(std::string(input), '\n');
  for (const std::string& line : lines) {
    Record record;
    if (line.starts_with("@type")) record.key = record.value = "a";
    for (const absl::string_view header : absl::StrSplit(line, ' ')) {
      const std::pair<std::string, std::string> parts = absl::StrSplit(header, '=');
      record.headers.Add(parts.first, parts.second);
    }
    if (!topic.Write({.records = {record}}).ok()) return Outcome::kRejected;
  }
  const absl::StatusOr<EventStore> store = EventStore::Open(log, "events");
  EVENTLOG_ASSERT(store.ok() && store->Append({}, {"id"}).ok());
  EventSubscription subscription = *store->Subscribe({.max_poll_events = 1});
  int64_t last = kStartPosition;
  for (EventPage page; !page.caught_up();) {
    EVENTLOG_ASSERT(subscription.Poll(absl::ZeroDuration(), &page).ok());
    for (const EventView& event : page) {
      EVENTLOG_ASSERT(event.position() > std::exchange(last, event.position()));
      EVENTLOG_ASSERT(event.commit_position() >= last && event.schema_version() >= 0);
      EVENTLOG_ASSERT(event.erasure().has_value() == event.data().empty());
    }
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
