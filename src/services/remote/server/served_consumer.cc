#include "remote/server/served_consumer.h"

#include <utility>

#include "client/handle_access.h"

namespace eventlog::inline v1::remote {

ServedConsumer::ServedConsumer(Consumer consumer, const ConsumerOptions& options,
                               std::function<void()> on_ready)
    : group_(options.group),
      is_exclusive_(options.assignor == Assignor::kExclusive),
      on_ready_(std::move(on_ready)),
      consumer_(std::move(consumer)) {}

ServedConsumer::~ServedConsumer() {
  internal::MutexLock lock(&mutex_);
  StopWatching();
}

bool ServedConsumer::OnNotify(internal::Wakeups* /*wakeups*/) {
  on_ready_();
  return false;
}

void ServedConsumer::StopWatching() {
  for (internal::WaitSet* const set : std::exchange(watched_, {})) set->Remove(this);
}

absl::StatusOr<ConsumerReply> ServedConsumer::Use(
    absl::FunctionRef<absl::Status(Consumer&, ConsumerReply*)> method) {
  internal::MutexLock lock(&mutex_);
  StopWatching();
  ConsumerReply reply;
  reply.status = method(consumer_, &reply);
  const ErrorReason reason = ReasonOf(reply.status);
  if (reason == ErrorReason::kClosed || reason == ErrorReason::kNotLeader) return reply.status;
  internal::ConsumerState& state = *internal::HandleAccess::State(consumer_);
  reply.member = consumer_.GroupMetadata();
  std::vector<ConsumerPlace> places = state.Places();
  reply.places = places.size();
  for (std::size_t i = 0; i < places.size(); ++i) {
    const bool is_known = i < sent_places_.size() && sent_places_[i] == places[i];
    if (!is_known) reply.changed_places.emplace_back(i, places[i]);
  }
  sent_places_ = std::move(places);
  if (!state.has_updates()) watched_ = state.WaitSets(/*with_partitions=*/true);
  for (internal::WaitSet* const set : watched_) set->Add(this);
  reply.has_updates = watched_.empty() || state.has_updates();
  return reply;
}

}  // namespace eventlog::inline v1::remote
