# A project for 32-bit ARM. Like most, it has a 32-bit off_t and time_t, and so has its Abseil.
cmake_minimum_required(VERSION 3.25)
project(armv7 LANGUAGES CXX)
add_subdirectory(../../../.. eventlog)
add_subdirectory(../../selftest selftest)
add_executable(wide_values wide_values.cc)
target_link_libraries(wide_values PRIVATE eventlog::eventlog)
