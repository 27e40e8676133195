#include "lab/crew.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/time/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::test {

Crew::Crew(LogOptions options, uint64_t seed, Begin begin)
    : options_(std::move(options)), begin_(std::move(begin)), dice_(seed) {}

Crew::~Crew() {
  for (std::size_t place = 0; place < kSize; ++place) Kill(place);
}

std::string Crew::Run(int take_overs) {
  for (std::size_t place = 0; place < kSize; ++place) Start(place);
  AwaitSteps();
  while (wrong_.empty() && take_overs_ < take_overs && processes_ + kSize <= kMostProcesses) {
    absl::SleepFor(absl::Microseconds(dice_.Below(20'000)));
    const std::vector<std::size_t> ended = Disturb();
    AwaitSteps();  // so it is a guest that takes over, and no new process
    for (const std::size_t place : ended) Start(place);
    AwaitSteps();
  }
  for (std::size_t place = 0; place < kSize && wrong_.empty(); ++place) LetClose(place);
  return wrong_;
}

void Crew::Start(std::size_t place) {
  Place* const own = &(*places_)[place];
  own->leaves.store(false);
  const std::size_t process = processes_++;
  children_[place] = fork();
  EVENTLOG_ASSERT(children_[place] >= 0);
  if (children_[place] != 0) return;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const absl::Status worked = Work(own, process);
  if (!worked.ok()) worked.ToString().copy(own->error.data(), own->error.size() - 1);
  _exit(worked.ok() ? 0 : 1);
}

absl::Status Crew::Work(Place* place, std::size_t process) {
  LogOptions options = options_;
  options.shared = true;
  options.lock_timeout = absl::Minutes(1);  // a busy machine may hold up the first owner
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(std::move(options)));
  {
    EVENTLOG_ASSIGN_OR_RETURN(const Step step, begin_(&log, process));
    for (; !place->leaves.load(); ++place->steps) EVENTLOG_RETURN_IF_ERROR(step());
  }
  return log.Close();
}

std::size_t Crew::FindOwner() const {
  pid_t owner = 0;
  std::ifstream(options_.directory + "/lock") >> owner;
  const auto* const found = std::find(children_.begin(), children_.end(), owner);
  return owner == 0 ? kSize : static_cast<std::size_t>(found - children_.begin());
}

std::vector<std::size_t> Crew::Disturb() {
  const std::size_t owner = FindOwner();
  if (owner == kSize) return {};
  const uint64_t how = dice_.Below(8);
  if (how == 0) {
    const std::size_t guest = (owner + 1 + dice_.Below(kSize - 1)) % kSize;
    Kill(guest);
    return {guest};
  }
  ++take_overs_;
  how == 1 ? LetClose(owner) : Kill(owner);
  if (how < 6) return {owner};
  std::size_t next = FindOwner();
  for (int looks = 0; next == kSize && looks < 10'000; ++looks, next = FindOwner()) {
    absl::SleepFor(absl::Microseconds(100));
  }
  if (next == kSize) return {owner};
  absl::SleepFor(absl::Microseconds(dice_.Below(5'000)));
  Kill(next);
  return {owner, next};
}

void Crew::Kill(std::size_t place) {
  if (children_[place] == 0) return;
  ++kills_;
  kill(children_[place], SIGKILL);
  int status = 0;
  waitpid(std::exchange(children_[place], 0), &status, 0);
  if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL) NoteEnd(place, status);
}

void Crew::LetClose(std::size_t place) {
  (*places_)[place].leaves.store(true);
  int status = 0;
  waitpid(std::exchange(children_[place], 0), &status, 0);
  if (status != 0) NoteEnd(place, status);
}

void Crew::AwaitSteps() {
  constexpr int64_t kSteps = 2;  // the first one may have begun before
  const absl::Time end = absl::Now() + absl::Minutes(2);
  for (std::size_t place = 0; place < kSize; ++place) {
    const std::atomic<int64_t>& steps = (*places_)[place].steps;
    const int64_t enough = steps.load() + kSteps;
    while (wrong_.empty() && children_[place] != 0 && steps.load() < enough) {
      absl::SleepFor(absl::Microseconds(200));
      if (absl::Now() > end) wrong_ = fmt::format("process {} stands still", children_[place]);
      int status = 0;
      if (waitpid(children_[place], &status, WNOHANG) <= 0) continue;
      children_[place] = 0;
      NoteEnd(place, status);
    }
  }
}

void Crew::NoteEnd(std::size_t place, int status) {
  if (!wrong_.empty()) return;
  wrong_ = fmt::format("a process has ended with status {}, after {} take-overs: {}", status,
                       take_overs_, (*places_)[place].error.data());
}

}  // namespace eventlog::test
