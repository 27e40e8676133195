# Small projects that build and run against an installation, or include this source tree, as a
# user's would. They share one installation, which is made from this build and then moved.
if(NOT EVENTLOG_INSTALL OR EVENTLOG_SANITIZE OR EVENTLOG_COVERAGE)
  return()
endif()
find_program(EVENTLOG_PKG_CONFIG NAMES pkg-config pkgconf REQUIRED)

set(installed ${CMAKE_CURRENT_BINARY_DIR}/installed)
set(prefix ${installed}/moved)
set(fixed DIRECTORY=${installed} PREFIX=${prefix} LIBDIR=${CMAKE_INSTALL_LIBDIR}
  BUILD=${PROJECT_BINARY_DIR} SOURCE=${PROJECT_SOURCE_DIR} PACKAGE=${CMAKE_CURRENT_SOURCE_DIR}
  COMPILER=${CMAKE_CXX_COMPILER} GENERATOR=${CMAKE_GENERATOR} PKG_CONFIG=${EVENTLOG_PKG_CONFIG}
  CCACHE=${EVENTLOG_CCACHE})
list(TRANSFORM fixed PREPEND -D)

# eventlog_package_test(<fact> <script> <arguments>...): runs <script>.cmake as the test.
function(eventlog_package_test fact script)
  add_test(NAME "package: ${fact}" COMMAND ${CMAKE_COMMAND} ${fixed} ${ARGN}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/${script}.cmake)
  set_tests_properties("package: ${fact}" PROPERTIES
    LABELS package TIMEOUT 900 FIXTURES_REQUIRED eventlog_installation)
endfunction()

eventlog_package_test("an installation can be moved" install)
set_tests_properties("package: an installation can be moved" PROPERTIES
  FIXTURES_REQUIRED "" FIXTURES_SETUP eventlog_installation)

# Each of these tests is a separate project, which uses the programs in this folder:
#   app.cc clock.cc outbox.cc plugin.cc plugin_host.cc streams.cc
eventlog_package_test("find_package provides all dependencies" project -DPROJECT=find_package)
eventlog_package_test("a host without exceptions and RTTI links and runs" project
  -DPROJECT=no_exceptions)
eventlog_package_test("a shared library that links eventlog exports none of its symbols" project
  -DPROJECT=shared_library)
eventlog_package_test("pkg-config provides all dependencies" pkg_config)

# This test compiles the library again, so it runs only in `./dev check hosts`.
set(name "package: FetchContent works with the host's own Abseil")
add_test(NAME ${name} CONFIGURATIONS systems
  COMMAND ${CMAKE_COMMAND} ${fixed} -DPROJECT=fetch_content
    -P ${CMAKE_CURRENT_SOURCE_DIR}/project.cmake)
set_tests_properties(${name} PROPERTIES LABELS "package;hosts" TIMEOUT 1800)
include(hosts.cmake)

set(name "package: the archives define no unique symbol and none of Asio's")
add_test(NAME ${name}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/symbols.sh ${prefix}/${CMAKE_INSTALL_LIBDIR})
set_tests_properties(${name} PROPERTIES LABELS package FIXTURES_REQUIRED eventlog_installation)

# fmt 9 and later can build the library. To test one: -DEVENTLOG_OWN_FMT=<the parent of its fmt/>.
set(EVENTLOG_OWN_FMT "" CACHE PATH "Headers of another fmt, with which a test builds everything")
eventlog_package_test("a host can use its own fmt" project
  -DPROJECT=own_fmt -DOWN_FMT=${EVENTLOG_OWN_FMT})
set_tests_properties("package: a host can use its own fmt" PROPERTIES
  FIXTURES_REQUIRED "" PROCESSORS 2 TIMEOUT 1800)
if(NOT EVENTLOG_OWN_FMT)
  set_tests_properties("package: a host can use its own fmt" PROPERTIES DISABLED ON)
endif()

eventlog_package_test("the public headers include no private dependency" headers)
eventlog_package_test("the installed documentation has no dead links" pages)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  eventlog_package_test("a statically linked example stays within its size limit" size
    -DNM=${CMAKE_NM} -DSTRIP=${CMAKE_STRIP})
endif()

# Tests the Linux artifacts of `./dev release`. Needs Debian's own dependencies, which all have
# static libraries.
find_program(EVENTLOG_DPKG_DEB dpkg-deb)
if(EVENTLOG_DPKG_DEB AND absl_DIR MATCHES "^/(usr/)?lib/" AND TARGET eventlog_static
   AND NOT CMAKE_CROSSCOMPILING)
  set_target_properties(eventlog_static eventlog_full PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_test(NAME "package: the static program, its archive and its Debian package are complete"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/release.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
  set_tests_properties(
    "package: the static program, its archive and its Debian package are complete" PROPERTIES
    LABELS package TIMEOUT 300)
endif()
