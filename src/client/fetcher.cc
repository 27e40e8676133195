#include "client/fetcher.h"

#include <algorithm>

#include "base/callback_scope.h"
#include "format/addressed_key.h"
#include "format/record_views.h"
#include "format/records_access.h"

namespace eventlog::inline v1::internal {
namespace {

// Selects the records of one batch to deliver: at most `count` records with offsets in `range`.
struct Wanted {
  ViewedBatch batch;
  OffsetRange range;
  std::size_t count = 0;
};

// Decodes records from the front of *left, removes their bytes from *left, and appends a view of
// each to *records.
absl::Status AppendDecoded(const Wanted& wanted, std::string_view* left,
                           std::vector<RecordView>* records) {
  const std::size_t before = records->size();
  records->resize(before + wanted.count);
  RecordView* end = records->data() + records->size();
  absl::Status status =
      ViewRecords(wanted.batch, wanted.range, left, records->data() + before, &end);
  records->resize(static_cast<std::size_t>(end - records->data()));
  return status;
}

// Like AppendDecoded, for a batch whose records are already decoded: copies them from `views`.
// Clears *left once all records in the wanted range have been appended.
void AppendCopies(const Wanted& wanted, absl::Span<const RecordView> views, std::string_view* left,
                  std::vector<RecordView>* records) {
  const auto before = [](const RecordView& view, int64_t offset) { return view.offset() < offset; };
  const auto from = std::lower_bound(views.begin(), views.end(), wanted.range.begin, before);
  const auto end = std::lower_bound(from, views.end(), wanted.range.end, before);
  const auto to = from + std::min(end - from, static_cast<std::ptrdiff_t>(wanted.count));
  const auto copied = records->insert(records->end(), from, to);
  std::for_each(copied, records->end(), [&wanted](RecordView& view) {
    RecordsAccess::SetSource(&view, wanted.batch.source);
  });
  if (to == end) *left = {};
}

// Removes the addressed records from `begin` on, except those of `group`, which get their own keys.
[[gnu::cold]] void KeepOwn(const std::string* group, std::size_t begin,
                           std::vector<RecordView>* records) {
  std::size_t kept = begin;
  for (std::size_t i = begin; i < records->size(); ++i) {
    RecordView view = (*records)[i];
    if (const std::optional<AddressedKey> addressed = DecodeAddressedKey(view.key())) {
      if (group == nullptr || addressed->group != *group) continue;
      RecordsAccess::SetKey(&view, addressed->key);
    }
    (*records)[kept++] = view;
  }
  records->resize(kept);
}

bool MayHaveAddressed(absl::Span<const RecordView> records) {
  return std::any_of(records.begin(), records.end(), RecordsAccess::MayBeAddressed);
}

void Filter(const std::function<bool(const RecordView&)>& filter, std::size_t begin,
            std::vector<RecordView>* records) {
  const CallbackScope in_filter;
  const auto first = records->begin() + static_cast<std::ptrdiff_t>(begin);
  records->erase(std::remove_if(first, records->end(),
                                [&filter](const RecordView& view) { return !filter(view); }),
                 records->end());
}

}  // namespace

void PartitionFetcher::SetPosition(int64_t offset) {
  if (position_ == offset && position_epoch_ == partition()->leader_epoch()) return;
  position_ = offset;
  position_epoch_ = IsAheadOfFollower(offset) ? -1 : partition()->leader_epoch();
  Forget();
}

bool PartitionFetcher::has_updates() const {
  if (!position_.has_value() || !topic()->CheckNotDeleted().ok()) return true;
  if (*position_ > partition()->high_watermark()) return !IsAheadOfFollower(*position_);
  return position_epoch_ != partition()->leader_epoch() ||
         *position_ < std::min(end(), visible_end());
}

bool PartitionFetcher::IsHidden(const BatchHeader& header) const {
  if ((header.attributes & (kTransactional | kControlBatch)) == 0) return false;
  if ((header.attributes & kControlBatch) != 0) return true;
  const Transactions& transactions = partition()->transactions();
  if (skips_uncommitted_) return transactions.IsOpen(header) || transactions.IsAborted(header);
  return isolation_level_ == IsolationLevel::kReadCommitted && transactions.IsAborted(header);
}

absl::StatusOr<bool> PartitionFetcher::Fetch(const FetchLimits& limits,
                                             std::vector<RecordView>* records, RecordPins* pins) {
  EVENTLOG_RETURN_IF_ERROR(topic()->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(CheckPosition());
  if (caught_up()) return false;
  // Deliver the buffered batches first, because reading may block or fail. They must not outlive a
  // deletion or an erasure of their records.
  if (*position_ < partition()->log_start_offset() ||
      rewrite_version_ != partition()->segment_set().rewrite_version()) {
    DropBatches();
  }
  if (batches_.empty()) EVENTLOG_RETURN_IF_ERROR(FillBatches(limits.fetch_bytes));
  // Every transaction below the limit is already known to be committed or aborted.
  const int64_t until = std::min(until_.value_or(INT64_MAX), limit());
  const int64_t before = *position_;
  FetchLimits left = limits;
  absl::Status status;
  while (current_ < batches_.size() && left.max_records > 0 && *position_ < until) {
    const StoredBatch& batch = batches_[current_];
    if (!IsHidden(batch.header)) {
      const std::size_t delivered = records->size();
      status = DeliverRecords(batch, until, left, records, pins);
      if (!status.ok()) break;
      left.max_records -= records->size() - delivered;
      if (!left_.empty()) break;
    }
    position_ = std::max(*position_, std::min(batch.header.next_offset(), until));
    ++current_;
    if (current_ < batches_.size()) left_ = batches_[current_].records;
  }
  if (current_ == batches_.size() || *position_ >= until) DropBatches();
  if (*position_ == before) EVENTLOG_RETURN_IF_ERROR(status);
  return *position_ != before;  // if it advanced, the next call reports the error
}

// A new leader epoch means that the log was recovered. Records that were already read may have been
// truncated and replaced, so the buffered batches are discarded too.
absl::Status PartitionFetcher::CheckPosition() {
  const int32_t epoch = partition()->leader_epoch();
  if (epoch != position_epoch_ || *position_ > partition()->high_watermark()) {
    const bool is_ahead = IsAheadOfFollower(*position_);
    if (!is_ahead) EVENTLOG_RETURN_IF_ERROR(CheckNotTruncated(*position_, position_epoch_));
    position_epoch_ = is_ahead ? -1 : epoch;
    Forget();
  }
  return absl::OkStatus();
}

void PartitionFetcher::DropBatches() {
  batches_.clear();
  current_ = 0;
  left_ = {};
}

void PartitionFetcher::Forget() {
  DropBatches();
  cursor_ = {};
  fetch_bytes_ = kFirstFetchBytes;
}

absl::Status PartitionFetcher::FillBatches(int64_t max_bytes) {
  const int64_t bytes = std::min(fetch_bytes_, max_bytes);
  rewrite_version_ = partition()->segment_set().rewrite_version();
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(partition()->Read(*position_, bytes, &cursor_, &batches_));
    // Another thread may have published a newer epoch since CheckPosition. If its records were
    // delivered under the old epoch, the next check would report them as truncated.
    if (partition()->leader_epoch() == position_epoch_) break;
    EVENTLOG_RETURN_IF_ERROR(CheckPosition());
  }
  fetch_bytes_ = 2 * bytes;
  if (!batches_.empty()) left_ = batches_.front().records;
  return absl::OkStatus();
}

// Decodes records in chunks and filters each chunk afterwards. This keeps the decoding loop small
// and fast.
absl::Status PartitionFetcher::DeliverRecords(const StoredBatch& batch, int64_t until,
                                              const FetchLimits& limits,
                                              std::vector<RecordView>* records, RecordPins* pins) {
  constexpr std::size_t kChunk = 32;
  const BatchSource* const source =
      pins->AddSource({topic()->name(), number(), batch.header.leader_epoch});
  const std::size_t before = records->size();
  Wanted wanted = {{source, batch.header.base_offset, batch.header.base_timestamp_ms},
                   {*position_, until}};
  const auto most = static_cast<std::size_t>(std::max(batch.header.record_count, 1));
  std::string_view left = left_;
  absl::Status status;
  while (records->size() < before + limits.max_records && status.ok() && !left.empty()) {
    const std::size_t chunk_begin = records->size();
    wanted.count = before + limits.max_records - chunk_begin;
    if (batch.views.empty()) {
      wanted.count = std::min({wanted.count, kChunk, most});
      status = AppendDecoded(wanted, &left, records);
    } else {
      AppendCopies(wanted, batch.views, &left, records);
    }
    if (records->size() > chunk_begin) wanted.range.begin = records->back().offset() + 1;
    if (batch.views.empty() &&  // the BatchCache has no views of addressed records
        MayHaveAddressed({records->data() + chunk_begin, records->size() - chunk_begin})) {
      KeepOwn(share_group_, chunk_begin, records);
    }
    if (limits.filter != nullptr) Filter(*limits.filter, chunk_begin, records);
  }
  if (!status.ok()) records->resize(before);
  // Keep the batch's bytes alive only when a view points to them.
  if (records->size() > before) {
    pins->Pin(batch.pin);
  } else {
    pins->DropLastSource();
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  left_ = left;
  position_ = wanted.range.begin;
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
