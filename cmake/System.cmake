# Rejects unsupported systems and options. See docs/reference/limits.md.
if(NOT CMAKE_SYSTEM_NAME MATCHES "^(Linux|Darwin|Windows)$")
  message(FATAL_ERROR "eventlog supports Linux, macOS and Windows, not ${CMAKE_SYSTEM_NAME}")
elseif(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
  message(STATUS "eventlog on macOS and Windows is experimental, and for development only. The "
                 "CLI, the Kafka endpoint and the connectors need Linux, and are not built.")
endif()

set(eventlog_system_libraries "")
if(APPLE)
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
elseif(WIN32)
  if(MSVC OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
    message(FATAL_ERROR "eventlog on Windows needs the 64-bit GCC or clang of MinGW-w64, for "
                        "example from MSYS2. MSVC and clang-cl are not supported.")
  endif()
  set(eventlog_system_libraries advapi32 bcrypt synchronization ws2_32)
elseif(NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  # Processes share 64-bit atomics, which must be lock-free and aligned as on 64-bit systems.
  include(CheckCXXSourceCompiles)
  block()
    set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
    check_cxx_source_compiles("static_assert(__ARM_EABI__ && __ARM_ARCH >= 7, \"\");"
      EVENTLOG_IS_ARMV7)
  endblock()
  if(NOT EVENTLOG_IS_ARMV7)
    unset(EVENTLOG_IS_ARMV7 CACHE)  # check again with other flags
    message(FATAL_ERROR "eventlog supports no 32-bit system except ARMv7: build for 64 bits, or on "
                        "a Raspberry Pi 2 or later add -march=armv7-a+fp to CMAKE_CXX_FLAGS.")
  endif()
endif()

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 12) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 14))
  message(WARNING "eventlog needs GCC 12 or clang 14, but ${CMAKE_CXX_COMPILER} has the version "
                  "${CMAKE_CXX_COMPILER_VERSION}: set CMAKE_CXX_COMPILER to a newer one.")
endif()

# eventlog_require_linux(<option>...): fails if one of the options is set on another system.
function(eventlog_require_linux)
  foreach(option IN LISTS ARGN)
    if(${option} AND NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
      message(FATAL_ERROR "${option} needs Linux. Turn it off to build the library.")
    endif()
  endforeach()
endfunction()
