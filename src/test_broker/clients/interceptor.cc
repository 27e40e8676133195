#include "test_broker/clients/interceptor.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/call.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/refusal.h"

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
  const std::optional<KafkaFault> fault = faults_->Intercept(
      exchange, handler_->brokers()->ReachedBy(exchange.peer()), handler_->topics());
  if (fault.has_value()) return ApplyFault(std::move(exchange), *fault);
  const ErrorCode elsewhere = handler_->brokers()->Redirect(exchange, handler_->topics());
  if (elsewhere != ErrorCode::kNone) return handler_->Refuse(std::move(exchange), elsewhere);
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

void Interceptor::ApplyFault(Exchange exchange, const KafkaFault& fault) {
  using Reply = net::FrameServer::Reply;
  using Answer = std::optional<net::Answer>;
  if (fault.disconnect) {
    exchange.ChangeReply([](Reply reply) -> Reply {
      return [reply = std::move(reply)](const Answer&) mutable { reply(std::nullopt); };
    });
  }
  if (fault.delay > absl::ZeroDuration()) Delay(&exchange, fault.delay, &delayed_);
  if (fault.error.empty()) return handler_->Serve(std::move(exchange));
  handler_->Refuse(std::move(exchange), *FindErrorCode(fault.error));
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
