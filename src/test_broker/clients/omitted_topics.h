// Finds the subscribed topics that a client omits from its JoinGroup request because they do not
// exist. It first requests the metadata of its whole subscription, but on another connection, so
// only the client identity and the remaining topics relate that request to a group member.
//
// A Metadata request counts only if it carries the member's client ID and names exactly the topics
// that the member joined with, plus the missing topics. If another client happens to send such a
// request, it is attributed to the member. In that case, give the other client its own client ID.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class OmittedTopics {
 public:
  explicit OmittedTopics(const TopicFinder* topics) : topics_(topics) {}

  // Call Note for each request, and Disconnect when a connection closes.
  void Note(const Exchange& exchange);
  void Disconnect(uint64_t connection) { lookups_.erase(connection); }

  // Returns the topics that were missing when the client requested them together with `joined`.
  std::set<std::string> Of(const ClientIdentity& client, const std::set<std::string>& joined) const;

 private:
  // The last Metadata request of a connection that named a missing topic.
  struct Lookup {
    ClientIdentity client = {};
    std::set<std::string> found = {};
    std::set<std::string> missing = {};
  };

  const TopicFinder* const topics_;
  std::map<uint64_t, Lookup> lookups_;  // by connection
};

}  // namespace eventlog::inline v1::kafka
