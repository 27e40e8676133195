# A host project that builds the library and the CLI with its own fmt: the headers in OWN_FMT.
cmake_minimum_required(VERSION 3.25)
project(host LANGUAGES CXX)
enable_testing()

add_library(host_fmt INTERFACE)
target_include_directories(host_fmt SYSTEM INTERFACE ${OWN_FMT})
target_compile_definitions(host_fmt INTERFACE FMT_HEADER_ONLY=1)
add_library(fmt::fmt-header-only ALIAS host_fmt)

set(EVENTLOG_BUILD_TOOL ON CACHE BOOL "")
add_subdirectory(${EVENTLOG_SOURCE} eventlog)

add_executable(app ../app.cc)
target_link_libraries(app PRIVATE eventlog::eventlog)
add_test(NAME app COMMAND app ${CMAKE_CURRENT_BINARY_DIR}/app-log)
