# The project that `pip install` builds through scikit-build-core (see pyproject.toml): the module
# for one Python, linked with this machine's libraries. It compiles no other part of eventlog.
cmake_minimum_required(VERSION 3.25...4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(eventlog_from_source LANGUAGES NONE)
if(NOT CMAKE_SYSTEM_NAME MATCHES "^(Linux|Darwin|Windows)$")
  message(FATAL_ERROR "eventlog-db supports Linux, macOS and Windows, not ${CMAKE_SYSTEM_NAME}")
endif()

# report_missing(<what> <Debian's package> <Fedora's package>). All are reported in one error.
macro(report_missing what debian fedora)
  list(APPEND missing ${what})
  string(APPEND debian_packages " ${debian}")
  string(APPEND fedora_packages " ${fedora}")
endmacro()

include(CheckLanguage)
check_language(CXX)
if(CMAKE_CXX_COMPILER)
  enable_language(CXX)
else()
  report_missing("a C++ compiler" g++ gcc-c++)
endif()

execute_process(OUTPUT_VARIABLE found COMMAND_ERROR_IS_FATAL ANY COMMAND ${Python_EXECUTABLE} -c "
import nanobind, sysconfig as s
print(s.get_python_version(), s.get_config_var('EXT_SUFFIX'), s.get_path('include'),
      *nanobind.__path__, sep=';', end='')")
string(REPLACE "\\" / found "${found}")
list(POP_FRONT found version suffix headers nanobind)
if(NOT EXISTS ${headers}/Python.h)
  report_missing("the Python headers" python${version}-dev python${version}-devel)
endif()

# Abseil's CMake package fails without a compiler, so this looks for a header of each library.
macro(require_header header what debian fedora)
  find_path(${debian}_headers ${header})
  if(NOT ${debian}_headers)
    report_missing(${what} ${debian} ${fedora})
  endif()
endmacro()
require_header(absl/status/status.h Abseil libabsl-dev abseil-cpp-devel)
require_header(fmt/format.h fmt libfmt-dev fmt-devel)
require_header(xxhash.h xxHash libxxhash-dev xxhash-devel)
require_header(lz4frame.h LZ4 liblz4-dev lz4-devel)
if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
  require_header(linux/futex.h "the Linux headers" linux-libc-dev kernel-headers)
endif()

if(missing)
  list(JOIN missing ", " missing)
  message(FATAL_ERROR "cannot build eventlog-db without ${missing}. Install the packages:\n"
    "  Debian, Ubuntu: apt install${debian_packages}\n"
    "  Fedora:         dnf install${fedora_packages}\n"
    "  Alpine:         apk add g++ linux-headers python3-dev abseil-cpp-dev fmt-dev "
    "xxhash-dev lz4-dev\n"
    "  macOS:          xcode-select --install; brew install abseil fmt xxhash lz4\n"
    "  Windows:        see docs/reference/limits.md\n"
    "For libraries in another location, set the environment variable CMAKE_PREFIX_PATH.")
endif()

set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)  # for libraries outside the system's directories
add_subdirectory(../../.. eventlog EXCLUDE_FROM_ALL)
get_directory_property(eventlog_VERSION DIRECTORY ../../.. DEFINITION PROJECT_VERSION)
add_subdirectory(../native native)
eventlog_python_module(core ${PROJECT_BINARY_DIR}/_core${suffix} ${headers} ${nanobind})
install(TARGETS core LIBRARY DESTINATION eventlog)
