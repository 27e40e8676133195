# Downloads and builds the dependencies that Dependencies.cmake does not find. Instead of a download,
# FETCHCONTENT_SOURCE_DIR_EVENTLOG_<NAME> selects an unpacked source.
include(FetchContent)

set(eventlog_pinned_Abseil abseil/abseil-cpp/archive/refs/tags/20260526.0.tar.gz
  6e1aee535473414164bf83e4ebc40240dec71a4701f8a642d906e95bea1aea0c)
set(eventlog_pinned_fmt fmtlib/fmt/releases/download/11.1.1/fmt-11.1.1.zip
  a25124e41c15c290b214c4dec588385153c91b47198dbacda6babce27edc4b45)
set(eventlog_pinned_xxHash Cyan4973/xxHash/archive/refs/tags/v0.8.3.tar.gz
  aae608dfe8213dfd05d909a57718ef82f30722c392344583d3f39050c7f29a80)
set(eventlog_pinned_LZ4 lz4/lz4/releases/download/v1.10.0/lz4-1.10.0.tar.gz
  537512904744b35e232912055ccf8ec66d768639ff3abe5788d90d792ec5f48b)

# eventlog_fetch(<name>): sets `source` to the directory of the pinned copy.
function(eventlog_fetch name)
  set(missing "${name} ${eventlog_minimum_${name}} or later was not found")
  if(NOT EVENTLOG_FETCH_DEPENDENCIES)
    message(FATAL_ERROR "${missing}, and eventlog needs it: install it, add it to "
                        "CMAKE_PREFIX_PATH, or set EVENTLOG_FETCH_DEPENDENCIES=ON.")
  endif()
  message(STATUS "eventlog builds its own ${name}, because ${missing}")
  list(POP_FRONT eventlog_pinned_${name} path checksum)
  string(TOLOWER eventlog_${name} content)
  # SOURCE_SUBDIR does not exist, so that the source is not added to the build.
  FetchContent_Declare(${content}
    URL https://github.com/${path} URL_HASH SHA256=${checksum} SOURCE_SUBDIR none)
  FetchContent_MakeAvailable(${content})
  set(source ${${content}_SOURCE_DIR} PARENT_SCOPE)
endfunction()

# An installation of eventlog includes this Abseil, because applications must use the same one.
function(eventlog_add_pinned_abseil)
  eventlog_fetch(Abseil)
  if(NOT CMAKE_CXX_STANDARD MATCHES "^2")
    set(CMAKE_CXX_STANDARD 20)
  endif()
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  set(CMAKE_COMPILE_WARNING_AS_ERROR OFF)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME eventlog_library)
  set(BUILD_SHARED_LIBS OFF)
  set(ABSL_BUILD_TESTING OFF)
  set(ABSL_PROPAGATE_CXX_STD ON)
  set(ABSL_ENABLE_INSTALL ${EVENTLOG_INSTALL})
  set(on_demand EXCLUDE_FROM_ALL)
  if(EVENTLOG_INSTALL)
    set(on_demand "")
  endif()
  add_subdirectory(${source} ${PROJECT_BINARY_DIR}/abseil ${on_demand} SYSTEM)
endfunction()

# Compiled as C++, because the parent's toolchain may have no C compiler.
function(eventlog_add_pinned_lz4)
  eventlog_fetch(LZ4)
  set(sources lz4.c lz4frame.c lz4hc.c xxhash.c)
  list(TRANSFORM sources PREPEND ${source}/lib/)
  add_library(eventlog_lz4 STATIC ${sources})
  set_source_files_properties(${sources} PROPERTIES LANGUAGE CXX)
  target_compile_definitions(eventlog_lz4 PRIVATE XXH_NAMESPACE=LZ4_ LZ4LIB_VISIBILITY=
    LZ4FLIB_VISIBILITY=)
  target_compile_options(eventlog_lz4 PRIVATE -w)
  # The folder's own xxhash.h is too old for eventlog, so only this header is exposed.
  set(headers ${PROJECT_BINARY_DIR}/lz4)
  configure_file(${source}/lib/lz4frame.h ${headers}/lz4frame.h COPYONLY)
  target_include_directories(eventlog_lz4 SYSTEM INTERFACE $<BUILD_INTERFACE:${headers}>)
  set_target_properties(eventlog_lz4 PROPERTIES EXPORT_NAME lz4)
  eventlog_library_settings(eventlog_lz4)
endfunction()
