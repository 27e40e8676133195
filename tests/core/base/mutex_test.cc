#include "base/mutex.h"

#include <atomic>
#include <cerrno>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

struct Counter {
  Mutex mutex;
  CondVar changed;
  int value ABSL_GUARDED_BY(mutex) = 0;
};

}  // namespace

TEST_CASE("Mutex provides mutual exclusion", "[base]") {
  Counter counter;
  const auto count = [&] {
    for (int i = 0; i < 10000; ++i) {
      MutexLock lock(&counter.mutex);
      ++counter.value;
    }
  };
  std::thread other(count);
  count();
  other.join();
  MutexLock lock(&counter.mutex);
  CHECK(counter.value == 20000);
}

TEST_CASE("a contended Mutex does not change errno", "[base]") {
  Mutex mutex;
  std::atomic<int> changes = 0;
  const auto contend = [&] {
    for (int i = 0; i < 20000; ++i) {
      errno = 0;
      MutexLock lock(&mutex);
      if (errno != 0) ++changes;
      std::this_thread::yield();
    }
  };
  std::thread other(contend);
  contend();
  other.join();
  CHECK(changes == 0);
}

TEST_CASE("TryLock fails while the mutex is held", "[base]") {
  Mutex mutex;
  const auto try_lock = [&] {
    if (!mutex.TryLock()) return false;
    mutex.Unlock();
    return true;
  };
  bool taken = true;
  {
    MutexLock lock(&mutex);
    std::thread([&] { taken = try_lock(); }).join();
  }
  CHECK_FALSE(taken);
  CHECK(try_lock());
}

TEST_CASE("a notified waiter wakes up holding the mutex", "[base]") {
  Counter counter;
  std::thread other([&] {
    MutexLock lock(&counter.mutex);
    counter.value = 1;
    counter.changed.NotifyAll();
  });
  {
    MutexLock lock(&counter.mutex);
    while (counter.value == 0) counter.changed.WaitFor(&counter.mutex, absl::InfiniteDuration());
    counter.value = 2;
  }
  other.join();
  MutexLock lock(&counter.mutex);
  CHECK(counter.value == 2);
}

TEST_CASE("CondVar::WaitFor returns when its timeout expires", "[base]") {
  Counter counter;
  MutexLock lock(&counter.mutex);
  counter.changed.WaitFor(&counter.mutex, absl::Milliseconds(1));
  counter.changed.WaitFor(&counter.mutex, -absl::InfiniteDuration());
  CHECK(counter.value == 0);
}

TEST_CASE("all threads blocked on a mutex acquire it one at a time", "[base]") {
  Counter counter;
  std::vector<std::thread> others;
  {
    MutexLock lock(&counter.mutex);
    for (int i = 0; i < 4; ++i) {
      others.emplace_back([&] {
        MutexLock in(&counter.mutex);
        const int seen = counter.value;
        std::this_thread::yield();
        counter.value = seen + 1;
      });
    }
    absl::SleepFor(absl::Milliseconds(20));
    CHECK(counter.value == 0);
  }
  for (std::thread& other : others) other.join();
  MutexLock lock(&counter.mutex);
  CHECK(counter.value == 4);
}

TEST_CASE("no notification is lost when two threads wait for each other", "[base]") {
  constexpr int kTurns = 20000;
  Counter counter;
  const auto take_turns = [&](int mine) {
    for (int i = 0; i < kTurns; ++i) {
      {
        MutexLock lock(&counter.mutex);
        while (counter.value % 2 != mine) counter.changed.Wait(&counter.mutex);
        ++counter.value;
      }
      counter.changed.NotifyOne();
    }
  };
  std::thread other(take_turns, 1);
  take_turns(0);
  other.join();
  MutexLock lock(&counter.mutex);
  CHECK(counter.value == 2 * kTurns);
}

TEST_CASE("each NotifyOne releases a waiter", "[base]") {
  Counter counter;  // counts tokens
  std::vector<std::thread> waiters;
  for (int i = 0; i < 4; ++i) {
    waiters.emplace_back([&] {
      MutexLock lock(&counter.mutex);
      while (counter.value == 0) counter.changed.Wait(&counter.mutex);
      --counter.value;
    });
  }
  for (int i = 0; i < 4; ++i) {
    absl::SleepFor(absl::Milliseconds(5));
    {
      MutexLock lock(&counter.mutex);
      ++counter.value;
    }
    counter.changed.NotifyOne();
  }
  for (std::thread& waiter : waiters) waiter.join();
  MutexLock lock(&counter.mutex);
  CHECK(counter.value == 0);
}

}  // namespace eventlog::internal
