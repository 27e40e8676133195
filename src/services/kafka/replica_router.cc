#include "kafka/replica_router.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "engine/call.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/refusal.h"
#include "kafka/security/sasl.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr absl::Duration kDiscoveryTimeout = absl::Seconds(2);
constexpr absl::Duration kLongestStart = absl::Seconds(2);  // from an election to the first write
constexpr absl::Duration kLongestFailover = absl::Seconds(15);
constexpr absl::Duration kAdminTimeout = absl::Seconds(20);  // below that of clients

constexpr Api kForAnyReplica[] = {api::kApiVersions,      api::kSaslHandshake,
                                  api::kSaslAuthenticate, api::kInitProducerId,
                                  api::kDescribeLogDirs,  api::kAlterReplicaLogDirs};
constexpr Api kForDiscovery[] = {api::kMetadata, api::kFindCoordinator, api::kDescribeCluster};
constexpr Api kForCoordinator[] = {api::kOffsetCommit,
                                   api::kOffsetFetch,
                                   api::kOffsetDelete,
                                   api::kJoinGroup,
                                   api::kSyncGroup,
                                   api::kHeartbeat,
                                   api::kLeaveGroup,
                                   api::kDescribeGroups,
                                   api::kDeleteGroups,
                                   api::kConsumerGroupHeartbeat,
                                   api::kConsumerGroupDescribe,
                                   api::kShareGroupHeartbeat,
                                   api::kShareGroupDescribe,
                                   api::kDescribeShareGroupOffsets,
                                   api::kAlterShareGroupOffsets,
                                   api::kDeleteShareGroupOffsets};

template <typename Apis>
bool IsAmong(const Apis& apis, const Exchange& exchange) {
  return std::ranges::find(apis, exchange.api().key, &Api::key) != std::end(apis);
}

}  // namespace

// Lets the threads of replication reach the loop, which they may outlive.
class ReplicaRouter::Mailbox {
 public:
  explicit Mailbox(net::Loop* loop) : loop_(loop) {}

  void Post(net::Loop::Task task) {
    const internal::MutexLock lock(&mutex_);
    if (loop_ != nullptr) loop_->Post(std::move(task));
  }
  void Close() {
    const internal::MutexLock lock(&mutex_);
    loop_ = nullptr;
  }

 private:
  internal::Mutex mutex_;
  net::Loop* loop_ ABSL_GUARDED_BY(mutex_);
};

ReplicaRouter::ReplicaRouter(internal::Engine* engine, net::Loop* loop, TopicFinder* topics,
                             Server server)
    : engine_(engine),
      replicas_(engine->replicator().replicas()),
      loop_(loop),
      topics_(topics),
      server_(std::move(server)),
      mailbox_(std::make_shared<Mailbox>(loop)) {}

void ReplicaRouter::Start(std::vector<std::string> addresses, bool has_logins) {
  listeners_ = addresses.size();
  has_logins_ = has_logins;
  const auto handle = [this, mailbox = mailbox_](internal::ForwardedRequest request,
                                                 internal::ForwardedAnswer answer) {
    mailbox->Post([this, taken = std::move(request), owed = std::move(answer)]() mutable {
      Receive(std::move(taken), std::move(owed));
    });
  };
  replicas_->SetServer({std::move(addresses), handle});
}

void ReplicaRouter::Stop() {
  mailbox_->Close();
  forwarded_.clear();
  held_.clear();
  if (const internal::Call call(engine_); call.status().ok()) replicas_->SetServer({});
}

void ReplicaRouter::Disconnect(uint64_t connection) {
  refused_producers_.erase(connection);
  unanswered_.erase(connection);
}

void ReplicaRouter::Route(Exchange exchange) {
  Route(std::move(exchange), Clock::System()->Monotonic() + kLongestStart);
}

void ReplicaRouter::Route(Exchange exchange, absl::Duration deadline) {
  // Other members name a leader before it accepts writes. A refusal would cost the connection.
  const bool is_early = exchange.api().key == api::kProduce.key && replicas_->Term() == 0 &&
                        IsElected() && Clock::System()->Monotonic() < deadline;
  if (is_early) return Hold(std::move(exchange), deadline);
  const int64_t term = replicas_->Term();
  if (std::exchange(term_, term) != term) server_.change_role(term != 0);
  if (term == 0) return RouteOnFollower(std::move(exchange));
  // The batch may have been sent before the refusal of an earlier one, which it must not overtake.
  const bool may_overtake = !refused_producers_.empty() &&
                            exchange.api().key == api::kProduce.key &&
                            refused_producers_.contains(exchange.peer().connection);
  may_overtake ? exchange.Close() : server_.serve(std::move(exchange));
}

