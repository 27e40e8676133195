# Builds the wheels' modules for one architecture. Each statically links all libraries except glibc
# and libgcc_s. The `build` script in this folder fetches the dependencies, and passes their folder
# as TOOLS.
cmake_minimum_required(VERSION 3.25...4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(eventlog_manylinux LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
find_program(CMAKE_CXX_COMPILER_LAUNCHER ccache)
add_compile_options(-O2 -DNDEBUG -fvisibility=hidden -ffunction-sections -fdata-sections)
add_link_options(-static-libstdc++ -s)

# Debian's static libraries cannot be linked into a shared library, so compile Abseil and LZ4 here.
set(libraries ${TOOLS}/libraries)
include(../../bundled_libraries.cmake)

set(EVENTLOG_UNITY_BYTES "" CACHE STRING "")  # small units are optimized best
add_subdirectory(../../.. eventlog EXCLUDE_FROM_ALL)
get_directory_property(eventlog_VERSION DIRECTORY ../../.. DEFINITION PROJECT_VERSION)
add_subdirectory(../native native)

# Each module's folder is named after its wheel's tags. Free-threaded 3.14 has no stable ABI.
set(machine ${CMAKE_SYSTEM_PROCESSOR})
function(add_module tags suffix python)
  eventlog_python_module(${tags} ${PROJECT_BINARY_DIR}/modules/${tags}/_core.${suffix}.so
    ${TOOLS}/${machine}/python-${python}/include/python${python} ${TOOLS}/nanobind/nanobind ${ARGN})
endfunction()
add_module(cp314-abi3 abi3 3.14 Py_LIMITED_API=0x030E0000)
add_module(cp314-cp314t cpython-314t-${machine}-linux-gnu 3.14t)
