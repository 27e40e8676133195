# Asio-based networking for the server and client components. Not part of the core library.
if(NOT EVENTLOG_BUILD_KAFKA AND NOT "mqtt" IN_LIST EVENTLOG_CONNECTORS)
  return()
endif()
find_path(ASIO_INCLUDE_DIR asio.hpp)
find_package(OpenSSL)
if(PROJECT_IS_TOP_LEVEL AND NOT EVENTLOG_BUILD_KAFKA AND NOT (ASIO_INCLUDE_DIR AND OpenSSL_FOUND))
  return()  # skipped, like any connector whose library is missing
endif()
find_path(ASIO_INCLUDE_DIR asio.hpp REQUIRED)
find_package(OpenSSL REQUIRED)

eventlog_component(net
  PRIVATE OpenSSL::SSL
  SOURCES address.cc buffer_pool.cc frame_client.cc frame_server.cc http_message.cc http_parser.cc
          http_server.cc listener.cc local_users.cc loop.cc metrics_server.cc standby_thread.cc
          tcp_link.cc tls.cc)
# The application may use another version of Asio, so our copy gets private names.
set(asio_names asio asio_detail_posix_thread_function asio_signal_handler
  asio_handler_alloc_helpers asio_handler_cont_helpers asio_handler_invoke_helpers
  asio_prefer_fn asio_query_fn asio_require_fn asio_require_concept_fn asio_execution_execute_fn)
list(TRANSFORM asio_names REPLACE ".+" "\\0=eventlog_\\0")
add_library(eventlog_asio INTERFACE)
target_include_directories(eventlog_asio SYSTEM INTERFACE ${ASIO_INCLUDE_DIR})
target_compile_definitions(eventlog_asio INTERFACE ASIO_STANDALONE ${asio_names})
# Asio reports some errors only by exceptions. Also ignore how a parent project configures its Asio.
target_compile_options(eventlog_asio INTERFACE
  -fexceptions -UASIO_NO_EXCEPTIONS -UASIO_SEPARATE_COMPILATION -UASIO_DYN_LINK)
target_link_libraries(eventlog_net PUBLIC $<BUILD_INTERFACE:eventlog_asio>)
if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()

# eventlog::replication_tcp: the TCP transport for replicas on different machines.
eventlog_component(replication_tcp
  PUBLIC eventlog_replication PRIVATE eventlog_net SOURCES tcp_transport.cc)
