eventlog_test(stress
  compaction_stress_test.cc groups_stress_test.cc lookups_stress_test.cc
  producers_stress_test.cc queues_stress_test.cc readers_stress_test.cc
  witness.cc)
eventlog_permute(stress tiny guest leader)
