// A catalog or checkpoint that another process may replace. It is decoded again only then, so a
// look costs three system calls, however large the file is.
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
  // `read` is ReadCatalog or ReadCheckpoint.
  using Read = absl::StatusOr<Contents> (*)(FileSystem* file_system, const std::string& path);
  CurrentFile(FileSystem* file_system, std::string path, Read read)
      : file_system_(file_system), path_(std::move(path)), read_(read) {}

  // Reads the file if it was replaced since the last call. Errors as `read`.
  absl::Status Refresh() {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string header, ReadHeader());
    if (header == header_) return absl::OkStatus();
    // The writer uses a replaced file again, so this header may be of one that is yet to come.
    // One that is found twice has been in its place.
    EVENTLOG_ASSIGN_OR_RETURN(const std::string again, ReadHeader());
    EVENTLOG_ASSIGN_OR_RETURN(contents_, read_(file_system_, path_));
    // It may be older than the contents. Then the next call reads them again.
    header_ = again == header ? std::optional(header) : std::nullopt;
    ++version_;
    return absl::OkStatus();
  }
  // What the last Refresh has found.
  const Contents& contents() const { return contents_; }
  // Rises whenever Refresh finds another file. 0: nothing was read yet.
  int64_t version() const { return version_; }

 private:
  // It has a hash of all the rest, and behind that of a catalog is the proof of its last change.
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
