#include "support/lab/kills.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <random>

#include "absl/time/clock.h"
#include "backup/backup.h"
#include "base/assert.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "support/lab/appenders.h"
#include "support/lab/random_work.h"
#include "support/lab/shared_facts.h"

namespace eventlog::test {
namespace {

constexpr int64_t kNumbersPerChild = 1'000'000;
constexpr absl::Duration kLongestLife = absl::Milliseconds(6);  // assuming a fast disk
constexpr absl::Duration kLongestLifeWithBackups = absl::Milliseconds(60);
constexpr int64_t kFactsWithRecords = 200;  // enough facts to include acknowledged appends

// Returns whether the fact records an attempt rather than its outcome.
bool IsAttempt(Fact::Kind kind) {
  switch (kind) {
    case Fact::Kind::kTopicTried:
    case Fact::Kind::kPartitionsTried:
    case Fact::Kind::kTopicDoomed:
    case Fact::Kind::kAppendTried:
    case Fact::Kind::kRefused:
    case Fact::Kind::kCommitTried:
    case Fact::Kind::kDeleteTried:
      return true;
    default:
      return false;
  }
}

class KillLoop {
 public:
  KillLoop(const KillOptions& options, KillStats* stats)
      : options_(options), stats_(stats), rng_(options.seed) {}

  std::string Run();

 private:
  absl::Status Open(Application* application, FileSystem* files, bool background_thread);
  void Work();
  void OnlyOpen();

  // A backup, and the number of facts that the child had reported at its start and its end.
  struct Copy {
    std::string directory = {};
    int64_t known = 0;
    int64_t tried = 0;
  };

  std::string KillDuring(void (KillLoop::*body)(), absl::Duration longest);
  bool LacksRecords() const;
  std::string BackUpAndKill(pid_t child, absl::Duration life);
  std::string VerifyBackups(const std::vector<Fact>& told);
  std::string Verify(const Copy& copy, const std::vector<Fact>& told);
  void AwaitFacts(int64_t count, absl::Duration longest) const;
  std::string RecoverAndVerify();
  int Below(int limit) { return static_cast<int>(rng_() % static_cast<uint64_t>(limit)); }

