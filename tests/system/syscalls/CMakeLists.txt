# A library, so that the torture executable can use it too. Linking it wraps these functions.
set(functions open openat pread pwrite pwritev fdatasync fsync fallocate ftruncate fstat fstatfs
  fcntl faccessat posix_fadvise mkdirat fdopendir readdir renameat renameat2 linkat unlinkat
  syncfs fstatat fstatvfs sync_file_range preadv)
list(TRANSFORM functions PREPEND "LINKER:--wrap=")
add_library(eventlog_system_calls STATIC syscall_faults.cc system_calls.cc)
target_link_libraries(eventlog_system_calls PUBLIC eventlog_lab)
target_link_options(eventlog_system_calls INTERFACE ${functions})

eventlog_test(syscall syscalls_test.cc)
target_link_libraries(syscall_tests PRIVATE eventlog_system_calls)
