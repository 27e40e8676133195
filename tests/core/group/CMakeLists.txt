eventlog_test(group
  group_assignment_test.cc group_model_test.cc offset_store_test.cc share_partition_test.cc
  subscription_test.cc)
