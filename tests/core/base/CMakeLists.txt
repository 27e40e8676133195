eventlog_test(base
  assert_test.cc bytes_test.cc callback_scope_test.cc change_table_test.cc checksum_test.cc
  clock_reading_test.cc
  did_you_mean_test.cc error_test.cc event_queue_test.cc fork_guard_test.cc futex_test.cc
  gate_test.cc growing_list_test.cc health_test.cc log_time_test.cc mutex_test.cc
  signal_block_test.cc system_clock_test.cc system_random_test.cc text_test.cc thread_test.cc
  utf8_test.cc uuid_test.cc wake_word_test.cc)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_sources(base_tests PRIVATE checksum_avx2_test.cc)
endif()
