// Caches the decoded contents of a file that another process may replace, such as the checkpoint.
// The file is decoded again only if it was replaced, so checking for changes costs three system
// calls regardless of the file size.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/file_system.h"
#include "eventlog/status_macros.h"
#include "format/preamble.h"

namespace eventlog::inline v1::inspect {

template <typename Contents>
class CurrentFile {
 public:
  // `read` reads and decodes the file.
  using Read = absl::StatusOr<Contents> (*)(FileSystem* file_system, const std::string& path);
  CurrentFile(FileSystem* file_system, std::string path, Read read)
      : file_system_(file_system), path_(std::move(path)), read_(read) {}

  // Reads the file if it was replaced since the last call. Returns the errors of `read`.
  absl::Status Refresh() {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string header, ReadHeader());
    if (header == header_) return absl::OkStatus();
    // The writer reuses the old file for its next replacement, so the header just read may belong
    // to contents that have not been renamed into place yet. If a second read returns the same
    // header, it really was published under this path.
    EVENTLOG_ASSIGN_OR_RETURN(const std::string again, ReadHeader());
    EVENTLOG_ASSIGN_OR_RETURN(contents_, read_(file_system_, path_));
    // If the two reads differ, the header may not match contents_. Do not cache it, so that the
    // next call reads the file again.
    header_ = again == header ? std::optional(header) : std::nullopt;
    ++version_;
    return absl::OkStatus();
  }
  // Returns the contents as of the last Refresh.
  const Contents& contents() const { return contents_; }
  // Increases whenever Refresh finds that the file was replaced. 0 before the first read.
  int64_t version() const { return version_; }

 private:
  // Reads the first bytes of the file. They identify its contents, because the header includes a
  // checksum of the rest of the file.
  absl::StatusOr<std::string> ReadHeader() const {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                              file_system_->OpenFile(path_, FileSystem::Open::kReadOnly));
    std::string header(internal::kMaxHeaderBytes, '\0');
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t bytes, file->ReadAt(0, absl::MakeSpan(header)));
    header.resize(bytes);
    return header;
  }

  FileSystem* const file_system_;
  const std::string path_;
  const Read read_;
  std::optional<std::string> header_;
  Contents contents_ = {};
  int64_t version_ = 0;
};

}  // namespace eventlog::inline v1::inspect
