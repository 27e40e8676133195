# Examples of eventlog::streams. Each checks its own results.
function(eventlog_streams_example name)
  eventlog_example(${name})
  target_link_libraries(${name} PRIVATE eventlog::streams absl::strings)
endfunction()

eventlog_streams_example(word_count)
eventlog_example_test("word_count keeps its counts across runs"
  ${tests}/word_count_test.sh $<TARGET_FILE:word_count> ${runs}/word_count)
eventlog_streams_example(windowed_sums)
eventlog_example_test("windowed_sums runs on a directory"
  ${tests}/prints.sh $<TARGET_FILE:windowed_sums> ${runs}/windowed_sums
  "The result of Rome comes in some minutes, in this process or in the next one.\\n")

foreach(name alerts deduplication order_matching poison_records regional_sales sessions
             stream_table_join view windowed_sums_test)
  eventlog_streams_example(${name})
  eventlog_example_test("${name} produces the expected results" ${name})
endforeach()
