# Builds the module of the wheel for musl, macOS or Windows. It needs only the libraries of its
# system. `./dev release` fetches the dependencies, and passes their folder as TOOLS.
cmake_minimum_required(VERSION 3.25...4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(eventlog_cross LANGUAGES C CXX)
add_compile_options(-O2 -DNDEBUG -fvisibility=hidden -ffunction-sections -fdata-sections)
add_link_options(-s)
include(../../cross.cmake)

set(EVENTLOG_PRECOMPILE OFF CACHE BOOL "")  # zig cannot precompile headers
set(EVENTLOG_UNITY_BYTES "" CACHE STRING "")  # small units are optimized best
add_subdirectory(../../.. eventlog EXCLUDE_FROM_ALL)
get_directory_property(eventlog_VERSION DIRECTORY ../../.. DEFINITION PROJECT_VERSION)
add_subdirectory(../native native)

# As in manylinux/, the module's folder is named after its wheel's tags.
eventlog_cross_module(abi3 ${PROJECT_BINARY_DIR}/modules/cp314-abi3 3.14 Py_LIMITED_API=0x030E0000)
