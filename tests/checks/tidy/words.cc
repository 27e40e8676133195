#include <algorithm>

#include "checks/tidy/checks.h"

namespace eventlog::tidy {
namespace {

// System calls that touch files or memory mappings, as free functions.
constexpr std::string_view kFileCalls[] = {
    "rename",    "renameat",        "renameat2",       "fsync",
    "fdatasync", "sync_file_range", "syncfs",          "open",
    "openat",    "creat",           "pwrite",          "pwritev",
    "pwritev2",  "pread",           "preadv",          "preadv2",
    "mmap",      "munmap",          "mremap",          "msync",
    "madvise",   "posix_fadvise",   "unlink",          "unlinkat",
    "ftruncate", "truncate",        "fallocate",       "link",
    "linkat",    "posix_fallocate", "symlink",         "mkdir",
    "mkdirat",   "rmdir",           "opendir",         "readdir",
    "stat",      "fstat",           "lstat",           "statfs",
    "fstatfs",   "flock",           "copy_file_range", "fcntl",
};
// File functions of the C and C++ libraries. The CLI may use them for files outside the log.
constexpr std::string_view kLibraryCalls[] = {"fopen",  "fdopen", "freopen",
                                              "fwrite", "fread",  "fclose"};
constexpr std::string_view kLibraryWords[] = {"std::ofstream", "std::ifstream", "std::fstream",
                                              "std::filesystem"};

// Calls that create a descriptor, which would get the number of a closed standard stream.
constexpr std::string_view kDescriptorCalls[] = {
    "open",          "openat",         "open64",       "openat2",
    "creat",         "opendir",        "dup",          "dup2",
    "dup3",          "eventfd",        "epoll_create", "epoll_create1",
    "memfd_create",  "mkstemp",        "mkostemp",     "pipe",
    "pipe2",         "socket",         "socketpair",   "accept",
    "accept4",       "timerfd_create", "signalfd",     "inotify_init",
    "inotify_init1", "fanotify_init",  "pidfd_open",   "shm_open",
    "userfaultfd",   "io_uring_setup", "fopen",        "freopen",
    "tmpfile",       "perf_event_open"};
constexpr std::string_view kDescriptorWords[] = {"F_DUPFD", "F_DUPFD_CLOEXEC", "std::ofstream",
                                                 "std::ifstream", "std::fstream"};

// Whether the word at `at` is called as a free function: `open(`, `::open(`, `std::rename(`, but
// neither `file.open(` nor a declaration's `Status open(`, which our names do not allow anyway.
bool IsFreeCall(std::string_view code, std::size_t at, std::string_view word) {
  const std::size_t after = code.find_first_not_of(' ', at + word.size());
  if (after == std::string_view::npos || code[after] != '(') return false;
  const std::string_view before = code.substr(0, at);
  if (before.ends_with('.') || before.ends_with("->")) return false;
  return !before.ends_with("::") || before.ends_with("std::") || before.size() < 3 ||
         !IsWordCharacter(before[before.size() - 3]);
}

template <typename Words>
void FindCalls(const SourceFile& file, std::string_view code, const Words& words,
               std::string_view why, Problems* problems) {
  for (const std::string_view word : words) {
    for (const std::size_t at : FindWord(code, word)) {
      if (!IsFreeCall(code, at, word)) continue;
      problems->push_back(
          Problem(file.path, LineOf(code, at), std::string(word) + "() " + std::string(why)));
    }
  }
}

template <typename Words>
void FindWords(const SourceFile& file, std::string_view text, const Words& words,
               std::string_view why, Problems* problems) {
  for (const std::string_view word : words) {
    for (const std::size_t at : FindWord(text, word)) {
      problems->push_back(
          Problem(file.path, LineOf(text, at), std::string(word) + " " + std::string(why)));
    }
  }
}

// Blanks out each block that follows `word`.
std::string WithoutBlocksAfter(std::string_view word, std::string code) {
  for (const std::size_t start : FindWord(code, word)) {
    int depth = 0;
    for (std::size_t at = code.find_first_of("{;", start); at < code.size(); ++at) {
      depth += code[at] == '{' ? 1 : code[at] == '}' ? -1 : 0;
      if (depth == 0) break;
      if (code[at] != '\n') code[at] = ' ';
    }
  }
  return code;
}

bool IsSource(const SourceFile& file) { return file.path.starts_with("src/") && IsCode(file.path); }

}  // namespace

Problems CheckSystemCalls(const Tree& tree) {
  constexpr std::string_view kWhy = "bypasses src/os/";
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsSource(file) || file.path.starts_with("src/os/")) continue;
    const std::string code = WithoutDirectives(SplitSource(file.text).code);
    FindCalls(file, code, kFileCalls, kWhy, &problems);
    if (file.path.starts_with("src/cli/")) continue;
    FindCalls(file, code, kLibraryCalls, kWhy, &problems);
    FindWords(file, code, kLibraryWords, kWhy, &problems);
  }
  return problems;
}

