// A share consumer of a guest, which asks the owner for each job.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "engine/sharing.h"
#include "eventlog/share_consumer.h"
#include "shared/owner_link.h"
#include "shared/seats.h"

namespace eventlog::inline v1::internal::shared {

class GuestWorker final : public WorkerSeat {
 public:
  // The pointers must outlive this object.
  GuestWorker(OwnerLink* link, Seats* seats, std::unique_ptr<Seats::Seat> seat,
              ShareConsumerOptions options)
      : link_(link), seats_(seats), seat_(std::move(seat)), options_(std::move(options)) {}

  absl::StatusOr<std::vector<GuestJob>> Take() override;
  bool has_news() const override;
  WaitSet* waiters() override { return seat_->waiters(); }

 private:
  OwnerLink* const link_;
  Seats* const seats_;
  const std::unique_ptr<Seats::Seat> seat_;
  const ShareConsumerOptions options_;
};

}  // namespace eventlog::inline v1::internal::shared
