// Lets the platform layer for macOS run on Linux. It is included before each source of that layer.
// It adds the calls that Linux lacks, and makes others behave as Apple's manual pages and the
// source of XNU 11417 describe. This tests our code against that reading, not against a Mac.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <vector>

#include "sync_hook.h"

enum { F_PREALLOCATE = 9000, F_FULLFSYNC, F_BARRIERFSYNC, F_ALLOCATEALL, F_PEOFPOSMODE };
enum { SOL_LOCAL, LOCAL_PEERPID, MNT_LOCAL, SYNC_VOLUME_FULLSYNC, SYNC_VOLUME_WAIT };
enum { RENAME_SWAP = RENAME_EXCHANGE };

struct fstore_t {
  unsigned fst_flags;
  int fst_posmode;
  off_t fst_offset, fst_length, fst_bytesalloc;
};

namespace simulated {

inline int Fail(int error) {
  errno = error;
  return -1;
}

inline int Fsync(int fd, Sync kind = Sync::kPlain) {
  const int error = on_sync ? on_sync(kind) : 0;
  return error == 0 ? fsync(fd) : Fail(error);
}

inline int Fcntl(int fd, int command) {
  if (command == F_FULLFSYNC) return Fsync(fd, Sync::kFull);
  return command == F_BARRIERFSYNC ? Fsync(fd, Sync::kBarrier) : Fail(ENOTTY);
}
inline int Fcntl(int fd, int /*command*/, fstore_t* request) {  // does not change the file's size
  return fallocate(fd, FALLOC_FL_KEEP_SIZE, lseek(fd, 0, SEEK_END), request->fst_length);
}
inline int Fcntl(int fd, int command, auto argument) { return fcntl(fd, command, argument); }

inline int UnlinkAt(int directory_fd, const char* path, int flags) {
  return unlinkat(directory_fd, path, flags) == 0 ? 0 : Fail(errno == EISDIR ? EPERM : errno);
}

inline int Poll(pollfd* descriptors, nfds_t count, int timeout_ms) {
  std::vector<pollfd> copy(descriptors, descriptors + count);
  for (pollfd& each : copy) {
    if (each.events == 0) each.fd = -1;
  }
  const int ready = poll(copy.data(), count, timeout_ms);
  for (nfds_t i = 0; i < count; ++i) descriptors[i].revents = copy[i].revents;
  return ready;
}

inline int Connect(int fd, const sockaddr* address, socklen_t bytes) {  // EAGAIN: a full backlog
  return connect(fd, address, bytes) == 0 ? 0 : Fail(errno == EAGAIN ? ECONNREFUSED : errno);
}

inline ssize_t SendMessage(int fd, const msghdr* message, int flags) {
  return sendmsg(fd, message, flags & ~MSG_DONTWAIT);
}

inline ssize_t ReceiveMessage(int fd, msghdr* message, int flags) {
  thread_local bool has_failed = false;  // the call after a failure returns the bytes
  msghdr peeked = {.msg_iov = message->msg_iov, .msg_iovlen = message->msg_iovlen};
  const bool has_descriptor =
      recvmsg(fd, &peeked, flags | MSG_PEEK) > 0 && (peeked.msg_flags & MSG_CTRUNC) != 0;
  has_failed = !has_failed && has_descriptor && close(dup(fd)) != 0;
  return has_failed ? Fail(EMSGSIZE) : recvmsg(fd, message, flags);
}

inline ucred Credentials(int fd) {
  ucred peer = {};
  socklen_t bytes = sizeof peer;
  getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes);
  return peer;
}
inline int PeerProcess(int fd, int /*level*/, int /*name*/, pid_t* process, socklen_t* /*bytes*/) {
  *process = Credentials(fd).pid;
  return 0;
}

// Shared memory is a memfd that cannot shrink.
inline int OpenSharedMemory(const char* name, int /*flags*/, mode_t /*mode*/) {
  if (strlen(name) > 31) return Fail(ENAMETOOLONG);
  const int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (fd >= 0) fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK);
  return fd;
}
inline off_t Seek(int fd, off_t offset, int whence) {
  const int seals = fcntl(fd, F_GET_SEALS);
  return seals >= 0 && (seals & F_SEAL_SHRINK) != 0 ? Fail(ESPIPE) : lseek(fd, offset, whence);
}

struct Volume {
  uint32_t f_flags = MNT_LOCAL;
  char f_fstypename[16] = "apfs";
};
inline int DescribeVolume(int /*fd*/, Volume* /*volume*/) { return 0; }

inline int Futex(void* address, int operation, uint64_t value, const timespec* timeout = nullptr) {
  return static_cast<int>(syscall(SYS_futex, address, operation, value, timeout));
}

}  // namespace simulated

extern "C" {
inline int getpeereid(int fd, uid_t* user, gid_t* /*group*/) {
  *user = simulated::Credentials(fd).uid;
  return 0;
}
inline int renamex_np(const char* from, const char* to, unsigned flags) {
  return renameat2(AT_FDCWD, from, AT_FDCWD, to, flags);
}
inline int fsync_volume_np(int fd, int /*flags*/) { return syncfs(fd) == 0 ? 0 : errno; }
inline int os_sync_wait_on_address_with_timeout(void* address, uint64_t value, size_t, uint32_t,
                                                uint32_t, uint64_t ns) {
  if (ns == 0) return simulated::Fail(EINVAL);
  const ldiv_t parts = ldiv(static_cast<long>(ns), 1'000'000'000);
  const timespec timeout = {parts.quot, parts.rem};
  return simulated::Futex(address, FUTEX_WAIT_PRIVATE, value, &timeout);
}
inline int os_sync_wake_by_address_any(void* address, size_t, uint32_t) {
  return simulated::Futex(address, FUTEX_WAKE_PRIVATE, 1);
}
inline int os_sync_wake_by_address_all(void* address, size_t, uint32_t) {
  return simulated::Futex(address, FUTEX_WAKE_PRIVATE, INT_MAX);
}
}

#undef MADV_POPULATE_WRITE
#define connect simulated::Connect
#define fcntl simulated::Fcntl
#define fstatfs simulated::DescribeVolume
#define fsync simulated::Fsync
#define getsockopt simulated::PeerProcess
#define lseek simulated::Seek
#define poll simulated::Poll
#define recvmsg simulated::ReceiveMessage
#define sendmsg simulated::SendMessage
#define shm_open simulated::OpenSharedMemory
#define st_mtimespec st_mtim
#define statfs simulated::Volume
#define unlinkat simulated::UnlinkAt
