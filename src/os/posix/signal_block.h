// Blocks signals on the log's background threads. The application's signal handlers then run on its
// own threads, and no signal interrupts a system call on the log's threads.
#pragma once

#include <pthread.h>
#include <signal.h>

#include <initializer_list>

namespace eventlog::inline v1::internal {

// Blocks signals on the calling thread for the lifetime of this object. A thread started during
// that time keeps them blocked permanently. Synchronous signals, such as SIGSEGV, are not blocked.
class SignalBlock {
 public:
  SignalBlock() {
    sigset_t signals;
    sigfillset(&signals);
    for (const int own : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP}) {
      sigdelset(&signals, own);
    }
    pthread_sigmask(SIG_BLOCK, &signals, &before_);
  }
  ~SignalBlock() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalBlock(const SignalBlock&) = delete;
  SignalBlock& operator=(const SignalBlock&) = delete;

 private:
  sigset_t before_;
};

}  // namespace eventlog::inline v1::internal
