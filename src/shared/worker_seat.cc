#include "shared/worker_seat.h"

#include "base/error.h"

namespace eventlog::inline v1::internal::shared {

// The request is not repeated: jobs whose answer is lost are handed out again by the next owner.
absl::StatusOr<std::vector<GuestJob>> GuestWorker::Take() {
  EVENTLOG_RETURN_IF_ERROR(seat_->Check());
  EVENTLOG_RETURN_IF_ERROR(link_->failure());
  if (!link_->has_owner()) return std::vector<GuestJob>();
  OwnerLink::Wait wait(link_, Patience::kOfPoll);
  const int64_t claims = seats_->jobs()->claims();
  const TakeJobs request = {seat_->id(), seats_->NewTakeNumber()};
  seat_->SetHasJobs(false);  // first, because news may overtake the answer
  absl::StatusOr<Reply> reply = link_->Ask(request, 0, &wait);
  const bool is_answered = reply.ok() && reply->answer.has_value();
  if (is_answered && seats_->jobs()->Add(claims, options_, reply->answer->jobs)) {
    if (reply->answer->has_more) seat_->SetHasJobs(true);
    EVENTLOG_RETURN_IF_ERROR(reply->answer->status);
    return std::move(reply->answer->jobs);
  }
  seats_->Abandon(request.number);
  seat_->SetHasJobs(true);
  if (!reply.ok() && ReasonOf(reply.status()) != ErrorReason::kTimedOut) return reply.status();
  return std::vector<GuestJob>();
}

bool GuestWorker::has_news() const {
  return !seat_->Check().ok() || !link_->failure().ok() ||
         (seat_->has_jobs() && link_->has_owner());
}

}  // namespace eventlog::inline v1::internal::shared
