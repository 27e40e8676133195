// The non-template parts of session window aggregations.
#include <algorithm>
#include <string>
#include <tuple>

#include "eventlog/streams/internal/session_aggregations.h"
#include "streams/changelog_key.h"

namespace eventlog::inline v1::streams_internal {

StoredSession::StoredSession(std::string_view key, const StoredValue& stored)
    : store_key(key),
      value(stored.bytes),
      start(ToSessionKey(key).start),
      end(ToSessionKey(key).end) {}

std::string_view StoredSession::key() const { return ToSessionKey(store_key).key; }

void SortByTime(std::vector<StoredSession>* sessions) {
  const auto place = [](const StoredSession& session) {
    return std::tuple(session.end, session.start, session.key());
  };
  std::sort(sessions->begin(), sessions->end(),
            [&](const StoredSession& one, const StoredSession& other) {
              return place(one) < place(other);
            });
}

std::vector<StoredSession> FindSessions(StateStore& store, const std::string& prefix, int64_t time,
                                        int64_t gap) {
  std::vector<StoredSession> found;
  store.Scan({.from = {prefix + Ordered(std::max<int64_t>(0, time - gap)), ""}},
             [&](std::string_view key, const StoredValue& value) {
               if (!key.starts_with(prefix)) return false;
               StoredSession session(key, value);
               if (session.start > time + gap) return false;
               found.push_back(std::move(session));
               return true;
             });
  return found;
}

}  // namespace eventlog::inline v1::streams_internal
