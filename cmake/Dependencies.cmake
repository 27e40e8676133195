# Provides the dependencies of the core: the absl:: targets, eventlog_fmt, eventlog_xxhash and
# ${EVENTLOG_LZ4}. Each is the parent project's target, else an installed package, else a pinned
# copy. Imported targets are GLOBAL, because the parent project links them in its own directories.
option(EVENTLOG_FETCH_DEPENDENCIES
  "Download and build a dependency of the core that is missing or too old" ON)
include(${CMAKE_CURRENT_LIST_DIR}/PinnedDependencies.cmake)
list(PREPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})

set(eventlog_minimum_Abseil 20220623)
set(eventlog_minimum_fmt 9)
set(eventlog_minimum_xxHash 0.8.0)
set(eventlog_minimum_LZ4 1.9.3)

# eventlog_find_at_least(<package> <version>): imports the first installed package that has at least
# this version, and sets eventlog_too_old to the version of a skipped one. find_package cannot do
# that: Abseil accepts only its exact version, and Conan's packages only their major version.
function(eventlog_find_at_least package minimum)
  set(chosen "${${package}_DIR}")
  find_package(${package} 0 EXACT CONFIG QUIET GLOBAL)  # lists the candidates
  set(${package}_DIR "${chosen}" CACHE PATH "The directory of ${package}'s CMake package" FORCE)
  set(eventlog_too_old "" PARENT_SCOPE)
  foreach(config version IN ZIP_LISTS ${package}_CONSIDERED_CONFIGS ${package}_CONSIDERED_VERSIONS)
    if(version VERSION_GREATER_EQUAL minimum OR version STREQUAL "unknown")
      cmake_path(GET config PARENT_PATH folder)
      set(${package}_DIR ${folder} CACHE PATH "The directory of ${package}'s CMake package" FORCE)
      find_package(${package} CONFIG REQUIRED GLOBAL)
      return()
    endif()
    set(eventlog_too_old ${version} PARENT_SCOPE)
    if(chosen)
      return()
    endif()
  endforeach()
endfunction()

# Abseil is part of the API, so a program must have exactly one.
function(eventlog_provide_abseil)
  foreach(name absl abseil abseil-cpp abseil_cpp)  # declared by the parent, but not yet added
    get_property(is_declared GLOBAL PROPERTY _FetchContent_${name}_savedDetails DEFINED)
    if(is_declared AND NOT TARGET absl::base)
      FetchContent_MakeAvailable(${name})
    endif()
  endforeach()
  if(NOT TARGET absl::base AND NOT TARGET absl::status)
    eventlog_find_at_least(absl ${eventlog_minimum_Abseil})
  endif()
  set(too_old "eventlog needs Abseil ${eventlog_minimum_Abseil} or later, but this project uses an \
older one: update it, and set absl_DIR if several are installed.")
  if(TARGET absl::any_invocable)  # first released in the minimum version
    return()
  elseif(TARGET absl::base OR TARGET absl::status OR absl_DIR)
    message(FATAL_ERROR "${too_old}")
  endif()
  eventlog_add_pinned_abseil()
  # A later find_package(absl) gets the same Abseil. If an old one is installed, other installed
  # libraries may have been compiled with that.
  set(config "")
  if(eventlog_too_old)
    set(config "message(FATAL_ERROR [[${too_old}]])")
  endif()
  file(WRITE ${CMAKE_FIND_PACKAGE_REDIRECTS_DIR}/absl-config.cmake "${config}\n")
endfunction()

# Only the headers are used, whose namespace has fmt's version. So another fmt does not conflict.
function(eventlog_provide_fmt)
  if(TARGET fmt::fmt AND NOT fmt_VERSION)
    get_target_property(fmt_VERSION fmt::fmt VERSION)
  endif()
  if(NOT TARGET fmt::fmt AND NOT TARGET fmt::fmt-header-only)
    eventlog_find_at_least(fmt ${eventlog_minimum_fmt})
    set(fmt_VERSION "")
  endif()
  add_library(eventlog_fmt INTERFACE)
  if((fmt_VERSION AND fmt_VERSION VERSION_LESS eventlog_minimum_fmt) OR
     NOT (TARGET fmt::fmt OR TARGET fmt::fmt-header-only))
    eventlog_fetch(fmt)
    target_include_directories(eventlog_fmt SYSTEM INTERFACE ${source}/include)
  elseif(TARGET fmt::fmt-header-only)
    target_link_libraries(eventlog_fmt INTERFACE fmt::fmt-header-only)
    return()
  else()  # Conan's default
    target_include_directories(eventlog_fmt SYSTEM INTERFACE
      $<TARGET_PROPERTY:fmt::fmt,INTERFACE_INCLUDE_DIRECTORIES>)
  endif()
  target_compile_definitions(eventlog_fmt INTERFACE FMT_HEADER_ONLY=1)
endfunction()

# The library inlines xxHash, so applications need not link it.
function(eventlog_provide_xxhash)
  add_library(eventlog_xxhash INTERFACE)
  find_package(xxHash ${eventlog_minimum_xxHash} MODULE QUIET GLOBAL)
  if(xxHash_FOUND)
    target_link_libraries(eventlog_xxhash INTERFACE xxHash::xxhash)
  else()
    eventlog_fetch(xxHash)
    target_include_directories(eventlog_xxhash SYSTEM INTERFACE ${source})
    target_compile_definitions(eventlog_xxhash INTERFACE XXH_INLINE_ALL=)
  endif()
endfunction()

function(eventlog_provide_lz4)
  # The names of our own module, of Conan and vcpkg, and of LZ4's package and source tree.
  set(names LZ4::lz4 lz4::lz4 LZ4::lz4_static LZ4::lz4_shared lz4_static lz4_shared)
  foreach(name IN LISTS names)
    if(TARGET ${name})
      set(EVENTLOG_LZ4 ${name} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  find_package(LZ4 ${eventlog_minimum_LZ4} MODULE QUIET GLOBAL)
  if(LZ4_FOUND)
    set(EVENTLOG_LZ4 LZ4::lz4 PARENT_SCOPE)
  else()
    eventlog_add_pinned_lz4()
    set(EVENTLOG_LZ4 eventlog_lz4 PARENT_SCOPE)
  endif()
endfunction()

find_package(Threads REQUIRED GLOBAL)
eventlog_provide_abseil()
eventlog_provide_fmt()
eventlog_provide_xxhash()
eventlog_provide_lz4()
