if(NOT TARGET eventlog_net)
  return()
endif()
eventlog_test(net
  standby_thread_test.cc frame_server_test.cc http_parser_test.cc http_server_test.cc
  socket_test.cc)
target_link_libraries(net_tests PRIVATE eventlog_net)
