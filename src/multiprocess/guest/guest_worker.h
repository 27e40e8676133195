// A guest's share consumer, which acquires every job from the owner.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "engine/sharing.h"
#include "eventlog/share_consumer.h"
#include "multiprocess/guest/consumer_registry.h"
#include "multiprocess/guest/owner_link.h"

namespace eventlog::inline v1::internal::multiprocess {

class GuestWorker final : public WorkerRegistration {
 public:
  // The pointers must outlive this object.
  GuestWorker(OwnerLink* link, ConsumerRegistry* consumers,
              std::unique_ptr<ConsumerRegistry::Registration> consumer,
              ShareConsumerOptions options)
      : link_(link),
        consumers_(consumers),
        registration_(std::move(consumer)),
        options_(std::move(options)) {}

  absl::StatusOr<std::vector<GuestJob>> Take() override;
  bool has_updates() const override;
  WaitSet* waiters() override { return registration_->waiters(); }

 private:
  OwnerLink* const link_;
  ConsumerRegistry* const consumers_;
  const std::unique_ptr<ConsumerRegistry::Registration> registration_;
  const ShareConsumerOptions options_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
