#include "cli/progress.h"

#include <stdio.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "cli/table.h"
#include "eventlog/clock.h"
#include "fmt/format.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr int64_t kLargeInputBytes = int64_t{64} << 20;
constexpr absl::Duration kShowDelay = absl::Seconds(1);
constexpr absl::Duration kInterval = absl::Milliseconds(200);
constexpr int kBarColumns = 24;
// The terminal control sequence that moves the cursor to the start of the line and erases the line.
constexpr char kErase[] = "\r\033[K";

std::string Seconds(absl::Duration duration) {
  const int64_t seconds = absl::ToInt64Seconds(duration);
  return seconds < 60 ? fmt::format("{} s", seconds)
                      : fmt::format("{} min {:02} s", seconds / 60, seconds % 60);
}

void Write(const std::string& text) {
  fputs(text.c_str(), stderr);
  fflush(stderr);
}

}  // namespace

Progress::Progress(Work work, bool wanted) : work_(std::move(work)) {
  // If the thread cannot be started, the operation runs without a progress bar.
  if (wanted && isatty(STDERR_FILENO) != 0)
    static_cast<void>(thread_.Start("eventlog-cli", [this] { Draw(); }));
}

Progress::~Progress() {
  if (!thread_.joinable()) return;
  {
    internal::MutexLock lock(&mutex_);
    ended_ = true;
    ended_changed_.NotifyAll();
  }
  thread_.Join();
}

void Progress::Draw() {
  Clock* const clock = Clock::System();
  const absl::Duration start = clock->Monotonic();
  bool drawn = false;
  internal::MutexLock lock(&mutex_);
  do {  // even if the work has ended before this thread was scheduled
    const absl::Duration elapsed = clock->Monotonic() - start;
    if (work_.total >= kLargeInputBytes || elapsed >= kShowDelay) {
      Write(kErase + Line(work_, done_.load(std::memory_order_relaxed), elapsed));
      drawn = true;
    }
    if (!ended_) ended_changed_.WaitFor(&mutex_, kInterval);
  } while (!ended_);
  if (drawn) Write(kErase);
}

std::string Progress::Line(const Work& work, int64_t done, absl::Duration elapsed) {
  if (work.total <= 0) {
    return fmt::format("{}: {}, {} so far", work.what, HumanBytes(work.size_bytes),
                       Seconds(elapsed));
  }
  // Cap the progress at 100%, because the files may have grown since `total` was computed.
  const double part = std::min(1.0, static_cast<double>(done) / static_cast<double>(work.total));
  const auto filled = static_cast<std::size_t>(part * kBarColumns);
  std::string line = fmt::format(
      "{} [{}{}] {:3.0f}% of {}", work.what, std::string(filled, '#'),
      std::string(kBarColumns - filled, '.'), part * 100,
      work.unit.empty() ? HumanBytes(work.total) : fmt::format("{} {}", work.total, work.unit));
  if (part > 0 && elapsed >= kShowDelay) {
    line += fmt::format(", {} left", Seconds(elapsed * (1 / part - 1)));
  }
  return line;
}

}  // namespace eventlog::inline v1::cli
