// The points at which the test broker changes the server's behavior. This class changes nothing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

class TestHooks {
 public:
  virtual ~TestHooks() = default;

  // --- called on the event loop thread
  // Moves from `exchange` and returns true, to handle the request instead of the server.
  virtual bool Intercept(Exchange* /*exchange*/) { return false; }
  virtual void Disconnect(uint64_t /*connection*/) {}
  // Abandons the intercepted requests, because the server stops.
  virtual void Clear() {}
  // Whether the member ID of this JoinGroup request must be ignored.
  virtual bool IsReplaced(const JoinGroupRequest& /*request*/, const Exchange& /*join*/) const {
    return false;
  }
  // Whether the group has rejoined after a reset, and so reads from the beginning.
  virtual bool IsResumed(const std::string& /*group*/) const { return false; }
  // Whether the group has running members that a reset has removed.
  virtual bool HasStaleMembers(const std::string& /*group*/) const { return false; }
  // May replace the missing offsets in a response to OffsetFetch.
  virtual void AddStartOffsets(const std::string& /*group*/, const ClientIdentity& /*client*/,
                               std::vector<OffsetFetchResponse::Topic>* /*topics*/) const {}

  // --- called on any thread
  virtual void BeforeProduce(ProduceRequest* /*request*/) {}
  virtual void BeforeAddToTransaction(const std::string& /*topic*/) {}
  // Whether the topic may be created although it exists. BeforeCreate then deletes it.
  virtual bool IsPlaceholder(const std::string& /*topic*/) const { return false; }
  virtual void BeforeCreate(const std::string& /*topic*/) {}
};

}  // namespace eventlog::inline v1::kafka
