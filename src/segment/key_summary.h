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
  // The directory hashes of its segments' key indexes, newest first.
  const std::vector<uint64_t>& table() const { return table_; }

  // False if the filter proves that no segment contains the key. True also if the filter is not in
  // memory; repeated calls load it if it fits into `cache`, which may be null.
  absl::StatusOr<bool> MayHave(const KeyHash& key, KeyIndexCache* cache) const;
  // Frees the filter, once the summary is superseded.
  void DropFilter(KeyIndexCache* cache) const;
  // Calls `visit` with the age of each segment that may contain the key, newest first, until it
  // returns false. The caller must check the age against the size of the table.
  absl::Status Find(const KeyHash& key, absl::FunctionRef<bool(std::size_t age)> visit) const;
  // Reads and verifies consecutive pages.
  absl::Status ReadPages(uint64_t first, absl::Span<KeySummaryPage> pages) const;

 private:
  struct Filter : KeyIndexCache::Entry {
    static constexpr uint64_t kChunkPages = 128;  // small allocations do not fragment the heap
    std::vector<std::vector<KeySummaryPage>> chunks;
  };

  KeySummary(FileCache* files, std::string path) : files_(files), path_(std::move(path)) {}

  int64_t filter_bytes() const {
    return static_cast<int64_t>(header_.filter_pages() * sizeof(KeySummaryPage));
  }
  absl::Status LoadFilter(KeyIndexCache* cache) const;
  // Reads the page at which the entries from `entry` on begin, and returns its number.
  absl::StatusOr<uint64_t> Seek(uint64_t entry, KeySummaryPage* page) const;

  FileCache* const files_;
  const std::string path_;
  KeySummaryHeader header_;
  std::vector<uint64_t> table_;
  mutable Mutex mutex_;
  mutable std::weak_ptr<const Filter> filter_ ABSL_GUARDED_BY(mutex_);
  mutable int64_t unfiltered_lookups_ ABSL_GUARDED_BY(mutex_) = 0;  // since the last load
  mutable bool was_loaded_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
