#include "test_broker/wasm/host_loop.h"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "eventlog/clock.h"
#include "io/event_fd.h"
#include "net/loop.h"
#include "net/standby_thread.h"

namespace eventlog::inline v1 {
namespace {

using Task = net::Loop::Task;
// A timer's deadline, and a sequence number that keeps timers with equal deadlines in order.
using Due = std::pair<absl::Duration, uint64_t>;

// A module has one broker, so all Loop objects share this state.
struct Tasks {
  std::deque<Task> posted;
  std::map<Due, Task> timers;
  std::map<int, Task> watches;  // by EventFd number
  std::set<int> raised;
  uint64_t last_timer = 0;
  int last_event = 0;
};

Tasks& TheTasks() {
  static auto* const tasks = new Tasks;
  return *tasks;
}

absl::Duration Now() { return Clock::System()->Monotonic(); }

// Keeps a task in a map for the lifetime of this object.
template <typename Key>
class Entry final : public net::Loop::Planned {
 public:
  Entry(std::map<Key, Task>* in, Key key, Task task) : in_(in), key_(key) {
    in->emplace(key, std::move(task));
  }
  // Use extract, not erase: destroying the task may destroy other Entry objects, which modify the
  // map.
  ~Entry() override { in_->extract(key_); }
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

 private:
  std::map<Key, Task>* const in_;
  const Key key_;
};

// Runs one task. Returns false if none was due.
bool RunOne() {
  Tasks& tasks = TheTasks();
  if (!tasks.posted.empty()) {
    Task task = std::move(tasks.posted.front());
    tasks.posted.pop_front();
    task();
    return true;
  }
  for (auto& [event, task] : tasks.watches) {
    if (!tasks.raised.contains(event)) continue;
    task();
    return true;
  }
  if (tasks.timers.empty() || tasks.timers.begin()->first.first > Now()) return false;
  tasks.timers.extract(tasks.timers.begin()).mapped()();
  return true;
}

}  // namespace

absl::Duration wasm::RunLoop() {
  while (RunOne()) {
  }
  const auto& timers = TheTasks().timers;
  return timers.empty() ? absl::InfiniteDuration() : timers.begin()->first.first - Now();
}

namespace net {

struct Loop::State {};

Loop::Loop() = default;
Loop::~Loop() = default;
bool Loop::HasThreads() { return false; }

absl::Status Loop::Make(absl::FunctionRef<void()> make) {
  make();
  return absl::OkStatus();
}

absl::Status Loop::Start() { return absl::OkStatus(); }
void Loop::Close() {}
void Loop::Post(Task task) { TheTasks().posted.push_back(std::move(task)); }
void Loop::RunBlocking(Task task) { Post(std::move(task)); }  // a memory log never blocks

std::unique_ptr<Loop::Planned> Loop::After(absl::Duration delay, Task task) {
  const Due due = {Now() + delay, ++TheTasks().last_timer};
  return std::make_unique<Entry<Due>>(&TheTasks().timers, due, std::move(task));
}

std::unique_ptr<Loop::Planned> Loop::WhenReadable(int fd, Task task) {
  return std::make_unique<Entry<int>>(&TheTasks().watches, fd, std::move(task));
}

StandbyThread::~StandbyThread() = default;
bool StandbyThread::RunWithStandby(absl::FunctionRef<void()> /*task*/) { return false; }

}  // namespace net

namespace internal {

absl::StatusOr<EventFd> EventFd::Create() {
  const int event = ++TheTasks().last_event;
  return EventFd(event, event);
}
EventFd::EventFd(EventFd&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), write_fd_(std::exchange(other.write_fd_, -1)) {}
EventFd::~EventFd() { Lower(); }
void EventFd::Raise() { TheTasks().raised.insert(write_fd_); }
void EventFd::Lower() { TheTasks().raised.erase(fd_); }

}  // namespace internal
}  // namespace eventlog::inline v1
