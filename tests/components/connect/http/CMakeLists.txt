if(NOT TARGET eventlog_http_sinks)
  return()
endif()
# The process that the crash tests kill.
add_executable(sink_program sink_program.cc)
target_link_libraries(sink_program PRIVATE eventlog_http_sinks eventlog_compile)

# `./dev setup servers` installs Elasticsearch in this location.
find_package(Java COMPONENTS Runtime QUIET)
find_path(ELASTICSEARCH bin/elasticsearch NO_DEFAULT_PATH
  PATHS $ENV{HOME}/.cache/eventlog/elasticsearch-8.19.21)
set(java "")
if(Java_FOUND)
  file(REAL_PATH ${Java_JAVA_EXECUTABLE} java)
  cmake_path(GET java PARENT_PATH java)
  cmake_path(GET java PARENT_PATH java)
endif()
find_program(SEAWEEDFS weed NO_DEFAULT_PATH PATHS $ENV{HOME}/.cache/eventlog/seaweedfs-4.18/bin)
# Defined for all tests in this folder, because the linter compiles them as one unit.
add_compile_definitions(EVENTLOG_ELASTICSEARCH="${ELASTICSEARCH}" EVENTLOG_JAVA_HOME="${java}"
  EVENTLOG_SEAWEEDFS="${SEAWEEDFS}")

eventlog_test(http_sinks
  aws_test.cc elasticsearch_test.cc http_client_test.cc s3_store_test.cc s3_test.cc
  webhook_test.cc)
add_dependencies(http_sinks_tests sink_program)
target_link_libraries(http_sinks_tests PRIVATE
  eventlog_http_sinks eventlog_text CURL::libcurl OpenSSL::Crypto pugixml::pugixml ZLIB::ZLIB)

if(SEAWEEDFS)
  eventlog_test(seaweedfs real_s3_test.cc)
  target_link_libraries(seaweedfs_tests PRIVATE
    eventlog_continuous_backup eventlog_http_sinks eventlog_text CURL::libcurl ZLIB::ZLIB)
else()
  message(STATUS "The S3 sink is not tested against SeaweedFS: ./dev setup servers installs it")
endif()

if(NOT ELASTICSEARCH OR NOT Java_FOUND)
  message(STATUS "The sink is not tested against Elasticsearch: ./dev setup servers installs it")
  return()
endif()
eventlog_test(elasticsearch real_elasticsearch_test.cc)
add_dependencies(elasticsearch_tests sink_program)
target_link_libraries(elasticsearch_tests PRIVATE eventlog_http_sinks CURL::libcurl)
