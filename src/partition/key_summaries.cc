#include "partition/key_summaries.h"

#include <algorithm>
#include <set>
#include <string>

#include "base/error.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

// A merge starts when this many consecutive segments have no summary.
constexpr std::size_t kMinMergedSegments = 8;
constexpr std::size_t kMaxMergedSegments = 32;
// A merge also includes the next older summary or segment if that covers at most this many times as
// many segments as the inputs chosen so far. Summary sizes therefore grow geometrically.
constexpr std::size_t kSummarySizeRatio = 4;
constexpr std::size_t kMaxMergeInputs = 64;
constexpr std::size_t kMergeStepEntries = 1 << 19;

bool IsMergeable(const KeyCoverage& coverage, const SegmentRange& range) {
  return range.summary != nullptr || coverage.segments[range.begin]->Keys()->is_prepared();
}

// Finds the oldest sequence of segments without a summary that is long enough to merge. Returns it
// as a half-open range of indexes into coverage.ranges, which is empty if there is none.
std::pair<std::size_t, std::size_t> FindUncoveredRun(const KeyCoverage& coverage) {
  std::size_t begin = coverage.ranges.size();
  std::size_t end = begin;
  while (begin > 0 && end - begin < kMaxMergedSegments) {
    const SegmentRange& range = coverage.ranges[begin - 1];
    const bool continues = range.summary == nullptr && IsMergeable(coverage, range);
    if (!continues && end - begin >= kMinMergedSegments) break;
    --begin;
    if (!continues) end = begin;
  }
  return {end - begin >= kMinMergedSegments ? begin : end, end};
}

// Returns the inputs of the next merge, or an empty span if no merge is due.
absl::Span<const SegmentRange> PlanMerge(const KeyCoverage& coverage) {
  const absl::Span<const SegmentRange> ranges = coverage.ranges;
  for (const SegmentRange& range : ranges) {
    // Rebuild a summary if at least half of its segments were deleted or compacted, to reclaim the
    // space of their entries.
    if (range.summary != nullptr && 2 * range.size() <= range.summary->table().size()) {
      return {&range, 1};
    }
  }
  auto [begin, end] = FindUncoveredRun(coverage);
  if (begin == end) return {};
  for (std::size_t size = end - begin; end < ranges.size() && end - begin < kMaxMergeInputs;
       ++end) {
    const SegmentRange& older = ranges[end];
    if (!IsMergeable(coverage, older) || older.size() > kSummarySizeRatio * size ||
        size + older.size() > kMaxSummarySegments) {
      break;
    }
    size += older.size();
  }
  return ranges.subspan(begin, end - begin);
}

std::shared_ptr<const KeySummary> SummaryAt(const KeyCoverage& coverage, const std::string& path) {
  for (const SegmentRange& range : coverage.ranges) {
    if (range.summary != nullptr && range.summary->path() == path) return range.summary;
  }
  return nullptr;
}

}  // namespace

std::shared_ptr<const KeyCoverage> KeySummaries::Coverage() {
  bool reloaded = false;
  std::shared_ptr<const KeyCoverage> coverage = Refresh(&reloaded);
  if (reloaded && coverage->ranges.size() >= kMinMergedSegments) request_merge_();
  return coverage;
}

std::shared_ptr<const KeyCoverage> KeySummaries::Refresh(bool* reloaded) {
  MutexLock lock(&mutex_);
  const uint64_t version = segments_->version();
  *reloaded = is_stale_ || coverage_->version != version;
  if (!*reloaded) return coverage_;
  if (coverage_ != nullptr) {
    for (const SegmentRange& range : coverage_->ranges) {
      // Close the cached descriptor, because the summary file may have been replaced or deleted.
      if (range.summary != nullptr) files_->Forget(range.summary->path());
    }
  }
  KeyCoverage loaded = {.version = version, .segments = segments_->segments(), .ranges = {}};
  for (std::size_t end = std::max<std::size_t>(loaded.segments.size(), 1) - 1; end > 0;) {
    end = loaded.ranges.emplace_back(LoadRange(loaded.segments, end)).begin;
  }
  if (coverage_ != nullptr && cache_ != nullptr) DropFilters(loaded);
  coverage_ = std::make_shared<const KeyCoverage>(std::move(loaded));
  is_stale_ = false;
  return coverage_;
}

void KeySummaries::DropFilters(const KeyCoverage& next) {
  std::set<const Segment*> uncovered;
  for (const SegmentRange& range : next.ranges) {
    if (range.summary == nullptr) uncovered.insert(next.segments[range.begin].get());
  }
  for (const SegmentRange& range : coverage_->ranges) {
    if (range.summary == nullptr) {
      Segment* const segment = coverage_->segments[range.begin].get();
      if (!uncovered.contains(segment)) segment->Keys()->DropFilter(cache_);
    } else if (SummaryAt(next, range.summary->path()) != range.summary) {
      range.summary->DropFilter(cache_);
    }
  }
}

