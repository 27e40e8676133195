#include "multiprocess/guest/guest_worker.h"

#include "base/error.h"

namespace eventlog::inline v1::internal::multiprocess {

// The request is not retried: if the response is lost, the next owner redelivers the jobs.
absl::StatusOr<std::vector<GuestJob>> GuestWorker::Take() {
  EVENTLOG_RETURN_IF_ERROR(registration_->Check());
  EVENTLOG_RETURN_IF_ERROR(link_->failure());
  if (!link_->has_owner()) return std::vector<GuestJob>();
  OwnerLink::Wait wait(link_, WaitPolicy::kForPoll);
  HeldJobs* const held = consumers_->jobs();
  const int64_t claims = held->claims();
  const TakeJobs request = {registration_->id(), consumers_->NewTakeNumber()};
  // Clear the flag before the request, so that a notification that arrives during it is not lost.
  registration_->SetHasJobs(false);
  bool has_begun = false;
  absl::StatusOr<Reply> reply = link_->Ask(request, 0, &wait, [&] {
    held->BeginTake();  // not earlier, because Ask may wait for the next owner
    has_begun = true;
    return absl::OkStatus();
  });
  const bool has_response = reply.ok() && reply->response.has_value();
  const bool is_held = has_response && held->Add(claims, options_, reply->response->jobs);
  if (has_begun) held->EndTake();
  if (is_held) {
    if (reply->response->has_more) registration_->SetHasJobs(true);
    EVENTLOG_RETURN_IF_ERROR(reply->response->status);
    return std::move(reply->response->jobs);
  }
  consumers_->Abandon(request.number);
  registration_->SetHasJobs(true);
  if (!reply.ok() && ReasonOf(reply.status()) != ErrorReason::kTimedOut) return reply.status();
  return std::vector<GuestJob>();
}

bool GuestWorker::has_updates() const {
  return !registration_->Check().ok() || !link_->failure().ok() ||
         (registration_->has_jobs() && link_->has_owner());
}

}  // namespace eventlog::inline v1::internal::multiprocess
