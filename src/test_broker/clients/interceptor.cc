#include "test_broker/clients/interceptor.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/call.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/refusal.h"
#include "test_broker/clients/cluster_errors.h"

namespace eventlog::inline v1::kafka {
namespace {

template <typename Request, typename Response>
void AcknowledgeLeaveHeartbeat(Exchange exchange) {
  Request request;
  if (!exchange.Read(&request)) return;
  exchange.Answer(Response{.member_id = request.member_id, .member_epoch = request.member_epoch});
}

// Reports success to a member that leaves after a reset has removed it. Java clients would log
// UNKNOWN_MEMBER_ID as an error.
void AcknowledgeLeave(Exchange exchange) {
  if (exchange.api().key == api::kConsumerGroupHeartbeat.key) {
    return AcknowledgeLeaveHeartbeat<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
        std::move(exchange));
  }
  if (exchange.api().key == api::kShareGroupHeartbeat.key) {
    return AcknowledgeLeaveHeartbeat<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
        std::move(exchange));
  }
  LeaveGroupRequest request;
  if (!exchange.Read(&request)) return;
  LeaveGroupResponse response;
  for (const LeaveGroupRequest::Member& member : request.members) {
    response.members.push_back({member.member_id, member.group_instance_id});
  }
  exchange.Answer(std::move(response));
}

// Returns the error that all parts have, or kNone.
ErrorCode CommonError(const std::vector<TopicPartition>& parts, const PartErrors& errors) {
  if (errors.empty()) return ErrorCode::kNone;
  const ErrorCode first = errors.begin()->second;
  const auto has_first = [&](const TopicPartition& part) {
    return errors.contains(part) && errors.at(part) == first;
  };
  return std::ranges::all_of(parts, has_first) ? first : ErrorCode::kNone;
}

}  // namespace

RequestHandler::MakeHooks Interceptor::Hooks(Faults* faults, Interceptor** made) {
  return [faults, made](RequestHandler* handler) {
    auto interceptor = std::make_unique<Interceptor>(handler, faults);
    *made = interceptor.get();
    return interceptor;
  };
}

Interceptor::Interceptor(RequestHandler* handler, Faults* faults)
    : handler_(handler),
      faults_(faults),
      live_members_(handler->topics(), handler->brokers()),
      former_topics_(handler->engine().get(), handler->topics()),
      placeholder_topics_(handler->engine().get(), handler->topics()) {}

void Interceptor::Disconnect(uint64_t connection) {
  live_members_.Disconnect(connection);
  slow_partitions_.Disconnect(connection);
  drain_.Disconnect(connection);
  rejoins_.Disconnect(connection);
}

void Interceptor::Clear() {
  delayed_.clear();
  empty_fetches_.clear();
  drain_.End();
  rejoins_.Clear();
  rejoin_check_.reset();
}

void Interceptor::Expire() {
  const internal::Call call(handler_->engine().get());
  if (!call.status().ok()) return;
  for (const auto& [group, id] : live_members_.List()) handler_->groups()->Renew(group, id);
  handler_->Expire();
}

void Interceptor::EvictMembers() {
  handler_->EvictMembers();
  delayed_.clear();
  slow_partitions_.Clear();
  live_members_.Reset();
  faults_->Heal();
}

void Interceptor::Reset() {
  EvictMembers();
  former_topics_.DeleteAll();
  handler_->Reset();
  faults_->ForgetRequests();
}

void Interceptor::Admit(Exchange exchange) {
  if (drain_.Hold(&exchange)) return;
  rejoins_.Hold(&exchange) ? ReleaseRejoins() : Serve(std::move(exchange));
}

void Interceptor::ReleaseRejoins() {
  rejoin_check_.reset();
  for (Exchange& join : rejoins_.Release()) {
    if (!drain_.Hold(&join)) Serve(std::move(join));
  }
  if (rejoins_.empty()) return;
  rejoin_check_ = handler_->loop()->After(absl::Milliseconds(50), [this] { ReleaseRejoins(); });
}

void Interceptor::Serve(Exchange exchange) {
  if (const auto unaware = live_members_.EvictIfUnaware(exchange)) {
    const internal::Call call(handler_->engine().get());
    if (call.status().ok()) handler_->groups()->Remove(unaware->first, {unaware->second});
  }
  const bool is_stale_leave = live_members_.IsStaleLeave(exchange);
  live_members_.Note(exchange);
  faults_->Record(exchange);
  const std::vector<TopicPartition> parts = PartsOf(exchange, handler_->topics());
  PartErrors errors = ApplyFaults(parts, &exchange);
  AddClusterErrors(exchange, parts, *handler_->brokers(), handler_->topics(), &errors);
  if (const ErrorCode code = CommonError(parts, errors); code != ErrorCode::kNone) {
    return handler_->Refuse(std::move(exchange), code);
  }
  // An error ends a fetch's wait, as in Kafka.
  absl::Duration max_wait = errors.empty() ? absl::InfiniteDuration() : absl::ZeroDuration();
  if (exchange.api().key == api::kFetch.key) {
    max_wait =
        std::min(max_wait, slow_partitions_.Withhold(exchange.peer().connection, parts, &errors));
  }
  if (!errors.empty()) {
    NoteRefusedBatches(exchange, errors);
    RefuseParts(errors, max_wait, handler_->topics(), &exchange);
  }
  ServeCurrent(std::move(exchange), is_stale_leave);
}

