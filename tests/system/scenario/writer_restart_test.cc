// Tests a reader whose writer restarts in the middle of a call.
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "support/catch.h"
#include "support/forwarding_files.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

thread_local std::function<void()> before_read;

class HookedFiles final : public ForwardingFiles {
 public:
  HookedFiles() : ForwardingFiles(FileSystem::Posix()) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    auto file = ForwardingFiles::OpenFile(path, how);
    if (!file.ok()) return file;
    return std::make_unique<HookedFile>(*std::move(file));
  }

 private:
  struct HookedFile final : ForwardingFile {
    using ForwardingFile::ForwardingFile;
    absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
      if (before_read) before_read();
      return ForwardingFile::ReadAt(offset, to);
    }
  };
};

TEST_CASE("a restart of the writer during a poll is not reported as a truncation", "[scenario]") {
  const int interrupted_read = GENERATE(range(0, 6));
  Place place(World::kDirectory);
  const auto restart_and_append = [&] {
    auto log = Log::Open(place.options());
    return log.ok() && log->OpenTopic("t")->Append({.value = "x"}).ok() && log->Close().ok();
  };
  REQUIRE(restart_and_append());
  HookedFiles files;
  Log reader = OpenLog({.directory = place.options().directory,
                        .open_mode = OpenMode::kReadOnly,
                        .file_system = &files,
                        .tuning = {.cache_bytes = 0}});
  const auto advance = [&] { return restart_and_append() && reader.RunMaintenance().ok(); };
  auto consumer = reader.NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  std::size_t delivered = 0;
  const auto poll = [&] {
    CHECK(consumer->Poll(absl::ZeroDuration(), &records) == absl::OkStatus());
    delivered += records.size();
  };
  poll();
  REQUIRE(advance());

  std::future<bool> advanced;
  before_read = [&, reads = 0]() mutable {
    if (reads++ != interrupted_read) return;
    advanced = std::async(std::launch::async, advance);
    advanced.wait_for(std::chrono::milliseconds(500));  // this read may hold a lock
  };
  poll();
  before_read = nullptr;
  REQUIRE((advanced.valid() ? advanced.get() : advance()));
  poll();
  CHECK(delivered == 3);
}

}  // namespace
}  // namespace eventlog::test
