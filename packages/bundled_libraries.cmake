# Defines the dependencies of the core from the folder ${libraries}, which `debian_libraries` has made.
enable_language(C)
set(ABSL_PROPAGATE_CXX_STD ON CACHE BOOL "")
add_subdirectory(${libraries}/abseil abseil EXCLUDE_FROM_ALL SYSTEM)
set(lz4 ${libraries}/lz4/lib)
add_library(lz4 STATIC ${lz4}/lz4.c ${lz4}/lz4frame.c ${lz4}/lz4hc.c ${lz4}/xxhash.c)
# Search after Debian's headers, whose xxhash.h is newer than LZ4's.
target_compile_options(lz4 INTERFACE -idirafter${lz4})
add_library(LZ4::lz4 ALIAS lz4)
foreach(headers fmt::fmt-header-only xxHash::xxhash)
  add_library(${headers} INTERFACE IMPORTED GLOBAL)
  target_include_directories(${headers} INTERFACE ${libraries}/usr/include)
  target_compile_definitions(${headers} INTERFACE FMT_HEADER_ONLY)
endforeach()