// The CLI is exempt, because its own files are not part of the log. Windows has no such numbers.
Problems CheckDescriptors(const Tree& tree) {
  constexpr std::string_view kWhy = "bypasses src/os/posix/descriptor.h";
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool excepted = file.path == "src/os/posix/descriptor.cc" ||
                          file.path.starts_with("src/cli/") ||
                          file.path.starts_with("src/os/windows/");
    if (!IsSource(file) || excepted) continue;
    std::string code = WithoutDirectives(SplitSource(file.text).code);
    for (const char* allowed : {"NewDescriptor", "OpenPlaceholder"}) {
      code = WithoutBlocksAfter(allowed, std::move(code));
    }
    FindCalls(file, code, kDescriptorCalls, kWhy, &problems);
    FindWords(file, code, kDescriptorWords, kWhy, &problems);
  }
  return problems;
}

Problems CheckTimeAndRandomness(const Tree& tree) {
  constexpr std::string_view kCalls[] = {"clock_gettime", "gettimeofday", "time",
                                         "getrandom",     "rand",         "random"};
  constexpr std::string_view kWords[] = {"absl::Now", "std::random_device",
                                         "std::chrono::system_clock", "std::chrono::steady_clock"};
  constexpr std::string_view kWhy = "bypasses Clock or Random";
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool seam =
        file.path == "src/os/posix/system_clock.cc" || file.path == "src/os/linux/system_random.cc";
    if (!IsSource(file) || seam) continue;
    const std::string code = WithoutDirectives(SplitSource(file.text).code);
    FindCalls(file, code, kCalls, kWhy, &problems);
    FindWords(file, code, kWords, kWhy, &problems);
  }
  return problems;
}

// Matches unqualified names too, because argument-dependent lookup finds these functions.
Problems CheckTimeConversions(const Tree& tree) {
  constexpr std::string_view kWords[] = {"ToTimespec",           "ToTimeval",          "ToTimeT",
                                         "TimeFromTimespec",     "TimeFromTimeval",    "FromTimeT",
                                         "DurationFromTimespec", "DurationFromTimeval"};
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsSource(file) && !file.path.starts_with("include/")) continue;
    FindWords(file, SplitSource(file.text).code, kWords, "bypasses src/os/posix/timespec.h",
              &problems);
  }
  return problems;
}

Problems CheckLocks(const Tree& tree) {
  constexpr std::string_view kWords[] = {
      "std::mutex",      "std::timed_mutex", "std::recursive_mutex",    "std::shared_mutex",
      "std::lock_guard", "std::unique_lock", "std::scoped_lock",        "std::shared_lock",
      "absl::Mutex",     "absl::MutexLock",  "std::condition_variable", "absl::CondVar",
  };
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool ours = IsSource(file) || file.path.starts_with("include/");
    if (!ours || file.path == "src/base/mutex.h") continue;
    FindWords(file, SplitSource(file.text).code, kWords, "has no thread-safety annotations here",
              &problems);
  }
  return problems;
}

// These accessors of Engine do not forward a guest's changes to the owner. Log::Backup is exempt,
// because it only makes a checkpoint and holds locks while it copies the files.
Problems CheckHandlesUseMutate(const Tree& tree) {
  constexpr std::string_view kAccessors[] = {"local_mutations", "appender",  "topic_manager",
                                             "checkpointer",    "retention", "compactor",
                                             "applier",         "copier"};
  Problems problems;
  for (const SourceFile& file : tree) {
    const bool is_handle = IsSource(file) && file.path.starts_with("src/client/");
    if (!is_handle || file.path == "src/client/log_backup.cc") continue;
    const std::string code = SplitSource(file.text).code;
    for (const std::string_view accessor : kAccessors) {
      for (const std::size_t at : FindWord(code, accessor)) {
        if (code.compare(at + accessor.size(), 2, "()") != 0) continue;
        problems.push_back(Problem(file.path, LineOf(code, at),
                                   std::string(accessor) + "() bypasses Engine::Mutate"));
      }
    }
  }
  return problems;
}

Problems CheckUnfinishedWords(const Tree& tree) {
  constexpr std::string_view kWords[] = {"TODO", "FIXME", "XXX"};
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!IsCode(file.path)) {
      FindWords(file, file.text, kWords, "marks something unfinished", &problems);
      continue;
    }
    const Split split = SplitSource(file.text);
    FindWords(file, split.comments, kWords, "marks something unfinished", &problems);
    FindWords(file, split.code, kWords, "marks something unfinished", &problems);
  }
  return problems;
}

Problems CheckPragmaOnce(const Tree& tree) {
  Problems problems;
  for (const SourceFile& file : tree) {
    if (!file.path.ends_with(".h")) continue;
    const std::string code = SplitSource(file.text).code;
    if (Trim(code).starts_with("#pragma once")) continue;
    problems.push_back(Problem(file.path, 1, "a header must start with #pragma once"));
  }
  return problems;
}

}  // namespace eventlog::tidy
