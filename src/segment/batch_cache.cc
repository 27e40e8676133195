#include "segment/batch_cache.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "format/record.h"
#include "format/record_views.h"
#include "format/records_access.h"

namespace eventlog::inline v1::internal {
namespace {

// Once cached batches have been requested this many times, their records are decoded into views
// that later readers share.
constexpr int kRequestsBeforeViews = 3;
constexpr uint64_t kAnyTime = UINT64_MAX;

// Returns the memory that the batches use: their stored bytes, their decompressed contents, and the
// StoredBatch objects.
int64_t BytesOf(const std::vector<StoredBatch>& run) {
  int64_t bytes = 0;
  for (const StoredBatch& batch : run) {
    bytes += batch.header.batch_bytes() + static_cast<int64_t>(sizeof batch);
    if (batch.records.data() != batch.stored.data() + kBatchHeaderBytes) {
      bytes += static_cast<int64_t>(batch.records.size());
    }
  }
  return bytes;
}

// Returns the header's record count, capped at the number of records that can fit, because the
// header may disagree with the records.
std::size_t RecordCount(const StoredBatch& batch) {
  return std::min(static_cast<std::size_t>(std::max(batch.header.record_count, 0)),
                  batch.records.size() / kMinRecordBytes);
}

int64_t ViewsBytesOf(const std::vector<StoredBatch>& run) {
  std::size_t bytes = 0;
  for (const StoredBatch& batch : run) {
    bytes += sizeof(std::vector<RecordView>) + RecordCount(batch) * sizeof(RecordView);
  }
  return static_cast<int64_t>(bytes);
}

// Returns views of all records of the batch, or none if the records do not match the header, their
// offsets do not increase, or one may be addressed. Readers therefore copy views unchecked.
std::vector<RecordView> ViewsOf(const StoredBatch& batch) {
  const std::size_t count = RecordCount(batch);
  std::vector<RecordView> views(count);
  std::string_view left = batch.records;
  RecordView* end = views.data() + count;
  const absl::Status status = ViewRecords(
      {nullptr, batch.header.base_offset, batch.header.base_timestamp_ms},
      {batch.header.base_offset, batch.header.next_offset()}, &left, views.data(), &end);
  if (!status.ok() || !left.empty() || end != views.data() + count) return {};
  const auto falls = [](const RecordView& a, const RecordView& b) {
    return a.offset() >= b.offset();
  };
  if (std::adjacent_find(views.begin(), views.end(), falls) != views.end()) return {};
  if (std::any_of(views.begin(), views.end(), RecordsAccess::MayBeAddressed)) return {};
  return views;
}

}  // namespace

BatchCache::BatchViews BatchCache::MakeViews(const Run& run) {
  BatchViews views;
  views.reserve(run.batches.size());
  for (const StoredBatch& batch : run.batches) views.push_back(ViewsOf(batch));
  return views;
}

void BatchCache::Append(const Hit& hit, std::size_t first, std::vector<StoredBatch>* batches) {
  for (std::size_t i = first; i < hit.run->batches.size(); ++i) {
    const StoredBatch& batch = hit.run->batches[i];
    absl::Span<const RecordView> views;
    if (hit.views != nullptr) views = (*hit.views)[i];
    batches->push_back({batch.header, batch.position, batch.stored, batch.records, hit.run, views});
  }
}

bool BatchCache::Find(uint64_t segment, int64_t position, std::vector<StoredBatch>* batches) {
  Hit hit = LookUp({segment, position});
  if (hit.run == nullptr) return false;
  const auto& run = hit.run->batches;
  const auto first = std::lower_bound(
      run.begin(), run.end(), position,
      [](const StoredBatch& batch, int64_t wanted) { return batch.position < wanted; });
  if (first->position != position) return false;
  if (hit.wants_views) hit.views = KeepViews(hit, MakeViews(*hit.run));
  Append(hit, static_cast<std::size_t>(first - run.begin()), batches);
  return true;
}

BatchCache::Hit BatchCache::LookUp(const Place& place) {
  MutexLock lock(&mutex_);
  auto found = entries_.upper_bound(place);
  if (found == entries_.begin()) return {};
  --found;
  Entry& entry = found->second;
  if (found->first.first != place.first || entry.run->batches.back().position < place.second) {
    return {};
  }
  again_.splice(again_.begin(), entry.again() ? again_ : once_, entry.lru_position);
  if (!entry.again()) once_bytes_ -= entry.bytes;
  ++entry.requests;
  entry.used = ++request_clock_;
  const BatchViews& views = entry.run->views;
  const bool wants_views =
      entry.requests >= kRequestsBeforeViews && views.empty() && HasRoomForViews(entry);
  return {found->first, entry.run, views.empty() ? nullptr : &views, wants_views};
}

bool BatchCache::HasRoomForViews(const Entry& entry) const {
  int64_t room = capacity_bytes_ - bytes_;
  for (const std::list<Place>* list : {&once_, &again_}) {
    for (auto place = list->rbegin(); place != list->rend(); ++place) {
      const Entry& other = entries_.find(*place)->second;
      if (room >= entry.run->views_bytes || other.used >= entry.added) break;
      if (other.run.use_count() == 1) room += other.bytes;
    }
  }
  return room >= entry.run->views_bytes;
}

const BatchCache::BatchViews* BatchCache::KeepViews(const Hit& hit, BatchViews views) {
  const int64_t bytes = hit.run->views_bytes;
  Runs dropped;
  MutexLock lock(&mutex_);
  const auto entry = entries_.find(hit.place);
  if (entry == entries_.end() || entry->second.run != hit.run) return nullptr;
  if (!hit.run->views.empty()) return &hit.run->views;  // another thread built them first
  if (!HasRoomForViews(entry->second)) return nullptr;
  const uint64_t added = entry->second.added;
  while (bytes_ + bytes > capacity_bytes_) {
    EVENTLOG_ASSERT(DropOldest(false, added, &dropped) || DropOldest(true, added, &dropped));
  }
  bytes_ += bytes;
  entry->second.bytes += bytes;
  hit.run->views = std::move(views);
  return &hit.run->views;
}

void BatchCache::Add(uint64_t segment, std::vector<StoredBatch> run,
                     std::vector<StoredBatch>* batches) {
  EVENTLOG_ASSERT(!run.empty());
  const Place place = {segment, run.front().position};
  const int64_t bytes = BytesOf(run);
  const int64_t views_bytes = ViewsBytesOf(run);
  const auto kept = std::make_shared<Run>(Run{std::move(run), views_bytes});
  Append({place, kept}, 0, batches);
  Runs dropped;
  MutexLock lock(&mutex_);
  Keep(place, kept, bytes, &dropped);
}

void BatchCache::Keep(const Place& place, const std::shared_ptr<Run>& run, int64_t bytes,
                      Runs* dropped) {
  if (const auto present = entries_.find(place); present != entries_.end()) {
    // This position is already cached: another thread read it concurrently, or the segment has
    // grown since. Keep whichever entry has more batches.
    if (present->second.run->batches.size() >= run->batches.size()) return;
    Drop(present, dropped);
  }
  if (!EvictFor(bytes, dropped)) return;
  once_.push_front(place);
  ++request_clock_;
  entries_[place] = {run, bytes, 1, request_clock_, request_clock_, once_.begin()};
  bytes_ += bytes;
  once_bytes_ += bytes;
}

bool BatchCache::EvictFor(int64_t bytes, Runs* dropped) {
  if (bytes > capacity_bytes_) return false;
  while (bytes_ + bytes > capacity_bytes_) {
    const bool again = once_bytes_ <= capacity_bytes_ / 4;
    if (!DropOldest(again, kAnyTime, dropped) && !DropOldest(!again, kAnyTime, dropped))
      return false;
  }
  return true;
}

bool BatchCache::DropOldest(bool again, uint64_t used_before, Runs* dropped) {
  const std::list<Place>& list = again ? again_ : once_;
  for (auto place = list.rbegin(); place != list.rend(); ++place) {
    const auto entry = entries_.find(*place);
    // The remaining runs in the list were used even more recently.
    if (entry->second.used >= used_before) return false;
    // Skip runs that a reader holds. A use count of 1 is reliable here, because new references are
    // created only under the lock.
    if (entry->second.run.use_count() > 1) continue;
    Drop(entry, dropped);
    return true;
  }
  return false;
}

void BatchCache::Drop(Entries::iterator entry, Runs* dropped) {
  bytes_ -= entry->second.bytes;
  if (!entry->second.again()) once_bytes_ -= entry->second.bytes;
  (entry->second.again() ? again_ : once_).erase(entry->second.lru_position);
  dropped->push_back(std::move(entry->second.run));
  entries_.erase(entry);
}

int64_t BatchCache::bytes() const {
  MutexLock lock(&mutex_);
  return bytes_;
}

}  // namespace eventlog::inline v1::internal
