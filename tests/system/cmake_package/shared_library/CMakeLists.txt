cmake_minimum_required(VERSION 3.25)
project(user LANGUAGES CXX)
enable_testing()

find_package(eventlog REQUIRED)
# The plugin uses the compiler's default visibility, so it exports everything that is not hidden.
add_library(plugin SHARED ../plugin.cc)
target_link_libraries(plugin PRIVATE eventlog::eventlog)
add_executable(plugin_host ../plugin_host.cc)
target_link_libraries(plugin_host PRIVATE plugin)
add_test(NAME plugin_host COMMAND plugin_host)
add_test(NAME exports COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/exports.sh
  $<TARGET_FILE:plugin> $<TARGET_FILE:eventlog::eventlog> $<TARGET_FILE:eventlog::testing>)
