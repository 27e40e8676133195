# The host configurations that must work, or fail with a clear message. Each row builds and runs a
# program in the project host/. `./dev check hosts` runs all rows, and `./dev test` the QUICK ones.
#
# eventlog_host(<name> [<option>...]):
#   SUBPROJECT       use FetchContent instead of the installation
#   CONFIGURE_ONLY   build nothing
#   PROGRAM <file>   the program, instead of examples/quickstart.cc
#   FLAGS <flags>    CMAKE_CXX_FLAGS
#   SET <x=y>...     CMake variables; for those that start with HOST_, see host/CMakeLists.txt
#   FAILS <regex>    the error message
function(eventlog_host name)
  cmake_parse_arguments(PARSE_ARGV 1 row "QUICK;SUBPROJECT;CONFIGURE_ONLY" "PROGRAM;FLAGS;FAILS" SET)
  set(configurations CONFIGURATIONS systems)
  if(row_QUICK)
    set(configurations "")
  endif()
  string(MAKE_C_IDENTIFIER ${name} folder)
  list(APPEND row_SET HOST_SUBPROJECT=${row_SUBPROJECT} HOST_PROGRAM=${row_PROGRAM}
    "CMAKE_CXX_FLAGS=${row_FLAGS}")
  list(JOIN row_SET | variables)
  add_test(NAME "hosts: ${name}" ${configurations} COMMAND ${CMAKE_COMMAND} ${fixed}
    -DFOLDER=${folder} "-DVARIABLES=${variables}" -DCONFIGURE_ONLY=${row_CONFIGURE_ONLY}
    "-DFAILS=${row_FAILS}" -P ${CMAKE_CURRENT_SOURCE_DIR}/host.cmake)
  set_tests_properties("hosts: ${name}" PROPERTIES LABELS hosts TIMEOUT 3600)
  if(NOT row_SUBPROJECT)
    set_tests_properties("hosts: ${name}" PROPERTIES FIXTURES_REQUIRED eventlog_installation)
  endif()
endfunction()

set(warnings "-Wall -Wextra -Weffc++ -Wpadded -Wundef -Wsign-conversion -Wswitch-default -Werror -Wno-cpp")
set(unusual "-fno-exceptions -fno-rtti -ffast-math -funsigned-char -fshort-enums")

# --- installed
eventlog_host("strict warnings" FLAGS "${warnings} -pedantic-errors")
eventlog_host("a file system without RTTI" PROGRAM own_files.cc FLAGS "${unusual}")
eventlog_host("C++23, link-time optimization and library assertions"
  FLAGS "-O2 -flto -D_GLIBCXX_ASSERTIONS -D_FORTIFY_SOURCE=3" SET CMAKE_CXX_STANDARD=23)
eventlog_host("AddressSanitizer" FLAGS -fsanitize=address,undefined)
eventlog_host("clang" SET CMAKE_CXX_COMPILER=clang++-19)
eventlog_host("the macros of Qt and the C library, and its own operators" PROGRAM macros.cc
  SET HOST_LINKS=streams)
eventlog_host("its own Asio" PROGRAM own_asio.cc FLAGS -DASIO_DISABLE_EPOLL SET HOST_LINKS=kafka)
eventlog_host("the debug mode of libstdc++" QUICK FLAGS -D_GLIBCXX_DEBUG
  FAILS "compiled with libstdc.. but this file uses libstdc.. and _GLIBCXX_DEBUG: add eventlog")
eventlog_host("the old string ABI" FLAGS -D_GLIBCXX_USE_CXX11_ABI=0
  FAILS "but this file uses libstdc.. and _GLIBCXX_USE_CXX11_ABI=0")
eventlog_host("another Abseil" SET HOST_ABSEIL=newer
  FAILS "but this file uses 20240722 .debian7.: compile eventlog with your Abseil")

# --- as a subproject
eventlog_host("every unusual setting, with the Kafka server" SUBPROJECT PROGRAM own_asio.cc
  FLAGS "${warnings} ${unusual} -DASIO_SEPARATE_COMPILATION"
  SET HOST_LINKS=kafka HOST_HAS_SAME_HEADER_NAMES=ON EVENTLOG_BUILD_KAFKA=ON CMAKE_UNITY_BUILD=ON
      BUILD_SHARED_LIBS=ON CMAKE_CXX_STANDARD=17 CMAKE_CXX_EXTENSIONS=OFF)
eventlog_host("clang, C++23 and the debug mode of libstdc++" SUBPROJECT PROGRAM own_files.cc
  FLAGS -D_GLIBCXX_DEBUG SET CMAKE_CXX_COMPILER=clang++-19 CMAKE_CXX_STANDARD=23)
eventlog_host("no dependency, and an unused old Abseil" SUBPROJECT SET HOST_ABSEIL=old
  HOST_SOURCES=ON CMAKE_DISABLE_FIND_PACKAGE_fmt=ON CMAKE_DISABLE_FIND_PACKAGE_xxHash=ON
  CMAKE_DISABLE_FIND_PACKAGE_LZ4=ON)
eventlog_host("an old Abseil that it finds later" SUBPROJECT CONFIGURE_ONLY
  SET HOST_ABSEIL=old HOST_SOURCES=ON HOST_FINDS_ABSEIL=after
  FAILS "needs Abseil 20220623 or later, but this project uses an older one")
eventlog_host("an old Abseil that it finds first" QUICK SUBPROJECT CONFIGURE_ONLY
  SET HOST_ABSEIL=old HOST_FINDS_ABSEIL=before
  FAILS "needs Abseil 20220623 or later, but this project uses an older one")
eventlog_host("an Abseil that it declares for FetchContent" SUBPROJECT CONFIGURE_ONLY
  SET HOST_ABSEIL=declared HOST_SOURCES=ON)
eventlog_host("downloads are forbidden" QUICK SUBPROJECT CONFIGURE_ONLY
  SET EVENTLOG_FETCH_DEPENDENCIES=OFF CMAKE_DISABLE_FIND_PACKAGE_LZ4=ON
  FAILS "LZ4 1.9.3 or later was not found, and eventlog needs it: install it")
eventlog_host("the targets of Conan" QUICK SUBPROJECT CONFIGURE_ONLY SET HOST_CONAN=ON
  EVENTLOG_FETCH_DEPENDENCIES=OFF CMAKE_DISABLE_FIND_PACKAGE_fmt=ON CMAKE_DISABLE_FIND_PACKAGE_LZ4=ON)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  eventlog_host("32-bit x86" QUICK SUBPROJECT CONFIGURE_ONLY FLAGS -m32
    SET CMAKE_TRY_COMPILE_TARGET_TYPE=STATIC_LIBRARY FAILS "no 32-bit system except ARMv7")
endif()
