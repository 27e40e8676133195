#include "io/file_watch.h"

#include <filesystem>
#include <string>

#include "absl/time/clock.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

TEST_CASE("FileWatch reports each change once, for the right directory", "[io]") {
  const test::TempDir directory;
  for (const char* const name : {"a", "b"}) std::filesystem::create_directory(directory / name);
  FileWatch watch;
  const int a = watch.Add(directory / "a");
  const int b = watch.Add(directory / "b");
  CHECK(watch.Add(directory / "none") == FileWatch::kMissing);
  CHECK(watch.HasChanged(FileWatch::kMissing));
  for (int i = 0; i < 3; ++i) {
    test::WriteFileText(directory / "b/file", "bytes");
    watch.Wait(absl::Minutes(1));
    CHECK_FALSE(watch.HasChanged(a));
    CHECK(watch.HasChanged(b));
    watch.Wait(absl::ZeroDuration());
    CHECK_FALSE(watch.HasChanged(b));
  }
}

TEST_CASE("FileWatch rate-limits wakeups under continuous writes", "[io]") {
  const test::TempDir directory;
  FileWatch watch;
  watch.Add(directory.path());
  const absl::Time begun = absl::Now();
  constexpr int kWaits = 20;
  for (int i = 0; i < kWaits; ++i) {
    test::WriteFileText(directory / "file", "bytes");
    watch.Wait(absl::Minutes(1));
  }
  CHECK(absl::Now() - begun >= (kWaits - 1) * FileWatch::kMinInterval);
}

}  // namespace
}  // namespace eventlog::internal
