#include "net/standby_thread.h"

#include "absl/time/time.h"
#include "net/asio.h"

namespace eventlog::inline v1::net {
namespace {

// How often the standby thread checks the running task. It takes over the loop when it sees the
// same task twice, which is after one to two intervals.
constexpr absl::Duration kBlockedInterval = absl::Milliseconds(2);
constexpr uint32_t kGo = 2;

}  // namespace

StandbyThread::~StandbyThread() {
  is_over_.store(true);
  wake_.Leave(kGo);
  if (thread_.joinable()) thread_.Join();
}

bool StandbyThread::RunWithStandby(absl::FunctionRef<void()> task) {
  if (leads_) return false;
  if (!thread_.joinable() && !thread_.Start("eventlog-net", [this] { Watch(); }).ok()) return false;
  uint32_t turn = turn_.load(std::memory_order_relaxed) + 1;
  turn_.store(turn);
  if (sleeps_.load()) wake_.Leave(kGo);
  task();
  if (turn_.compare_exchange_strong(turn, turn + 1)) return true;
  is_back_.store(true);
  loop_->Post([] {});  // wake the standby thread if it is idle in the loop
  resign_.Take();
  return true;
}

void StandbyThread::Watch() {
  uint32_t seen = turn_.load();
  while (!is_over_.load()) {
    wake_.Take(kBlockedInterval);
    uint32_t turn = turn_.load();
    if (turn != seen) {
      seen = turn;
    } else if (turn % 2 == 1) {
      if (turn_.compare_exchange_strong(turn, turn + 1)) Lead();
    } else {
      sleeps_.store(true);
      if (turn_.load() == seen && !is_over_.load()) wake_.Take();
      sleeps_.store(false);
    }
  }
}

void StandbyThread::Lead() {
  leads_ = true;
  while (!is_back_.load() && loop_->context().run_one() > 0) {
  }
  leads_ = false;
  is_back_.store(false);
  resign_.Leave(kGo);
}

}  // namespace eventlog::inline v1::net
