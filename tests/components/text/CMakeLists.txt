if(NOT TARGET eventlog_text)
  return()
endif()
eventlog_test(text
  hex_test.cc json_text_test.cc record_json_test.cc text_decoder_test.cc time_text_test.cc)
target_link_libraries(text_tests PRIVATE eventlog_text)
