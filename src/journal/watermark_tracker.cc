#include "journal/watermark_tracker.h"

#include <algorithm>
#include <vector>

#include "format/watermark_note.h"

namespace eventlog::inline v1::internal {

void WatermarkSource::TrackUntil(int64_t end_offset) {
  if (tracker_ == nullptr) return;
  MutexLock lock(&tracker_->mutex_);
  until_ = end_offset;
  if (!is_tracked_) {
    noted_ = collected_ = high_watermark_->load(std::memory_order_acquire);
    place_ = tracker_->tracked_.insert(tracker_->tracked_.end(), this);
    is_tracked_ = true;
    tracker_->is_empty_.store(false, std::memory_order_release);
  }
  if (noted_ >= until_) tracker_->Remove(this);
}

void WatermarkSource::StopTracking() {
  if (tracker_ == nullptr) return;
  MutexLock lock(&tracker_->mutex_);
  if (is_tracked_) tracker_->Remove(this);
}

void WatermarkTracker::Remove(WatermarkSource* source) {
  tracked_.erase(source->place_);
  source->is_tracked_ = false;
  is_empty_.store(tracked_.empty(), std::memory_order_release);
}

bool WatermarkTracker::HasUnnoted(const WatermarkSource* except) const {
  if (is_empty_.load(std::memory_order_acquire)) return false;
  MutexLock lock(&mutex_);
  return std::any_of(tracked_.begin(), tracked_.end(), [except](const WatermarkSource* source) {
    return source != except &&
           source->high_watermark_->load(std::memory_order_acquire) > source->noted_;
  });
}

bool WatermarkTracker::CollectTracked(GroupBuilder* group) {
  std::vector<NotedWatermark> watermarks;
  {
    MutexLock lock(&mutex_);
    for (WatermarkSource* source : tracked_) {
      source->collected_ = source->high_watermark_->load(std::memory_order_acquire);
      if (source->collected_ <= source->noted_) continue;
      watermarks.push_back({source->topic_id_, source->partition_, source->collected_});
    }
  }
  if (!watermarks.empty()) AddWatermarkNote(watermarks, group);
  return !watermarks.empty();
}

void WatermarkTracker::OnWritten() {
  MutexLock lock(&mutex_);
  for (auto next = tracked_.begin(); next != tracked_.end();) {
    WatermarkSource* const source = *next++;
    source->noted_ = source->collected_;
    if (source->noted_ >= source->until_) Remove(source);
  }
}

}  // namespace eventlog::inline v1::internal
