#include "backup/open_segments.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/process.h"
#include "catalog/topic_config.h"
#include "segment/list_segments.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int kListings = 3;  // of a partition whose listed segments are deleted

}  // namespace

SegmentOpener::SegmentOpener(const CutSource& source)
    : source_(source), descriptors_(std::min(kMaxOpen, DescriptorLimit() / 8)) {}

bool SegmentOpener::IsSelected(const PartitionKey& key) const {
  return key.first >= source_.first_new_topic_id || source_.short_lived.contains(key);
}

std::vector<PartitionCut*> SegmentOpener::Select(Partitions* partitions) const {
  std::vector<PartitionCut*> selected;
  for (auto& [key, partition] : *partitions) {
    if (IsSelected(key)) selected.push_back(&partition);
  }
  std::stable_sort(selected.begin(), selected.end(), [](const auto* one, const auto* other) {
    return one->listed.size() < other->listed.size();
  });
  return selected;
}

absl::StatusOr<bool> SegmentOpener::OpenListed(PartitionCut* partition) {
  const auto is_listed = [partition](const SegmentName& name) {
    return std::ranges::find(partition->listed, name) != partition->listed.end();
  };
  descriptors_ +=
      std::erase_if(partition->open, [&](const auto& each) { return !is_listed(each.first); });
  if (partition->listed.size() - partition->open.size() > descriptors_) return true;
  bool has_all = true;
  for (const SegmentName& name : partition->listed) {
    auto file = OpenSegment(source_.file_system, *partition, name);
    if (absl::IsNotFound(file.status())) {
      has_all = false;
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(file);
    if (partition->open.emplace(name, *std::move(file)).second) --descriptors_;
  }
  return has_all;
}

absl::Status SegmentOpener::OpenBeforeCut() {
  EVENTLOG_ASSIGN_OR_RETURN(const LogMetadataFiles metadata,
                            ReadMetadataFiles(source_.file_system, source_.log_directory));
  EVENTLOG_ASSIGN_OR_RETURN(opened_, CheckpointedPartitions(source_.log_directory, metadata));
  std::erase_if(opened_, [&](const auto& each) {
    // The cut may include the end of an erasure, and must then not contain the erased events.
    return !IsSelected(each.first) ||
           IsManaged(FindCatalogTopic(metadata.catalog, each.first.first)->configs);
  });
  const auto list = [this](PartitionCut* partition) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(partition->listed,
                              ListSegments(source_.file_system, partition->directory));
    return absl::OkStatus();
  };
  for (auto& [key, partition] : opened_) EVENTLOG_RETURN_IF_ERROR(list(&partition));
  for (PartitionCut* const partition : Select(&opened_)) {
    for (int i = 1;; ++i) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_all, OpenListed(partition));
      if (has_all || i == kListings) break;
      EVENTLOG_RETURN_IF_ERROR(list(partition));
    }
  }
  return absl::OkStatus();
}

absl::Status SegmentOpener::OpenAfterCut(LogCut* cut) {
  for (auto& [key, opened] : opened_) {
    const auto partition = cut->partitions.find(key);
    if (partition == cut->partitions.end()) continue;
    partition->second.listed = std::move(opened.listed);
    partition->second.open = std::move(opened.open);
  }
  for (PartitionCut* const partition : Select(&cut->partitions)) {
    EVENTLOG_RETURN_IF_ERROR(
        AddNewSegments(source_.file_system, partition->directory, &partition->listed));
    EVENTLOG_RETURN_IF_ERROR(OpenListed(partition));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
