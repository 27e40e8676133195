// Applies a test broker's faults and the effects of its resets to the requests of Kafka clients.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <vector>

#include "kafka/request/test_hooks.h"
#include "kafka/request_handler.h"
#include "test_broker/clients/drain.h"
#include "test_broker/clients/faults.h"
#include "test_broker/clients/former_topics.h"
#include "test_broker/clients/live_members.h"
#include "test_broker/clients/placeholder_topics.h"
#include "test_broker/clients/rejoin_barrier.h"
#include "test_broker/clients/request_parts.h"
#include "test_broker/clients/slow_partitions.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, except where TestHooks allows otherwise.
class Interceptor final : public TestHooks {
 public:
  // Returns the hooks for a RequestHandler, and makes `*made` point to them. `faults` must outlive
  // that handler.
  static RequestHandler::MakeHooks Hooks(Faults* faults, Interceptor** made);
  Interceptor(RequestHandler* handler, Faults* faults);

  LiveMembers& live_members() { return live_members_; }
  PlaceholderTopics* placeholder_topics() { return &placeholder_topics_; }
  Drain* drain() { return &drain_; }
  // Call it after a test has advanced the clock.
  void Expire();
  // The steps of a reset. The caller holds a Call. EvictMembers empties all groups and clears the
  // faults. Reset also deletes all topics, offsets and recorded requests. Resume ends the drain,
  // after the baseline has been restored.
  void EvictMembers();
  void Reset();
  void Resume();

  bool Intercept(Exchange* exchange) override {
    Admit(std::move(*exchange));
    return true;
  }
  void Disconnect(uint64_t connection) override;
  void Clear() override;
  bool IsReplaced(const JoinGroupRequest& request, const Exchange& join) const override {
    return live_members_.IsReplaced({request.group_id, request.member_id}, join);
  }
  bool IsResumed(const std::string& group) const override { return live_members_.IsResumed(group); }
  bool HasStaleMembers(const std::string& group) const override {
    return live_members_.CountStale(group) > 0;
  }
  void AddStartOffsets(const std::string& group, const ClientIdentity& client,
                       std::vector<OffsetFetchResponse::Topic>* topics) const override {
    live_members_.AddStartOffsets(group, client, topics);
  }
  void BeforeProduce(ProduceRequest* request) override { former_topics_.Prepare(request); }
  void BeforeAddToTransaction(const std::string& topic) override { former_topics_.Recreate(topic); }
  bool IsPlaceholder(const std::string& topic) const override {
    return placeholder_topics_.Contains(topic);
  }
  void BeforeCreate(const std::string& topic) override { placeholder_topics_.Remove(topic); }

 private:
  using Timers = std::list<std::unique_ptr<net::Loop::Planned>>;

  // Calls Serve, as soon as a reset allows it.
  void Admit(Exchange exchange);
  void ReleaseRejoins();
  void Serve(Exchange exchange);
  // Serves a request that no fault rejects as a whole, unless a reset has outdated it.
  void ServeCurrent(Exchange exchange, bool is_stale_leave);
  // Arranges the delays and disconnections of the request's faults, and returns their errors.
  PartErrors ApplyFaults(const std::vector<TopicPartition>& parts, Exchange* exchange);
  void NoteRefusedBatches(const Exchange& exchange, const PartErrors& errors);
  // Makes the exchange send its response after `delay` of real time, unless `timers` is cleared.
  void Delay(Exchange* exchange, absl::Duration delay, Timers* timers);
  // Responds to a fetch without records, after a delay that keeps the client from spinning.
  void HoldFetch(Exchange exchange);

  RequestHandler* const handler_;
  Faults* const faults_;
  Timers delayed_;        // responses that a fault delays
  Timers empty_fetches_;  // responses to stale members, which a reset does not abandon
  std::unique_ptr<net::Loop::Planned> rejoin_check_;
  LiveMembers live_members_;
  SlowPartitions slow_partitions_;
  Drain drain_;
  RejoinBarrier rejoins_{&live_members_};
  FormerTopics former_topics_;
  PlaceholderTopics placeholder_topics_;
};

}  // namespace eventlog::inline v1::kafka
