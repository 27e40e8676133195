#include "engine/append/partitioned_records.h"

#include <algorithm>
#include <tuple>

#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {

void PartitionedRecords::Add(const TopicState& topic, int32_t partition,
                             const ProducerRecord& record, std::size_t element) {
  places_.push_back({{topic.id(), partition}, places_.size(), element, &topic, &record});
}

std::vector<WritePart> PartitionedRecords::Parts() {
  std::sort(places_.begin(), places_.end(), [](const Place& a, const Place& b) {
    return std::tie(a.partition_key, a.index) < std::tie(b.partition_key, b.index);
  });
  sorted_.reserve(places_.size());
  for (const Place& place : places_) sorted_.push_back(*place.record);
  std::vector<WritePart> parts;
  for (std::size_t begin = 0, end = 0; begin < places_.size(); begin = end) {
    const auto key = places_[begin].partition_key;
    while (end < places_.size() && places_[end].partition_key == key) ++end;
    parts.push_back({places_[begin].topic->partition(key.second),
                     absl::MakeConstSpan(sorted_).subspan(begin, end - begin)});
  }
  return parts;
}

void PartitionedRecords::AddTo(Expectations* expectations,
                               absl::Span<const WritePart> parts) const {
  std::size_t index = 0;
  for (const WritePart& part : parts) {
    for (std::size_t i = 0; i < part.records.size(); ++i) {
      const Place& place = places_[index++];
      expectations->Add(*place.topic, place.partition_key.second, part.records, i, place.element);
    }
  }
}

std::vector<RecordMetadata> PartitionedRecords::Metadata(absl::Span<const WritePart> parts,
                                                         const LogMoment& now) const {
  std::vector<RecordMetadata> metadata(places_.size());
  std::size_t sorted = 0;
  for (const WritePart& part : parts) {
    for (std::size_t i = 0; i < part.records.size() && sorted < places_.size(); ++i) {
      metadata[places_[sorted++].index] = part.MetadataOfRecord(i, now);
    }
  }
  return metadata;
}

}  // namespace eventlog::inline v1::internal
