# Provides the dependencies of the builds that cross.sh configures, from the folder TOOLS.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(libraries ${TOOLS}/libraries)
set(CoreFoundation -lc CACHE STRING "")  # what Abseil links on macOS
include(${CMAKE_CURRENT_LIST_DIR}/bundled_libraries.cmake)

if(APPLE)
  # Abseil asks CoreFoundation for the local time zone, but only Apple's SDK has that framework.
  file(CONFIGURE OUTPUT no_frameworks.h CONTENT
    "#include \"absl/time/internal/cctz/src/time_zone_impl.h\"\n#undef __APPLE__\n")
  set_source_files_properties(${libraries}/abseil/absl/time/internal/cctz/src/time_zone_lookup.cc
    TARGET_DIRECTORY absl_time_zone
    PROPERTIES COMPILE_OPTIONS "-include;${PROJECT_BINARY_DIR}/no_frameworks.h")
  set(CMAKE_SHARED_MODULE_CREATE_CXX_FLAGS -shared)  # zig cannot link a bundle
elseif(NOT WIN32)
  target_compile_definitions(absl_malloc_internal PRIVATE _LARGEFILE64_SOURCE)  # for musl 1.2.4
endif()

# eventlog_cross_module(<target> <folder> <version of Python> [<definition>...]): builds
# eventlog._core with the headers that need_foreign_python has fetched.
function(eventlog_cross_module target folder python)
  set(headers ${TOOLS}/python-${CMAKE_SYSTEM_NAME}-${python}/include)
  if(WIN32)
    set(file ${folder}/_core.pyd)
  else()
    set(file ${folder}/_core.so)
    string(APPEND headers /python${python})
  endif()
  eventlog_python_module(${target} ${file} ${headers} ${TOOLS}/nanobind/nanobind ${ARGN})
endfunction()

if(WIN32)
  # zig lacks this import library of MinGW-w64, and has one named after the DLL instead.
  add_library(synchronization INTERFACE IMPORTED GLOBAL)
  set_target_properties(synchronization PROPERTIES IMPORTED_LIBNAME api-ms-win-core-synch-l1-2-0)
endif()
