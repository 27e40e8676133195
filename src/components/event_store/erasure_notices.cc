#include "event_store/erasure_notices.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::event_store_internal {

void ErasureNotices::Add(const Erasure& erasure, const Notice& notice) {
  Notice& known = erasure.tag.empty() ? streams[erasure.stream] : tags[erasure.tag];
  known = {std::max(known.position, notice.position), std::min(known.deadline, notice.deadline)};
}

void ErasureNotices::AddAll(const ErasureNotices& other) {
  for (const auto& [stream, notice] : other.streams) Add({.stream = stream}, notice);
  for (const auto& [tag, notice] : other.tags) Add({.tag = tag}, notice);
}

bool ErasureNotices::Include(const EventView& event) const {
  const auto erases = [&event](const Notices& notices, std::string_view name) {
    const auto notice = notices.find(name);
    return notice != notices.end() && notice->second.position > event.position();
  };
  bool includes = erases(streams, event.stream());
  if (tags.empty()) return includes;
  for (const std::string_view tag : event.tags()) includes = includes || erases(tags, tag);
  return includes;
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

bool UnfinishedErasures::Include(const EventView& event) const {
  return std::any_of(layers_.begin(), layers_.end(),
                     [&event](const auto& layer) { return layer->Include(event); });
}

ErasureNotices UnfinishedErasures::All() const {
  ErasureNotices all;
  for (const auto& layer : layers_) all.AddAll(*layer);
  return all;
}

}  // namespace eventlog::inline v1::event_store_internal
