// Reads a key summary (format/key_summary_file.h). Its header and segment table stay in memory; its
// filter stays only while a KeyIndexCache holds it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "format/key_summary_file.h"
#include "io/file_cache.h"
#include "segment/key_index_cache.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Errors of every method: NotFound (no such file); DataLoss (kCorruptData): the file
// is corrupt, or was replaced after Open.
class KeySummary {
 public:
  static absl::StatusOr<std::shared_ptr<const KeySummary>> Open(FileCache* files, std::string path,
                                                                uint64_t identity_seed);

  const std::string& path() const { return path_; }
  const KeySummaryHeader& header() const { return header_; }
  // Returns the directory_hash of the key index of each segment that the summary covers, newest
  // first.
  const std::vector<uint64_t>& table() const { return table_; }

  // Returns false if the summary's key filter proves that none of its segments contains the key.
  // Returns true if the filter is not in memory. After enough such calls, the filter is loaded if
  // it fits into `cache`, which may be null.
  absl::StatusOr<bool> MayHave(const KeyHash& key, KeyIndexCache* cache) const
      EVENTLOG_LOCKS(mutex_);
  // Frees the in-memory key filter. Call it once a newer summary has replaced this one.
  void DropFilter(KeyIndexCache* cache) const;
  // Calls `visit` for each segment that may contain the key, newest first, until it returns false.
  // The caller must check that the entry's age is below table().size().
  absl::Status Find(const KeyHash& key, absl::FunctionRef<bool(const SummarySlot&)> visit) const;
  // Reads and verifies consecutive pages.
  absl::Status ReadPages(uint64_t first, absl::Span<KeySummaryPage> pages) const;

  // Reads the records that entries list. Neighboring records share one read. Not thread-safe.
  class RecordCursor {
   public:
    // All summaries that are passed to one cursor must outlive it.
    absl::StatusOr<SummaryRecord> At(const KeySummary& summary, uint64_t number);

   private:
    const KeySummary* summary_ = nullptr;  // null unless pages_ is valid
    uint64_t first_page_ = 0;              // among the record pages
    std::vector<KeySummaryPage> pages_;
  };

 private:
  struct Filter : KeyIndexCache::Entry {
    // The filter is split into small allocations, to avoid fragmenting the heap.
    static constexpr uint64_t kChunkPages = 128;
    std::vector<std::vector<KeySummaryPage>> chunks;
  };

  KeySummary(FileCache* files, std::string path) : files_(files), path_(std::move(path)) {}

  int64_t filter_bytes() const {
    return static_cast<int64_t>(header_.filter_pages() * sizeof(KeySummaryPage));
  }
  absl::Status LoadFilter(KeyIndexCache* cache) const EVENTLOG_LOCKS(mutex_);
  // Reads the page that holds the first entry greater than or equal to `entry`, and returns its
  // index among the entry pages.
  absl::StatusOr<uint64_t> Seek(uint64_t entry, KeySummaryPage* page) const;

  FileCache* const files_;
  const std::string path_;
  KeySummaryHeader header_;
  std::vector<uint64_t> table_;
  mutable Mutex mutex_;
  mutable std::weak_ptr<const Filter> filter_ ABSL_GUARDED_BY(mutex_);
  // Number of lookups made without the filter since it was last loaded.
  mutable int64_t unfiltered_lookups_ ABSL_GUARDED_BY(mutex_) = 0;
  mutable bool was_loaded_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
