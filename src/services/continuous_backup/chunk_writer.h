// Uploads chunks in parallel.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "continuous_backup/object_format.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::internal {

// How many chunks a caller collects for one call of ChunkWriter::Put.
inline constexpr std::size_t kChunksPerUpload = 8;

struct NewChunk {
  NewChunk(int64_t after_point, std::string its_bytes)
      : ref(RefOfChunk(after_point, its_bytes)), bytes(std::move(its_bytes)) {}

  ChunkRef ref;
  std::string bytes;
  bool is_stored = false;
};

// Thread-safe.
class ChunkWriter {
 public:
  ChunkWriter(ObjectStore* store, std::size_t parallelism)
      : store_(store), parallelism_(parallelism) {}

  // Uploads the chunks that are not stored, and marks each success even if another upload fails.
  absl::Status Put(std::vector<NewChunk>* chunks);
  // Makes all later uploads fail with Cancelled.
  void Cancel() { is_cancelled_.store(true); }

  ObjectStore* store() const { return store_; }
  std::size_t parallelism() const { return parallelism_; }
  int64_t uploaded_bytes() const { return uploaded_bytes_.load(); }

 private:
  ObjectStore* const store_;
  const std::size_t parallelism_;
  std::atomic<bool> is_cancelled_{false};
  std::atomic<int64_t> uploaded_bytes_{0};
};

}  // namespace eventlog::inline v1::internal
