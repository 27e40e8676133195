#include "event_store/erasure_notices.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::event_store_internal {

absl::Time RemovalStart(absl::Time time, absl::Time deadline) {
  // Without time to wait, as in Erase, the caller normally removes the events itself.
  if (deadline <= time) return time + absl::Seconds(1);
  const absl::Duration allowed = deadline - time;
  return deadline - std::max(allowed / 10, std::min(allowed / 2, absl::Minutes(1)));
}

void ErasureNotices::Add(const Erasure& erasure, const Notice& notice) {
  Notice& known = erasure.tag.empty() ? streams[erasure.stream] : tags[erasure.tag];
  known = {std::max(known.position, notice.position), std::min(known.deadline, notice.deadline),
           std::min(known.start, notice.start)};
}

void ErasureNotices::AddAll(const ErasureNotices& other) {
  for (const auto& [stream, notice] : other.streams) Add({.stream = stream}, notice);
  for (const auto& [tag, notice] : other.tags) Add({.tag = tag}, notice);
}

int64_t ErasureNotices::NoticeOf(const EventView& event) const {
  const auto find = [](const Notices& notices, std::string_view name) {
    const auto notice = notices.find(name);
    return notice == notices.end() ? kStartPosition : notice->second.position;
  };
  int64_t last = find(streams, event.stream());
  if (!tags.empty()) {
    for (const std::string_view tag : event.tags()) last = std::max(last, find(tags, tag));
  }
  return last > event.position() ? last : kStartPosition;
}

std::vector<Erasure> ErasureNotices::DueAt(absl::Time time) const {
  std::vector<Erasure> due;
  for (const auto& [stream, notice] : streams) {
    if (notice.deadline <= time) due.push_back({.stream = stream});
  }
  for (const auto& [tag, notice] : tags) {
    if (notice.deadline <= time) due.push_back({.tag = tag});
  }
  return due;
}

absl::Time ErasureNotices::FirstDeadline() const {
  absl::Time first = absl::InfiniteFuture();
  for (const Notices* const notices : {&streams, &tags}) {
    for (const auto& [name, notice] : *notices) first = std::min(first, notice.deadline);
  }
  return first;
}

void UnfinishedErasures::Add(ErasureNotices added) {
  if (added.size() == 0) return;
  for (; !layers_.empty() && layers_.back()->size() <= 2 * added.size(); layers_.pop_back()) {
    added.AddAll(*layers_.back());
  }
  layers_.push_back(std::make_shared<const ErasureNotices>(std::move(added)));
}

void UnfinishedErasures::Finish(int64_t position) {
  ErasureNotices rest = All();
  for (auto* const notices : {&rest.streams, &rest.tags}) {
    std::erase_if(*notices, [&](const auto& each) { return each.second.position <= position; });
  }
  layers_.clear();
  Add(std::move(rest));
}

int64_t UnfinishedErasures::NoticeOf(const EventView& event) const {
  int64_t last = kStartPosition;
  for (const auto& layer : layers_) last = std::max(last, layer->NoticeOf(event));
  return last;
}

absl::Time UnfinishedErasures::FirstStart() const {
  absl::Time first = absl::InfiniteFuture();
  for (const auto& layer : layers_) {
    for (const auto* const notices : {&layer->streams, &layer->tags}) {
      for (const auto& [name, notice] : *notices) first = std::min(first, notice.start);
    }
  }
  return first;
}

ErasureNotices UnfinishedErasures::All() const {
  ErasureNotices all;
  for (const auto& layer : layers_) all.AddAll(*layer);
  return all;
}

}  // namespace eventlog::inline v1::event_store_internal
