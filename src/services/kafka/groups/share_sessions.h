// Share sessions (KIP-932), in which clients acquire and acknowledge work queue records. Each
// member has a session, which ends with its connection and then releases its records. A fetch that
// finds no records waits without occupying a thread.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "engine/topics/open_topics.h"
#include "kafka/groups/share_records.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/exchange.h"
#include "kafka/request/test_hooks.h"
#include "kafka/request/topic_finder.h"
#include "kafka/security/acls.h"
#include "kafka/topics/configs.h"
#include "net/loop.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class ShareSessions {
 public:
  static constexpr std::size_t kMaxSessions = 2000;  // as in Kafka

  ShareSessions(internal::Engine* engine, TopicFinder* topics, const Configs* configs,
                const Acls* acls, const Brokers* brokers, const TestHooks* hooks,
                ShareRecords* records, net::Loop* loop)
      : engine_(engine),
        topics_(topics),
        configs_(configs),
        acls_(acls),
        brokers_(brokers),
        hooks_(hooks),
        records_(records),
        loop_(loop) {}
  ~ShareSessions() { Clear(); }
  ShareSessions(const ShareSessions&) = delete;
  ShareSessions& operator=(const ShareSessions&) = delete;

  // Responds when records are available, an error occurs, or max_wait_ms has elapsed.
  void Fetch(Exchange exchange, const ShareFetchRequest& request);
  void Acknowledge(Exchange exchange, const ShareAcknowledgeRequest& request);
  // Ends the sessions of a closed connection.
  void Disconnect(uint64_t connection);
  // Releases records whose acquisition locks have expired. The event loop calls this periodically.
  void Tick();
  // Ends all sessions. Pending requests are abandoned without a response.
  void Clear();

 private:
  struct Name {
    std::string group = {};
    std::string member = {};
    int32_t broker = 0;  // as in Kafka, a member has one session per broker
    friend auto operator<=>(const Name&, const Name&) = default;
  };
  // Topic id and partition number.
  using PartitionId = std::pair<std::array<char, 16>, int32_t>;
  struct Part;
  struct Session;
  struct Waiting;
  using Codes = std::map<PartitionId, ErrorCode>;
  using Topics = std::vector<ShareFetchRequest::Topic>;

  // Finds or opens the session of a request, and increments its epoch.
  ErrorCode Enter(const Exchange& exchange, const std::optional<std::string>& group,
                  const std::optional<std::string>& member, int32_t epoch,
                  std::shared_ptr<Session>* session);
  // Closes the session and releases its records.
  void End(Session* session);

  // The steps of a ShareFetch request that run after Settle has applied its acknowledgements.
  void OpenTopics(const std::shared_ptr<Waiting>& fetch);
  void AddPartitions(Waiting* fetch);
  void Try(const std::shared_ptr<Waiting>& fetch);
  void Finish(const std::shared_ptr<Waiting>& fetch, std::vector<ShareRecords::Taken> taken);
  void Wait(const std::shared_ptr<Waiting>& fetch);
  void TryAll();
  void Answer(Waiting* fetch);

  // Applies a member's acknowledgements, then calls `then` with an error code for each partition.
  void Settle(const std::shared_ptr<Session>& session, const Topics& topics, bool can_renew,
              absl::AnyInvocable<void(Codes)> then);
  // Runs `work` on a thread that may block, then calls `then` with its result on the loop thread.
  template <typename Work, typename Then>
  void Run(Work work, Then then);

  absl::Duration now() const { return engine_->clock()->Monotonic(); }
  int32_t LockMs(const std::string& group) const;
  std::size_t MaxLocks(const std::string& group) const;
  IsolationLevel IsolationOf(const std::string& group) const;
  void ScheduleTick();

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Configs* const configs_;
  const Acls* const acls_;
  const Brokers* const brokers_;
  const TestHooks* const hooks_;
  ShareRecords* const records_;
  net::Loop* const loop_;
  std::map<Name, std::shared_ptr<Session>> sessions_;
  std::unique_ptr<net::Loop::Planned> timer_;
  std::unique_ptr<internal::Event>
      records_ready_;  // shared by all fetches; set when a queue has records
  std::unique_ptr<net::Loop::Planned> watch_;
  std::list<std::shared_ptr<Waiting>> waiting_;
};

}  // namespace eventlog::inline v1::kafka
