# The top-level project for the examples of a released commit. See released.sh.
cmake_minimum_required(VERSION 3.25)
project(released LANGUAGES CXX)
enable_testing()
set(EVENTLOG_BUILD_TESTS ON)
set(EVENTLOG_PRECOMPILE ON)
set(EVENTLOG_SQLITE3 SQLite::SQLite3)

set(components kafka_client mqtt postgres replication_tcp sqlite)
find_package(eventlog 0.1 REQUIRED COMPONENTS ${components})
# The examples check for the names that these targets have in eventlog's own build.
foreach(name compile ${components})
  add_library(eventlog_${name} INTERFACE)
endforeach()
function(eventlog_unity)  # only speeds up that build
endfunction()
add_subdirectory(examples)
