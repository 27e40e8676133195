# The parts of third-party libraries that the broker uses. Their own builds need threads, and need
# to run programs at configure time.
set(absl ${libraries}/abseil/absl)
file(GLOB abseil_sources ${absl}/base/*.cc ${absl}/base/internal/*.cc ${absl}/numeric/*.cc
  ${absl}/status/*.cc ${absl}/strings/*.cc ${absl}/strings/internal/*.cc
  ${absl}/strings/internal/str_format/*.cc ${absl}/synchronization/*.cc
  ${absl}/synchronization/internal/*.cc ${absl}/time/*.cc ${absl}/time/internal/cctz/src/*.cc
  ${absl}/types/*.cc ${absl}/debugging/stacktrace.cc ${absl}/debugging/symbolize.cc
  ${absl}/profiling/internal/exponential_biased.cc)
list(FILTER abseil_sources EXCLUDE REGEX "/[^/]*(test|benchmark|scoped_set_env)[^/]*$")

set(lz4 ${libraries}/lz4/lib)
set(mbedtls ${libraries}/mbedtls/library)
set(re2 ${libraries}/re2)
set(snappy ${libraries}/snappy)
set(zstd ${libraries}/libzstd/lib)
file(GLOB re2_sources ${re2}/re2/*.cc ${re2}/util/rune.cc ${re2}/util/strutil.cc)
list(FILTER re2_sources EXCLUDE REGEX "/(filtered_re2|prefilter|prefilter_tree|set)\\.cc$")
file(GLOB zlib_sources ${libraries}/zlib/inf*.c)
file(GLOB zstd_sources ${zstd}/common/*.c ${zstd}/decompress/*.c)

add_library(libraries STATIC ${abseil_sources} ${re2_sources} ${zlib_sources} ${zstd_sources}
  ${libraries}/zlib/adler32.c ${libraries}/zlib/crc32.c ${libraries}/zlib/zutil.c
  ${lz4}/lz4.c ${lz4}/lz4frame.c ${lz4}/lz4hc.c ${lz4}/xxhash.c
  ${mbedtls}/constant_time.c ${mbedtls}/md.c ${mbedtls}/pkcs5.c ${mbedtls}/platform_util.c
  ${mbedtls}/sha256.c ${mbedtls}/sha512.c
  ${snappy}/snappy.cc ${snappy}/snappy-sinksource.cc ${snappy}/snappy-stubs-internal.cc)
file(CONFIGURE OUTPUT mbedtls_parts.h CONTENT "#define MBEDTLS_MD_C
#define MBEDTLS_PKCS5_C
#define MBEDTLS_SHA256_C
#define MBEDTLS_SHA512_C
")
target_include_directories(libraries SYSTEM PUBLIC ${libraries}/headers ${libraries}/abseil
  ${libraries}/mbedtls/include ${libraries}/zlib ${lz4} ${re2} ${snappy} ${zstd}
  ${PROJECT_BINARY_DIR})
target_compile_definitions(libraries PUBLIC MBEDTLS_CONFIG_FILE=<mbedtls_parts.h>
  PRIVATE HAVE_UNISTD_H ZSTD_DISABLE_ASM)
target_compile_options(libraries PRIVATE -w)
