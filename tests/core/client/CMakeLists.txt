eventlog_test(client
  cluster_test.cc consumer_offsets_test.cc consumer_poll_test.cc consumer_records_test.cc
  consumer_state_test.cc consumer_test.cc fetcher_test.cc log_test.cc metrics_test.cc
  offset_spec_test.cc partition_offsets_test.cc producer_state_test.cc producer_test.cc
  record_test.cc serde_test.cc topic_test.cc write_batch_test.cc)
