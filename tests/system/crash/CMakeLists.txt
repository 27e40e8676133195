if(EVENTLOG_COVERAGE)
  set(eventlog_test_slots 3)  # recovery has atomic counters, so a simulation needs a whole core
endif()
eventlog_test(crash
  clock_test.cc compaction_test.cc crash_test.cc damage_test.cc ext4_cuts_test.cc
  histories_atomic_test.cc histories_batches_test.cc histories_journal_test.cc
  histories_recovery_test.cc histories_topics_test.cc kill_loop_test.cc queues_test.cc
  replacement_test.cc
  staged_history.cc)
target_link_libraries(crash_tests PRIVATE eventlog_lab)
