# Tests a log on real files under system limits and interference from other processes.
eventlog_test(limits
  copied_log_test.cc drain_test.cc full_disk_test.cc limited_log.cc mappings_test.cc
  tampering_test.cc openers_test.cc process_limits_test.cc small_disk.cc)
target_link_libraries(limits_tests PRIVATE eventlog_lab)