// The connection's later requests wait, because the server does not read them.
void ReplicaRouter::Hold(Exchange exchange, absl::Duration deadline) {
  const uint64_t connection = exchange.peer().connection;
  auto timer = loop_->After(absl::Milliseconds(5), [this, connection, deadline] {
    auto due = held_.extract(connection);
    Route(std::move(due.mapped().exchange), deadline);
  });
  held_.emplace(connection, Pending{std::move(exchange), std::move(timer)});
}

bool ReplicaRouter::IsElected() const {
  const ReplicaSetDescription set = replicas_->Describe();
  return std::ranges::any_of(
      set.replicas, [&](const auto& member) { return member.is_leader && member.id == set.self; });
}

void ReplicaRouter::RouteOnFollower(Exchange exchange) {
  const int16_t key = exchange.api().key;
  if (key == api::kProduce.key) refused_producers_.insert(exchange.peer().connection);
  if (IsForLeader(key)) {
    RefuseWhole(&exchange, ErrorCode::kNotLeaderOrFollower);
  } else if (IsAmong(kForCoordinator, exchange)) {
    RefuseWhole(&exchange, ErrorCode::kNotCoordinator);
  } else if (key == api::kListGroups.key) {  // clients ask every broker
    exchange.Answer(ListGroupsResponse());
  } else if (key == api::kListTransactions.key) {
    exchange.Answer(ListTransactionsResponse());
  } else if (IsAmong(kForAnyReplica, exchange) || KnowsAnswer(exchange)) {
    server_.serve(std::move(exchange));
  } else {
    const absl::Duration timeout =
        IsAmong(kForDiscovery, exchange) ? kDiscoveryTimeout : kAdminTimeout;
    Forward(std::move(exchange), timeout);
  }
}

bool ReplicaRouter::KnowsAnswer(const Exchange& exchange) const {
  if (!IsAmong(kForDiscovery, exchange) || !replicas_->Describe().is_ready) return false;
  MetadataRequest request;
  if (exchange.api().key != api::kMetadata.key || !exchange.Decode(&request)) return true;
  // The leader may just have created a topic, or must do so now.
  return request.topics.has_value() && std::ranges::all_of(*request.topics, [&](const auto& topic) {
           const std::string name = topic.name.value_or("");
           return (name.empty() ? topics_->ById(topic.topic_id) : topics_->ByName(name)).topic !=
                  nullptr;
         });
}

void ReplicaRouter::Forward(Exchange exchange, absl::Duration timeout) {
  const internal::Call call(engine_);
  if (!call.status().ok()) return exchange.Close();
  const internal::ForwardedRequest request = {static_cast<uint32_t>(exchange.peer().listener),
                                              exchange.peer().host, Sasl::SenderOf(exchange).user,
                                              std::string(exchange.frame())};
  const uint64_t number = ++last_number_;
  auto timer =
      loop_->After(timeout, [this, number] { Finish(number, absl::DeadlineExceededError("")); });
  forwarded_.emplace(number, Pending{std::move(exchange), std::move(timer)});
  replicas_->Forward(request,
                     [this, number, mailbox = mailbox_](absl::StatusOr<std::string> frame) {
                       mailbox->Post([this, number, answer = std::move(frame)]() mutable {
                         Finish(number, std::move(answer));
                       });
                     });
}

void ReplicaRouter::Finish(uint64_t number, absl::StatusOr<std::string> frame) {
  auto ended = forwarded_.extract(number);
  if (ended.empty()) return;
  Exchange& exchange = ended.mapped().exchange;
  if (frame.ok()) {
    unanswered_.erase(exchange.peer().connection);
    return exchange.Send(*std::move(frame));
  }
  const bool stays = IsAmong(kForDiscovery, exchange) && !ShouldLeave(exchange.peer().connection);
  stays ? server_.serve(std::move(exchange)) : exchange.Close();
}

// Only a closed connection makes a client ask another broker. But kafka-python may raise that as an
// error, and if it ends the first request, franz-go takes it for a missing login.
bool ReplicaRouter::ShouldLeave(uint64_t connection) {
  const absl::Duration now = Clock::System()->Monotonic();
  const auto [since, is_first] = unanswered_.try_emplace(connection, now);
  const ReplicaSetDescription set = replicas_->Describe();
  const bool is_cut_off =
      std::ranges::count(set.replicas, true, &ReplicaDescription::is_online) < 2;
  return !is_first && (is_cut_off || now - since->second > kLongestFailover);
}

void ReplicaRouter::Receive(internal::ForwardedRequest request, internal::ForwardedAnswer answer) {
  if (request.listener >= listeners_ || replicas_->Term() == 0) return;
  net::Peer peer = {.host = std::move(request.host), .listener = request.listener};
  if (has_logins_) peer.session = std::make_shared<Login>(std::move(request.user));
  const auto reply = [answer = std::move(answer)](std::optional<net::Answer> response) {
    if (response.has_value() && response->inserts.empty()) answer(std::move(response->own));
  };
  server_.handle(Exchange(peer, net::Pinned(std::move(request.frame)), reply));
}

}  // namespace eventlog::inline v1::kafka
