# Rejects unsupported systems and options. See docs/platforms.md.
if(CMAKE_SYSTEM_NAME STREQUAL "Darwin")
  message(STATUS "eventlog on macOS is experimental, and for development only. The CLI, the Kafka "
                 "endpoint and the connectors need Linux, and are not built.")
  if(CMAKE_OSX_DEPLOYMENT_TARGET AND CMAKE_OSX_DEPLOYMENT_TARGET VERSION_LESS 14.4)
    message(FATAL_ERROR "eventlog needs macOS 14.4 or later, but CMAKE_OSX_DEPLOYMENT_TARGET is "
                        "${CMAKE_OSX_DEPLOYMENT_TARGET}")
  elseif(CMAKE_HOST_APPLE AND CMAKE_HOST_SYSTEM_VERSION VERSION_LESS 23.4)
    message(FATAL_ERROR "eventlog needs macOS 14.4 or later")
  endif()
  include(CheckCXXSourceCompiles)
  block()
    unset(CMAKE_CXX_STANDARD)
    set(CMAKE_REQUIRED_FLAGS -std=c++20)
    check_cxx_source_compiles("#include <atomic>\nint main() { int i = 0; return std::atomic_ref(i); }"
      EVENTLOG_HAS_ATOMIC_REF)
  endblock()
  if(NOT EVENTLOG_HAS_ATOMIC_REF)
    unset(EVENTLOG_HAS_ATOMIC_REF CACHE)  # check again after an update
    message(FATAL_ERROR "eventlog needs std::atomic_ref, which libc++ has from version 19 on. "
                        "Update Xcode, or use Homebrew's llvm.")
  endif()
elseif(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
  message(FATAL_ERROR "eventlog supports Linux and macOS, not ${CMAKE_SYSTEM_NAME}")
endif()

# eventlog_require_linux(<option>...): fails if one of the options is set on another system.
function(eventlog_require_linux)
  foreach(option IN LISTS ARGN)
    if(${option} AND NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
      message(FATAL_ERROR "${option} needs Linux. Turn it off to build the library for macOS.")
    endif()
  endforeach()
endfunction()
