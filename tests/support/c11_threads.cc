// Implements C11 threads, which librdkafka uses, with POSIX threads. ThreadSanitizer intercepts
// only the latter, so without this a process crashes when librdkafka starts its first thread.
#include <errno.h>
#include <pthread.h>
#include <time.h>

#include <cstdint>
#include <memory>

namespace {

enum Result { kSuccess = 0, kError = 2, kTimedOut = 4 };  // the values of glibc's threads.h

int ResultOf(int error) { return error == 0 ? kSuccess : error == ETIMEDOUT ? kTimedOut : kError; }

struct Start {
  int (*run)(void*);
  void* argument;
};

void* Run(void* start) {
  const std::unique_ptr<Start> owned(static_cast<Start*>(start));
  return reinterpret_cast<void*>(static_cast<intptr_t>(owned->run(owned->argument)));
}

}  // namespace

// In glibc, the C11 types have the same layout as these POSIX types. The functions must be exported
// for librdkafka, even from targets that hide their symbols.
#pragma GCC visibility push(default)
extern "C" {

int thrd_create(pthread_t* thread, int (*run)(void*), void* argument) {
  auto start = std::make_unique<Start>(Start{run, argument});
  const int error = pthread_create(thread, nullptr, Run, start.get());
  if (error == 0) static_cast<void>(start.release());
  return ResultOf(error);
}
int thrd_join(pthread_t thread, int* result) {
  void* returned = nullptr;
  const int error = pthread_join(thread, &returned);
  if (result != nullptr) *result = static_cast<int>(reinterpret_cast<intptr_t>(returned));
  return ResultOf(error);
}

int mtx_init(pthread_mutex_t* mutex, int /*type*/) {
  return ResultOf(pthread_mutex_init(mutex, nullptr));
}
int mtx_lock(pthread_mutex_t* mutex) { return ResultOf(pthread_mutex_lock(mutex)); }
int mtx_unlock(pthread_mutex_t* mutex) { return ResultOf(pthread_mutex_unlock(mutex)); }
void mtx_destroy(pthread_mutex_t* mutex) { pthread_mutex_destroy(mutex); }

int cnd_init(pthread_cond_t* condition) { return ResultOf(pthread_cond_init(condition, nullptr)); }
int cnd_signal(pthread_cond_t* condition) { return ResultOf(pthread_cond_signal(condition)); }
int cnd_broadcast(pthread_cond_t* condition) { return ResultOf(pthread_cond_broadcast(condition)); }
int cnd_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  return ResultOf(pthread_cond_wait(condition, mutex));
}
int cnd_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* end) {
  return ResultOf(pthread_cond_timedwait(condition, mutex, end));
}
void cnd_destroy(pthread_cond_t* condition) { pthread_cond_destroy(condition); }

void call_once(pthread_once_t* once, void (*run)()) { pthread_once(once, run); }

// librdkafka counts references with atomic operations, which the sanitizer cannot see in an
// uninstrumented library. It would therefore report the final `free` as a race.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
const char* __tsan_default_suppressions() { return "race:librdkafka.so\n"; }

}  // extern "C"
#pragma GCC visibility pop
