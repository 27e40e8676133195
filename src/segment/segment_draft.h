// A new segment file that is written sequentially under a temporary name. Once it is synced, it can
// be renamed to replace older files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/file_system.h"
#include "format/record_batch.h"
#include "format/segment_header.h"

namespace eventlog::inline v1::internal {

// Every method returns the errors of the file system. After an error the draft cannot be continued.
class SegmentDraft {
 public:
  // `path` is the final name.
  SegmentDraft(FileSystem* file_system, std::string path);

  // Creates the file, replacing any that an earlier process left behind.
  absl::Status Start(const SegmentHeader& header);
  // Appends to the file. Small writes are buffered to save system calls.
  absl::Status Write(std::string_view bytes);
  absl::Status Write(const SealedBatch& batch);
  // Makes everything durable and closes the file, which keeps its temporary name.
  absl::Status Finish();
  // Removes the file. May be called at any time before the rename.
  absl::Status Discard();

  const std::string& path() const { return path_; }
  const std::string& temporary_path() const { return temporary_path_; }
  // The current size, which is also the position of the next batch.
  int64_t position() const { return position_; }

 private:
  absl::Status WriteOut();

  FileSystem* const file_system_;
  const std::string path_;
  const std::string temporary_path_;
  std::unique_ptr<File> file_;
  std::string unwritten_;  // buffered bytes, which end at position_
  int64_t position_ = 0;
};

}  // namespace eventlog::inline v1::internal
