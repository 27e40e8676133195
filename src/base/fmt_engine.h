// This header is precompiled into every source file, so that only error.cc instantiates fmt's
// formatting engine. Each additional instantiation would cost two to three seconds of compile time
// and 70 KB of object code.
#pragma once

#include "fmt/format.h"

static_assert(FMT_VERSION >= 90000, "eventlog needs fmt 9 or later");

#if FMT_VERSION / 10000 == 9  // other fmt versions have a different signature
extern template void fmt::detail::vformat_to(buffer<char>&, string_view, format_args, locale_ref);
#endif