// Loads the summary that is named after segments[end - 1], and returns the range of segments for
// which it is valid. If there is no valid summary, the range contains only that segment.
SegmentRange KeySummaries::LoadRange(const std::vector<std::shared_ptr<Segment>>& segments,
                                     std::size_t end) {
  const SegmentPlace& newest = segments[end - 1]->place();
  const auto summary = KeySummary::Open(
      files_, KeySummaryPath(newest.partition_directory, newest.name), newest.identity.Seed());
  if (!summary.ok() ||
      std::count(rejected_.begin(), rejected_.end(), (*summary)->header().table_hash) > 0) {
    return {end - 1, end};
  }
  std::size_t begin = end;
  for (const uint64_t directory_hash : (*summary)->table()) {
    if (begin == 0) break;
    const absl::StatusOr<KeyIndexHeader> index = segments[begin - 1]->Keys()->Header();
    if (!index.ok() || index->directory_hash != directory_hash) break;
    --begin;
  }
  if (begin == end) return {end - 1, end};
  // If the summary is unchanged, keep the existing object, because its filter may already be in
  // memory.
  const auto known = coverage_ != nullptr ? SummaryAt(*coverage_, (*summary)->path()) : nullptr;
  const bool is_same = known != nullptr && known->table() == (*summary)->table();
  return {begin, end, is_same ? known : *summary};
}

void KeySummaries::Reject(const KeySummary& summary, const absl::Status& error) {
  Exclude(summary, error);
  request_merge_();
}

void KeySummaries::Exclude(const KeySummary& summary, const absl::Status& error) {
  MutexLock lock(&mutex_);
  is_stale_ = true;
  // Remember the summary as unusable, unless a merge has deleted its file and it cannot be loaded
  // again anyway.
  const bool is_deleted =
      absl::IsNotFound(error) &&
      !files_->file_system()->OpenFile(summary.path(), FileSystem::Open::kReadOnly).ok();
  if (!is_deleted) rejected_.push_back(summary.header().table_hash);
}

bool KeySummaries::Merge() {
  MutexLock merge_lock(&merge_mutex_);
  if (stopped_) return false;
  const uint64_t version = segments_->version();
  if (builder_ == nullptr) {
    bool reloaded = false;
    const std::shared_ptr<const KeyCoverage> coverage = Refresh(&reloaded);
    const absl::Span<const SegmentRange> inputs = PlanMerge(*coverage);
    if (inputs.empty()) return false;
    auto created = KeySummaryBuilder::Create(files_, coverage->segments, inputs);
    if (!created.ok()) return segments_->version() != version;
    builder_ = *std::move(created);
    planned_version_ = version;
  }
  const absl::StatusOr<bool> done = builder_->Step(kMergeStepEntries);
  if (done.ok() && !*done) return true;
  const std::unique_ptr<KeySummaryBuilder> ended = std::move(builder_);
  if (const KeySummary* const failed = ended->failed_input()) {
    Exclude(*failed, done.status());
    // Retry only if the input was corrupt or missing. After an I/O error, a retry could rebuild and
    // reject the same summary endlessly.
    if (IsDamage(done.status()) || absl::IsNotFound(done.status())) return true;
  }
  return (done.ok() && Install(*ended)) || segments_->version() != planned_version_;
}

bool KeySummaries::Install(const KeySummaryBuilder& built) {
  files_->Forget(built.path());
  {
    MutexLock lock(&mutex_);
    std::erase(rejected_, built.table_hash());
    is_stale_ = true;
  }
  bool reloaded = false;
  const std::shared_ptr<const KeyCoverage> coverage = Refresh(&reloaded);
  // Delete all summary files that are no longer in use, including any left by a crash.
  const std::string directory = ParentDirectory(built.path());
  const auto names = files_->file_system()->List(directory);
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    if (!name.ends_with(kKeySummarySuffix)) continue;
    const std::string path = directory + "/" + name;
    if (SummaryAt(*coverage, path) != nullptr) continue;
    RemoveIfExists(files_->file_system(), path).IgnoreError();
    files_->Forget(path);
  }
  const std::shared_ptr<const KeySummary> installed = SummaryAt(*coverage, built.path());
  return installed != nullptr && installed->header().table_hash == built.table_hash();
}

void KeySummaries::Stop() {
  MutexLock merge_lock(&merge_mutex_);
  stopped_ = true;
  if (builder_ != nullptr) {
    RemoveIfExists(files_->file_system(), builder_->path() + std::string(kTemporarySuffix))
        .IgnoreError();
  }
  builder_.reset();
}

}  // namespace eventlog::inline v1::internal
