#include "inspect/current_file.h"

#include <string>
#include <utility>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

absl::StatusOr<std::string> ReadLetter(FileSystem* files, const std::string& path) {
  std::string letter = "?";
  EVENTLOG_ASSIGN_OR_RETURN(const auto file, files->OpenFile(path, FileSystem::Open::kReadOnly));
  EVENTLOG_RETURN_IF_ERROR(file->ReadAt(0, absl::MakeSpan(letter)).status());
  return letter;
}

TEST_CASE("CurrentFile returns the current contents even if the writer reuses the replaced file",
          "[inspect]") {
  MemoryFileSystem disk;
  const auto write = [&disk](const std::string& path, std::string_view letter) {
    auto file = *disk.OpenFile(path, FileSystem::Open::kCreateNew);
    REQUIRE(file->WriteAt(0, {letter}).ok());
    return file;
  };
  const auto first = write("/catalog", "a");
  FaultFileSystem files(&disk);
  bool is_first_read = true;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "ReadAt" || !std::exchange(is_first_read, false)) return absl::OkStatus();
    // The file that the reader has open is replaced, and is reused for the version after the next.
    REQUIRE(disk.Rename("/catalog", "/spare").ok());
    write("/catalog", "b");
    return first->WriteAt(0, {"c"});
  });
  CurrentFile<std::string> current(&files, "/catalog", ReadLetter);
  REQUIRE(current.Refresh().ok());
  CHECK(current.contents() == "b");
  REQUIRE(disk.Rename("/spare", "/catalog").ok());
  REQUIRE(current.Refresh().ok());
  CHECK(current.contents() == "c");
}

}  // namespace
}  // namespace eventlog::inspect
