// Dispatches each Kafka request to the component that handles it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "engine/engine.h"
#include "eventlog/kafka_server.h"
#include "kafka/groups/groups.h"
#include "kafka/groups/share_offsets.h"
#include "kafka/groups/share_records.h"
#include "kafka/groups/share_sessions.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/replica_router.h"
#include "kafka/request/brokers.h"
#include "kafka/request/exchange.h"
#include "kafka/request/test_hooks.h"
#include "kafka/request/topic_finder.h"
#include "kafka/security/access.h"
#include "kafka/security/acls.h"
#include "kafka/security/sasl.h"
#include "kafka/security/users.h"
#include "kafka/topics/configs.h"
#include "kafka/topics/fetches.h"
#include "kafka/topics/metadata.h"
#include "kafka/topics/placement.h"
#include "kafka/topics/produce_commits.h"
#include "kafka/topics/records.h"
#include "kafka/topics/topic_admin.h"
#include "kafka/transactions/producers.h"
#include "kafka/transactions/transaction_coordinator.h"
#include "net/loop.h"
#include "net/standby_thread.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class RequestHandler {
 public:
  // Creates the hooks of a test broker. Of the handler, only topics() is ready during the call.
  using MakeHooks = std::function<std::unique_ptr<TestHooks>(RequestHandler*)>;

  // `loop` and `brokers` must outlive the handler, and `loop` must not run the handler's tasks
  // after the handler is destroyed. `make_hooks` is empty except in tests.
  RequestHandler(std::shared_ptr<internal::Engine> engine, net::Loop* loop,
                 internal::EventFd records_ready, BrokerSettings settings, int64_t max_memory_bytes,
                 const Brokers* brokers, const MakeHooks& make_hooks = {});

  // Loads the users and ACLs. Call it before the first request.
  absl::Status Secure(const KafkaSecurityOptions& options);
  void Handle(Exchange exchange);
  Acls* acls() { return &acls_; }
  const BrokerSettings& settings() const { return settings_; }
  // Null unless the log is replicated.
  ReplicaRouter* router() { return router_.get(); }
  Groups* groups() { return &groups_; }
  LogSizeLimit* size_limit() { return &size_limit_; }
  // Verifies a password asynchronously, and calls `then` with the result.
  void CheckPassword(const std::string& user, const std::string& password,
                     absl::AnyInvocable<void(bool is_right)> then);
  // Call it when a connection has closed.
  void Disconnect(uint64_t connection) {
    share_sessions_.Disconnect(connection);
    hooks_->Disconnect(connection);
    if (router_ != nullptr) router_->Disconnect(connection);
  }
  // Abandons all pending requests without a response.
  void Clear();

  // --- for a test broker
  const std::shared_ptr<internal::Engine>& engine() const { return engine_; }
  net::Loop* loop() const { return loop_; }
  const Brokers* brokers() const { return brokers_; }
  TopicFinder* topics() { return &topics_; }
  // Authorizes the request, and handles the parts that are allowed.
  void Serve(Exchange exchange);
  // Responds with this error without executing the request.
  void Refuse(Exchange exchange, ErrorCode code);
  // See Records::NoteRefused.
  void NoteRefused(const ProduceRequest& request) { records_.NoteRefused(request); }
  // The caller of the following functions holds a Call. Expire applies a new time to group members,
  // acquisition locks, transactions and producers.
  void Expire();
  // Empties all groups, and ends the pending requests.
  void EvictMembers();
  // Deletes all offsets, transactional IDs, configs, ACLs and users.
  void Reset();

 private:
  // The final step of a request, which runs on the loop thread.
  using Completion = absl::AnyInvocable<void(Exchange)>;

  // Maps an API key to its handler.
  struct Entry {
    int16_t api_key = 0;
    void (RequestHandler::*answer)(Exchange) = nullptr;
  };
  static const Entry kEntries[];

  static ApiVersionsResponse ListVersions();
  template <typename Response>
  static Completion RespondWith(Response response);
  // Runs `work` on a thread that may block, then runs the Completion that it returns on the event
  // loop thread. With a memory log nothing blocks, so both run inline. Set `is_quick` if `work`
  // takes less time than waking a thread. It then also runs inline, provided that the standby
  // thread is available to take over the event loop if `work` stalls.
  void Offload(Exchange exchange, absl::AnyInvocable<Completion()> work, bool is_quick = false);
  // Now and Blocking call the member function kFunction of the component kPart, and send its result
  // as the response. Now makes the call on the event loop thread, and Blocking makes it through
  // Offload.
  template <auto kPart, auto kFunction>
  void Now(Exchange exchange);
  template <auto kPart, auto kFunction>
  void Blocking(Exchange exchange);
  // Passes the request to a component that responds asynchronously.
  template <auto kPart, auto kFunction>
  void Later(Exchange exchange);
  void Produce(Exchange exchange);
  void JoinGroup(Exchange exchange);
  void DescribeVersions(Exchange exchange);
  void DescribeCluster(Exchange exchange);
  void DescribeTopics(Exchange exchange);
  void DeleteTopics(Exchange exchange);
  void FindCoordinator(Exchange exchange);
  void InitProducerId(Exchange exchange);
  void AddPartitionsToTransaction(Exchange exchange);
  void FetchOffsets(Exchange exchange);
  void CommitOffsets(Exchange exchange);
  void CommitInTransaction(Exchange exchange);
  void DeleteGroups(Exchange exchange);
  void DeleteOffsets(Exchange exchange);

  // Schedules the periodic check for expired transactions, which repeats as long as any
  // transactional ids exist.
  void ScheduleExpiry(absl::Duration delay);
  void ScheduleProducerExpiry();
  // Reloads the users and ACLs if another replica has changed them.
  void Refresh();
  // Passes the request to its handler.
  void Dispatch(Exchange exchange);
  void AbandonRequests();
  // Forgets the members of groups. A new leader continues with those that the log stores.
  void ChangeRole(bool leads);

  const std::shared_ptr<internal::Engine> engine_;
  net::Loop* const loop_;
  net::StandbyThread standby_;
  const BrokerSettings settings_;
  const Brokers* const brokers_;
  bool follows_ = true;  // whether the log was a follower replica when the previous request arrived
  std::unique_ptr<net::Loop::Planned> expiry_;  // transaction expiry timer
  std::unique_ptr<net::Loop::Planned> producer_expiry_;
  TopicFinder topics_;
  const std::unique_ptr<TestHooks> hooks_;
  Metadata metadata_;
  Placement placement_;
  Configs configs_;
  TopicAdmin admin_;
  Producers producers_;
  TransactionCoordinator transactions_;
  LogSizeLimit size_limit_;
  Records records_;
  ProduceCommits produce_commits_;
  Fetches fetches_;
  Groups groups_;
  ShareRecords share_records_;
  ShareOffsets share_offsets_;
  ShareSessions share_sessions_;
  Acls acls_;
  Access access_;
  Users users_;
  Sasl sasl_;
  std::unique_ptr<ReplicaRouter> router_;
};

}  // namespace eventlog::inline v1::kafka
