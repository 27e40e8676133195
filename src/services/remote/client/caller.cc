#include "remote/client/caller.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/error.h"

namespace eventlog::inline v1::remote {

void Caller::Attempt(Transport* transport, const std::string& address, std::string message) {
  const auto receive = [inbox = inbox_, attempt = ++attempts_](absl::StatusOr<std::string> answer) {
    if (!answer.ok()) answer = internal::OwnCopy(answer.status());
    {
      internal::MutexLock lock(&inbox->mutex);
      if (attempt >= inbox->first) inbox->answers.emplace_back(attempt, std::move(answer));
    }
    inbox->changed.NotifyOne();
  };
  transport->Call(address, std::move(message), receive);
}

std::deque<std::pair<int64_t, absl::StatusOr<std::string>>> Caller::Await(absl::Duration timeout) {
  internal::MutexLock lock(&inbox_->mutex);
  if (inbox_->answers.empty() && !inbox_->is_woken)
    inbox_->changed.WaitFor(&inbox_->mutex, timeout);
  inbox_->is_woken = false;
  return std::exchange(inbox_->answers, {});
}

absl::StatusOr<Response> Caller::Send(Transport* transport, const std::string& address,
                                      const Request& request, Patience patience, Check check) {
  constexpr absl::Duration kMaxSilence = absl::Seconds(4);
  {
    internal::MutexLock lock(&inbox_->mutex);
    inbox_->first = attempts_ + 1;
    inbox_->answers.clear();
  }
  internal::RetryBackoff backoff(absl::Milliseconds(1), absl::Milliseconds(50));
  absl::Status last_error;
  for (absl::Duration next_attempt = -absl::InfiniteDuration();;) {
    if (next_attempt <= MonotonicNow()) {
      Attempt(transport, address, EncodeMessage(request));
      next_attempt = MonotonicNow() + patience.silence;
      if (patience.silence < kMaxSilence) patience.silence *= 2;
    }
    for (const auto& [attempt, answer] :
         Await(std::min(next_attempt - MonotonicNow(), patience.check_interval))) {
      Response response = {Verdict::kBusy};
      const absl::Status valid = answer.ok() ? DecodeMessage(*answer, &response) : absl::OkStatus();
      if (!valid.ok()) return Response{Verdict::kRefused, valid};
      if (response.verdict != Verdict::kBusy) return response;
      if (attempt != attempts_) continue;
      last_error = answer.status();
      next_attempt = MonotonicNow() + backoff.Next();
    }
    EVENTLOG_RETURN_IF_ERROR(check(last_error));
  }
}

void Caller::Wake() {
  internal::MutexLock lock(&inbox_->mutex);
  inbox_->is_woken = true;
  inbox_->changed.NotifyOne();
}

}  // namespace eventlog::inline v1::remote
