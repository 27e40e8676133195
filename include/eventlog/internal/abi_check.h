// Rejects a source file whose language version, standard library or Abseil is incompatible with the
// compiled library. Such a program would fail to link, or crash.
#pragma once

#if __cplusplus < 202002L
#error "eventlog needs C++20: compile with -std=c++20 or later"
#endif

#include <string_view>

#include "absl/base/config.h"

#if defined(ABSL_LTS_RELEASE_VERSION) && ABSL_LTS_RELEASE_VERSION < 20220623
#error "eventlog needs Abseil 20220623 or later: update Abseil, or the include path"
#endif

#define EVENTLOG_INTERNAL_QUOTE(text) #text
#define EVENTLOG_INTERNAL_TEXT(macro) EVENTLOG_INTERNAL_QUOTE(macro)

#ifdef ABSL_LTS_RELEASE_VERSION
#define EVENTLOG_INTERNAL_ABSEIL_VERSION EVENTLOG_INTERNAL_TEXT(ABSL_LTS_RELEASE_VERSION)
#else
#define EVENTLOG_INTERNAL_ABSEIL_VERSION "head"
#endif
#if ABSL_OPTION_USE_INLINE_NAMESPACE
#define EVENTLOG_INTERNAL_ABSEIL   \
  EVENTLOG_INTERNAL_ABSEIL_VERSION \
  " (" EVENTLOG_INTERNAL_TEXT(ABSL_OPTION_INLINE_NAMESPACE_NAME) ")"
#else
#define EVENTLOG_INTERNAL_ABSEIL EVENTLOG_INTERNAL_ABSEIL_VERSION
#endif

#if defined(_LIBCPP_VERSION)
#define EVENTLOG_INTERNAL_STDLIB "libc++"
#elif defined(_GLIBCXX_DEBUG) && _GLIBCXX_USE_CXX11_ABI
#define EVENTLOG_INTERNAL_STDLIB "libstdc++ and _GLIBCXX_DEBUG"
#elif defined(_GLIBCXX_DEBUG)
#define EVENTLOG_INTERNAL_STDLIB "libstdc++, _GLIBCXX_DEBUG and _GLIBCXX_USE_CXX11_ABI=0"
#elif _GLIBCXX_USE_CXX11_ABI
#define EVENTLOG_INTERNAL_STDLIB "libstdc++"
#else
#define EVENTLOG_INTERNAL_STDLIB "libstdc++ and _GLIBCXX_USE_CXX11_ABI=0"
#endif

// The build generates this header from the macros above. It is installed in this directory.
#if __has_include("eventlog_built_abi.h")
#include "eventlog_built_abi.h"
static_assert(std::string_view(EVENTLOG_INTERNAL_BUILT_ABSEIL) == EVENTLOG_INTERNAL_ABSEIL,
              "eventlog was compiled with Abseil " EVENTLOG_INTERNAL_BUILT_ABSEIL
              " but this file uses " EVENTLOG_INTERNAL_ABSEIL
              ": compile eventlog with your Abseil, for example as a CMake subproject");
static_assert(std::string_view(EVENTLOG_INTERNAL_BUILT_STDLIB) == EVENTLOG_INTERNAL_STDLIB,
              "eventlog was compiled with " EVENTLOG_INTERNAL_BUILT_STDLIB
              " but this file uses " EVENTLOG_INTERNAL_STDLIB
              ": add eventlog as a CMake subproject, and set the flag in CMAKE_CXX_FLAGS");
#endif