void Interceptor::ServeCurrent(Exchange exchange, bool is_stale_leave) {
  if (live_members_.IsStaleFetch(exchange)) return HoldFetch(std::move(exchange));
  if (live_members_.IsStaleValidation(exchange)) {
    return handler_->Refuse(std::move(exchange),
                            ErrorCode::kNotLeaderOrFollower);  // the client retries
  }
  if (live_members_.IsStaleCommit(exchange)) {
    return handler_->Refuse(std::move(exchange), ErrorCode::kUnknownMemberId);
  }
  // After an error, the client would rejoin from its commit, and again keep its offsets.
  if (live_members_.IsUnawareCommit(exchange))
    return handler_->Refuse(std::move(exchange), ErrorCode::kNone);
  if (is_stale_leave) return AcknowledgeLeave(std::move(exchange));
  live_members_.NoteServed(exchange);
  handler_->Serve(std::move(exchange));
}

PartErrors Interceptor::ApplyFaults(const std::vector<TopicPartition>& parts, Exchange* exchange) {
  const uint64_t connection = exchange->peer().connection;
  const bool is_fetch = exchange->api().key == api::kFetch.key;
  const auto faults = faults_->Take(
      exchange, handler_->brokers()->ReachedBy(exchange->peer()),
      is_fetch ? slow_partitions_.Undelayed(connection, parts) : parts, handler_->topics());
  const auto delays = [](const auto& each) { return each.second.delay > absl::ZeroDuration(); };
  const bool is_partly_slow = is_fetch && std::ranges::count_if(faults, delays) < std::ssize(parts);
  PartErrors errors;
  absl::Duration delay;
  bool disconnects = false;
  for (const auto& [part, fault] : faults) {
    disconnects = disconnects || fault.disconnect;
    if (!fault.error.empty()) errors.emplace(part, *FindErrorCode(fault.error));
    if (is_partly_slow && fault.error.empty() && !fault.disconnect) {
      slow_partitions_.Delay(connection, part, fault.delay);
    } else {
      delay = std::max(delay, fault.delay);
    }
  }
  if (disconnects) exchange->CloseInsteadOfAnswer();
  if (delay > absl::ZeroDuration()) Delay(exchange, delay, &delayed_);
  return errors;
}

void Interceptor::NoteRefusedBatches(const Exchange& exchange, const PartErrors& errors) {
  ProduceRequest refused;
  if (exchange.api().key != api::kProduce.key || !exchange.Decode(&refused)) return;
  for (auto& topic : refused.topics) {
    const std::string name = handler_->topics()->NameOf(topic).value_or("");
    std::erase_if(topic.partitions,
                  [&](const auto& partition) { return !errors.contains({name, partition.index}); });
  }
  handler_->NoteRefused(refused);
}

void Interceptor::Delay(Exchange* exchange, absl::Duration delay, Timers* timers) {
  using Reply = net::FrameServer::Reply;
  using Answer = std::optional<net::Answer>;
  exchange->ChangeReply([&](Reply reply) -> Reply {
    return [this, delay, timers, reply = std::move(reply)](Answer answer) mutable {
      const auto timer = timers->emplace(timers->end());
      *timer = handler_->loop()->After(
          delay, [timers, timer, reply = std::move(reply), answer = std::move(answer)]() mutable {
            Reply due = std::move(reply);
            Answer with = std::move(answer);
            timers->erase(timer);  // this also destroys the running lambda
            due(std::move(with));
          });
    };
  });
}

void Interceptor::HoldFetch(Exchange exchange) {
  constexpr int32_t kMaxDelayMs = 100;  // the client's next request may wait for this one
  FetchRequest fetch;
  if (!exchange.Read(&fetch)) return;
  Delay(&exchange, absl::Milliseconds(std::clamp(fetch.max_wait_ms, 0, kMaxDelayMs)),
        &empty_fetches_);
  exchange.Answer(EmptyResponseTo(fetch));
}

void Interceptor::Resume() {
  for (Exchange& join : drain_.End()) Admit(std::move(join));
}

}  // namespace eventlog::inline v1::kafka