  const KillOptions options_;
  KillStats* const stats_;
  std::mt19937_64 rng_;  // each child reseeds its copy
  ManualClock clock_;
  Oracle oracle_;
  SharedFacts facts_;
  std::vector<Copy> copies_;  // backups taken while the last child ran
  int64_t kills_ = 0;
  bool is_created_ = false;                         // an Open is known to have succeeded
  absl::Duration opening_ = absl::Milliseconds(1);  // duration of the last Open
};

absl::Status KillLoop::Open(Application* application, FileSystem* files, bool background_thread) {
  LogOptions options = application->Options(files, options_.directory);
  if (options_.threads) {
    options.clock = Clock::System();
    options.background_thread = background_thread;
  }
  return application->Open(std::move(options));
}

// Runs in the child.
void KillLoop::Work() {
  Application application(&clock_, rng_(), [this](const Fact& fact) { facts_.Report(fact); });
  application.NumberFrom((kills_ + 1) * kNumbersPerChild);
  absl::Status status = Open(&application, options_.files, /*background_thread=*/true);
  if (!status.ok()) return facts_.Fail("recovery failed: " + status.ToString());
  facts_.Report({.kind = Fact::Kind::kTimePassed, .at = clock_.Monotonic()});  // marks the log open
  if (options_.threads) return AppendUntilKilled(application.log(), rng_(), kills_, &facts_);
  RandomWork work(&application, &rng_);
  status = work.MakeTopics();
  while (status.ok()) status = work.Operate();
  facts_.Fail(status.ToString());
}

void KillLoop::OnlyOpen() {
  Application application(&clock_, rng_(), [](const Fact&) {});
  const absl::Status status = Open(&application, options_.files, /*background_thread=*/true);
  if (!status.ok()) return facts_.Fail("recovery failed: " + status.ToString());
  facts_.Report({.kind = Fact::Kind::kTimePassed, .at = clock_.Monotonic()});
}

void KillLoop::AwaitFacts(int64_t count, absl::Duration longest) const {
  const absl::Duration end = Clock::System()->Monotonic() + longest;
  while (facts_.count() < count && facts_.failure().empty() && Clock::System()->Monotonic() < end) {
    usleep(50);
  }
}

// Returns whether half of the kills have passed without a record to verify. On a busy machine, each
// child can be killed before its first append.
bool KillLoop::LacksRecords() const {
  return 2 * kills_ >= options_.kills && oracle_.records_verified() == 0;
}

std::string KillLoop::BackUpAndKill(pid_t child, absl::Duration life) {
  const absl::Duration end = Clock::System()->Monotonic() + life;
  const auto kill_in_time = [&](int64_t) {
    if (Clock::System()->Monotonic() >= end) kill(child, SIGKILL);
    return absl::OkStatus();
  };
  while (Clock::System()->Monotonic() < end) {
    Copy copy = {fmt::format("{}-copy-{}", options_.directory, copies_.size()), facts_.count()};
    const absl::Status copied = internal::BackUp({.file_system = FileSystem::Posix(),
                                                  .log_directory = options_.directory,
                                                  .directory = copy.directory,
                                                  .on_copied = kill_in_time});
    copy.tried = facts_.count();
    if (copied.ok()) copies_.push_back(std::move(copy));
    // A backup may fail before a process has created the log, or if the log keeps changing.
    is_created_ |= copy.known > 0;
    const bool may_fail = (!is_created_ && absl::IsNotFound(copied)) || absl::IsUnavailable(copied);
    if (!copied.ok() && !may_fail) return "the backup failed: " + copied.ToString();
  }
  return "";
}

std::string KillLoop::VerifyBackups(const std::vector<Fact>& told) {
  std::string wrong;
  for (const Copy& copy : copies_) {
    if (wrong.empty()) wrong = Verify(copy, told);
    if (!wrong.empty()) return wrong + ", in " + copy.directory;
    std::filesystem::remove_all(copy.directory);
  }
  copies_.clear();
  return wrong;
}

// A backup must contain everything that existed when it started, and nothing that had not been
// attempted when it finished.
std::string KillLoop::Verify(const Copy& copy, const std::vector<Fact>& told) {
  std::filesystem::remove(internal::BackupMarkerPath(copy.directory));
  Application application(&clock_, /*seed=*/1, [](const Fact&) {});
  const absl::Status opened =
      application.Open(application.Options(FileSystem::Posix(), copy.directory));
  if (!opened.ok()) return "a backup cannot be opened: " + opened.ToString();
  // Records may have been appended and deleted during the backup.
  const auto is_deleted = [&application](const Fact& fact) {
    return fact.kind == Fact::Kind::kAppended &&
           fact.offset < application.MarksOf(fact.place).log_start_offset;
  };
  Oracle oracle = oracle_;
  bool has_other_topic = false;
  for (int64_t i = 0; i < copy.tried; ++i) {
    const Fact& fact = told[static_cast<std::size_t>(i)];
    if (i < copy.known || IsAttempt(fact.kind) || is_deleted(fact)) oracle.Learn(fact);
    has_other_topic |= i >= copy.known && fact.kind == Fact::Kind::kTopicTried;
  }
  ++stats_->backups;
  // The backup may contain either of two topics with the same name, and the oracle knows only one.
  if (has_other_topic) return "";
  const std::string wrong = oracle.Verify(application.log(), Crash::kKill, clock_.Monotonic());
  return wrong.empty() ? "" : "in a backup: " + wrong;
}

// Runs `body` in a child, kills it, and passes its facts to the oracle. Returns a violation if the
// child did not survive until the kill.
std::string KillLoop::KillDuring(void (KillLoop::*body)(), absl::Duration longest) {
  const uint64_t seed = rng_();
  const int facts = Below(4) == 0 ? 1 + Below(400) : 0;
  const absl::Duration life = longest * Below(1000) / 1000;
  const pid_t parent = getpid();
  const pid_t child = fork();
  EVENTLOG_ASSERT(child >= 0);
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    rng_.seed(seed);
    (this->*body)();
    while (facts_.failure().empty()) pause();
    _exit(1);
  }
  if (body == &KillLoop::Work && LacksRecords()) AwaitFacts(kFactsWithRecords, absl::Minutes(1));
  std::string wrong;
  if (options_.backups) {
    wrong = BackUpAndKill(child, life);
  } else {
    facts > 0 ? AwaitFacts(facts, longest) : absl::SleepFor(life);
  }
  int status = 0;
  const bool alive = options_.backups || waitpid(child, &status, WNOHANG) == 0;
  if (alive) {
    kill(child, SIGKILL);
    waitpid(child, &status, 0);
  }
  ++kills_;
  ++stats_->kills;
  const std::vector<Fact> told = facts_.Take();
  stats_->facts += static_cast<int64_t>(told.size());
  stats_->in_recovery += told.empty() ? 1 : 0;
  for (const Fact& fact : told) clock_.AdvanceTo(fact.at);
  if (wrong.empty()) wrong = VerifyBackups(told);
  if (!wrong.empty()) return wrong;
  for (const Fact& fact : told) oracle_.Learn(fact);
  if (!facts_.failure().empty()) return facts_.failure();
  if (alive && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) return "";
  return WIFSIGNALED(status) ? fmt::format("died of {}", strsignal(WTERMSIG(status))) : "exited";
}

std::string KillLoop::RecoverAndVerify() {
  FaultFileSystem files(FileSystem::Posix());
  Application application(&clock_, rng_(), [](const Fact&) {});
  const absl::Duration start = Clock::System()->Monotonic();
  const absl::Status opened = Open(&application, &files, /*background_thread=*/false);
  opening_ = Clock::System()->Monotonic() - start;
  if (!opened.ok()) return "recovery failed: " + opened.ToString();
  is_created_ = true;
  std::string wrong = oracle_.Verify(application.log(), Crash::kKill, clock_.Monotonic());
  if (Below(2) == 0) {  // simulate a kill right after the recovery
    files.Intercept(
        [](const FaultFileSystem::Call&) { return absl::UnavailableError("the process is gone"); });
    application.Abandon();
  } else if (const absl::Status closed = application.Close(); wrong.empty() && !closed.ok()) {
    wrong = "close: " + closed.ToString();
  }
  return wrong;
}

std::string KillLoop::Run() {
  std::string wrong;
  while (kills_ < options_.kills && wrong.empty()) {
    const absl::Duration longest = options_.backups ? kLongestLifeWithBackups : kLongestLife;
    wrong = KillDuring(&KillLoop::Work, std::max(longest, 4 * opening_));
    for (int again = Below(3) == 0 ? 1 + Below(3) : 0; again > 0 && wrong.empty(); --again) {
      wrong = KillDuring(&KillLoop::OnlyOpen, 2 * opening_);
    }
    if (wrong.empty()) wrong = RecoverAndVerify();
  }
  stats_->records_verified += oracle_.records_verified();
  if (!wrong.empty()) {
    return fmt::format("kills, seed {}{}, kill {} in {}: {}", options_.seed,
                       options_.threads ? ", threads" : "", kills_, options_.directory, wrong);
  }
  std::filesystem::remove_all(options_.directory);
  return "";
}

}  // namespace

std::string RunKills(const KillOptions& options, KillStats* stats) {
  return KillLoop(options, stats).Run();
}

}  // namespace eventlog::test
