// The query of a view in a normal form, which can be stored as text and compared with another one.
//
// As text, the query is a sorted list of alternatives, separated by `|`. Each is a sorted list of
// terms, separated by `&`: `=<stream>`, `@tag=<tag>` or `@type=<type>`. In names, `%`, `&`, `|`,
// spaces and all bytes that are not printable ASCII are percent-encoded. The empty query matches
// all events.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// An event that one query matches, and another one does not.
struct MissedEvent {
  int64_t position = 0;
  int64_t commit_begin = 0;  // the first position of its commit
  std::string type = {};
};

class ViewQuery {
 public:
  explicit ViewQuery(const EventQuery& query);
  // Returns nullopt unless `text` is a result of ToText.
  static std::optional<ViewQuery> FromText(std::string_view text);
  // Returns printable ASCII without spaces. The order of filters, tags and types has no effect.
  std::string ToText() const;

  // Returns the first event in (after, last] that `other` matches and this query does not. Uses the
  // index, and reads nothing if `other` adds no filter. May block on disk reads.
  absl::StatusOr<std::optional<MissedEvent>> FirstMissed(Store* store, const ViewQuery& other,
                                                         int64_t after, int64_t last) const;

 private:
  // The indexed headers that an event must have, as in a RecordSelector.
  using Terms = std::set<std::pair<std::string, std::string>>;

  ViewQuery() = default;
  // Whether every event that has these terms matches.
  bool Covers(const Terms& terms) const;

  std::set<Terms> alternatives_;
};

}  // namespace eventlog::inline v1::event_store_internal
