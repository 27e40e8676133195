// Single-threaded stubs for the POSIX thread functions that Abseil and RE2 use. Debian 12's
// wasi-libc has no pthread.h.
#pragma once

#define __NEED_pthread_t
#define __NEED_pthread_mutex_t
#define __NEED_pthread_mutexattr_t
#define __NEED_pthread_cond_t
#define __NEED_pthread_condattr_t
#define __NEED_pthread_key_t
#define __NEED_pthread_rwlock_t
#define __NEED_pthread_rwlockattr_t
#define __NEED_sigset_t
#include <bits/alltypes.h>
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <time.h>

#ifndef SIG_SETMASK
#define SIG_SETMASK 2
inline int sigfillset(sigset_t*) { return 0; }
#endif
inline int pthread_sigmask(int, const sigset_t*, sigset_t*) { return 0; }
inline int getpagesize() { return 65536; }
inline pthread_t pthread_self() { return 1; }

inline int pthread_mutex_init(pthread_mutex_t*, const pthread_mutexattr_t*) { return 0; }
inline int pthread_mutex_destroy(pthread_mutex_t*) { return 0; }
inline int pthread_mutex_lock(pthread_mutex_t*) { return 0; }
inline int pthread_mutex_unlock(pthread_mutex_t*) { return 0; }

inline int pthread_rwlock_init(pthread_rwlock_t*, const pthread_rwlockattr_t*) { return 0; }
inline int pthread_rwlock_destroy(pthread_rwlock_t*) { return 0; }
inline int pthread_rwlock_rdlock(pthread_rwlock_t*) { return 0; }
inline int pthread_rwlock_wrlock(pthread_rwlock_t*) { return 0; }
inline int pthread_rwlock_unlock(pthread_rwlock_t*) { return 0; }

inline int pthread_cond_init(pthread_cond_t*, const pthread_condattr_t*) { return 0; }
inline int pthread_cond_destroy(pthread_cond_t*) { return 0; }
inline int pthread_cond_signal(pthread_cond_t*) { return 0; }
// No other thread could ever end these waits.
inline int pthread_cond_wait(pthread_cond_t*, pthread_mutex_t*) { __builtin_trap(); }
inline int pthread_cond_timedwait(pthread_cond_t*, pthread_mutex_t*, const timespec*) {
  return ETIMEDOUT;
}

inline const void* pthread_values[16];
inline pthread_key_t pthread_keys;
inline int pthread_key_create(pthread_key_t* key, void (*)(void*)) {
  *key = pthread_keys++;
  return *key < 16 ? 0 : EAGAIN;
}
inline int pthread_setspecific(pthread_key_t key, const void* value) {
  pthread_values[key] = value;
  return 0;
}
inline void* pthread_getspecific(pthread_key_t key) {
  return const_cast<void*>(pthread_values[key]);
}
