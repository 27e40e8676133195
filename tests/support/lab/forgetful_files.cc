#include "support/lab/forgetful_files.h"

#include <utility>

#include "eventlog/status_macros.h"

namespace eventlog::test {

class ForgetfulFiles::ForgetfulFile final : public ForwardingFile {
 public:
  ForgetfulFile(std::unique_ptr<File> inner, const ForgetfulFiles* files, std::string path)
      : ForwardingFile(std::move(inner)), files_(files), path_(std::move(path)) {}

  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override {
    if (files_->forgets_("WriteAt", path_)) return absl::OkStatus();
    return ForwardingFile::WriteAt(offset, pieces);
  }
  absl::Status SyncData() override {
    return files_->forgets_("SyncData", path_) ? absl::OkStatus() : ForwardingFile::SyncData();
  }

 private:
  const ForgetfulFiles* const files_;
  const std::string path_;
};

absl::StatusOr<std::unique_ptr<File>> ForgetfulFiles::OpenFile(const std::string& path, Open how) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, ForwardingFiles::OpenFile(path, how));
  return std::make_unique<ForgetfulFile>(std::move(file), this, path);
}

}  // namespace eventlog::test
