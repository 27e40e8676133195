#include "remote/client/client_handles.h"

#include <ranges>
#include <utility>

namespace eventlog::inline v1::remote {

using internal::MutexLock;

HandleId ClientHandles::NewId(std::shared_ptr<ReadySignal> signal) {
  MutexLock lock(&mutex_);
  handles_.emplace(++last_id_, Handle{std::move(signal)});
  return last_id_;
}

void ClientHandles::AddConsumer(ConsumerImage image) {
  MutexLock lock(&mutex_);
  Handle& handle = handles_.at(image.id);
  handle.image = std::move(image);
}

void ClientHandles::AddWorker(HandleId id, const ShareConsumerOptions& options) {
  MutexLock lock(&mutex_);
  handles_.at(id).image = options;
}

void ClientHandles::Remove(HandleId id) {
  MutexLock lock(&mutex_);
  const auto removed = handles_.extract(id);
  if (removed.empty() || std::holds_alternative<std::monostate>(removed.mapped().image)) return;
  released_handles_.insert(id);
}

bool ClientHandles::Update(HandleId id, const ConsumerReply& reply) {
  MutexLock lock(&mutex_);
  ConsumerImage& image = std::get<ConsumerImage>(handles_.at(id).image);
  if (reply.places > image.places.size() + reply.changed_places.size()) return false;
  if (!image.member.member_id.empty()) image.member.generation = reply.member.generation;
  image.places.resize(reply.places);
  for (const auto& [index, place] : reply.changed_places) {
    if (index >= reply.places) return false;
    image.places[index] = place;
  }
  return true;
}

ConsumerImage ClientHandles::ImageOf(HandleId consumer) {
  MutexLock lock(&mutex_);
  return std::get<ConsumerImage>(handles_.at(consumer).image);
}

absl::Status ClientHandles::FailureOf(HandleId id) {
  MutexLock lock(&mutex_);
  const auto found = handles_.find(id);
  return found == handles_.end() ? absl::OkStatus() : internal::OwnCopy(found->second.failure);
}

// --- Jobs

void ClientHandles::AddJobs(const std::vector<Holding>& holdings) {
  MutexLock lock(&mutex_);
  for (const Holding& holding : holdings) {
    Held& held = held_[holding.holder] = {holding, {}};
    for (const auto& job : std::exchange(held.holding.jobs, {})) {
      held.deliveries[job.offset] = job.deliveries;
    }
  }
}

void ClientHandles::ForgetJob(const JobRef& job) {
  MutexLock lock(&mutex_);
  const auto found = held_.find(job.holder);
  if (found == held_.end()) return;
  found->second.deliveries.erase(job.offset);
  if (found->second.deliveries.empty()) held_.erase(found);
}

bool ClientHandles::LetGo(ShareHolder holder) {
  MutexLock lock(&mutex_);
  return held_.erase(holder) > 0 && released_holders_.insert(holder).second;
}

// --- The session

Releases ClientHandles::pending_releases() {
  constexpr int kMaxPerMessage = 10'000;
  Releases releases;
  MutexLock lock(&mutex_);
  for (const auto id : std::views::take(released_holders_, kMaxPerMessage))
    releases.holders.push_back(id);
  for (const auto id : std::views::take(released_handles_, kMaxPerMessage))
    releases.handles.push_back(id);
  return releases;
}

void ClientHandles::ConfirmReleases(const Releases& releases) {
  if (releases.empty()) return;
  MutexLock lock(&mutex_);
  for (const ShareHolder holder : releases.holders) released_holders_.erase(holder);
  for (const HandleId handle : releases.handles) released_handles_.erase(handle);
}

void ClientHandles::Signal(const std::vector<HandleId>& ready) {
  MutexLock lock(&mutex_);
  for (const HandleId id : ready) {
    if (const auto found = handles_.find(id); found != handles_.end()) found->second.signal->Set();
  }
}

ClientImage ClientHandles::TakeImage() {
  MutexLock lock(&mutex_);
  ClientImage image = {.revoked = {revoked_.begin(), revoked_.end()}};
  for (const auto& [id, handle] : handles_) {
    if (!handle.failure.ok()) continue;
    if (const auto* const consumer = std::get_if<ConsumerImage>(&handle.image)) {
      image.consumers.push_back(*consumer);
    } else if (const auto* const worker = std::get_if<ShareConsumerOptions>(&handle.image)) {
      image.workers.emplace_back(id, *worker);
    }
  }
  for (const auto& [holder, held] : held_) {
    Holding& holding = image.holdings.emplace_back(held.holding);
    for (const auto& [offset, count] : held.deliveries) holding.jobs.push_back({offset, count});
  }
  released_holders_.clear();
  released_handles_.clear();
  return image;
}

void ClientHandles::Fail(Handle* handle, const absl::Status& failure) {
  constexpr std::size_t kMaxRevoked = 4096;
  if (!handle->failure.ok()) return;
  handle->failure = internal::OwnCopy(failure);
  handle->signal->Set();
  const auto* const consumer = std::get_if<ConsumerImage>(&handle->image);
  if (consumer == nullptr || consumer->options.group.empty()) return;
  revoked_.push_back(consumer->member);
  if (revoked_.size() > kMaxRevoked) revoked_.pop_front();
}

void ClientHandles::Fail(const Failures& failures) {
  MutexLock lock(&mutex_);
  for (const auto& [id, failure] : failures) {
    if (const auto found = handles_.find(id); found != handles_.end())
      Fail(&found->second, failure);
  }
  for (const auto& [id, handle] : handles_) handle.signal->Set();
}

void ClientHandles::LoseAll() {
  MutexLock lock(&mutex_);
  held_.clear();
  for (auto& [id, handle] : handles_) {
    const auto* const consumer = std::get_if<ConsumerImage>(&handle.image);
    if (consumer == nullptr || consumer->options.group.empty()) continue;
    Fail(&handle, LostGroup(consumer->options.group));
  }
}

void ClientHandles::Close() {
  MutexLock lock(&mutex_);
  for (const auto& [id, handle] : handles_) handle.signal->SetForGood();
}

}  // namespace eventlog::inline v1::remote
