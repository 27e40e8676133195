# Builds the test broker as one WebAssembly file. ./build runs this; src/test_broker/wasm has the
# code.
cmake_minimum_required(VERSION 3.25...4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(eventlog_wasm LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 23)
file(REAL_PATH ${PROJECT_SOURCE_DIR}/../.. root)
set(src ${root}/src)
set(libraries ${PROJECT_BINARY_DIR}/libraries)
set(sysroot ${libraries}/usr)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${root} ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()

# -Os: every host compiles the file again, which takes time proportional to its size.
add_compile_options(--sysroot=${sysroot} -Os -DNDEBUG -fno-exceptions -mbulk-memory
  -mnontrapping-fptoint -fmacro-prefix-map=${root}/=)
set(emulated signal mman getpid process-clocks)
foreach(part IN LISTS emulated)
  string(TOUPPER ${part} part)
  string(REPLACE - _ part ${part})
  add_compile_definitions(_WASI_EMULATED_${part})
endforeach()
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-nostdinc++>)
include_directories(SYSTEM one_thread
  $<$<COMPILE_LANGUAGE:CXX>:${sysroot}/lib/llvm-19/include/wasm32-wasi/c++/v1>)

include(libraries.cmake)

# Compile whole folders, so that a new Linux-only file is noticed immediately. The following files
# are excluded: src/test_broker/wasm replaces the parts of them that a memory log needs.
set(linux
  base/checksum_avx2 io/secret_file
  client/log_backup engine/engine_read_only engine/engine_shared tailing/log_tailer
  tailing/partition_tailer
  net/standby_thread net/frame_client net/listener net/local_users
  net/loop net/tcp_link net/tcp_transport net/tls
  console/event_stores security/digest)
list(JOIN linux | linux)
add_executable(broker
  ${src}/inspect/stored_file.cc ${src}/os/fallback/boot_id.cc ${src}/os/fallback/staging_memory.cc
  ${src}/os/posix/system_clock.cc)
file(GLOB kafka LIST_DIRECTORIES ON ${src}/services/kafka/* ${src}/test_broker/*)
list(FILTER kafka EXCLUDE REGEX /wasm$)
foreach(folder client engine catalog group partition journal segment format io base)
  list(APPEND folders ${src}/${folder})
endforeach()
foreach(folder IN LISTS folders kafka ITEMS ${src}/services/kafka ${src}/test_broker
        ${src}/support/net ${src}/support/text)
  set(patterns ${folder}/*.cc)
  if(folder STREQUAL ${src}/engine)
    list(APPEND patterns ${folder}/*/*.cc)
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "/(${linux})\\.cc$")
  if(sources)
    target_sources(broker PRIVATE ${sources})
    cmake_path(GET folder FILENAME group)
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${group})
  endif()
endforeach()
add_subdirectory(${src}/test_broker/wasm wasm)
set_target_properties(broker PROPERTIES SUFFIX .wasm UNITY_BUILD ON UNITY_BUILD_MODE GROUP)

include(${src}/services/kafka/console/page.cmake)
target_include_directories(broker PRIVATE
  ${root}/include ${src} ${src}/services ${src}/support ${PROJECT_BINARY_DIR})
target_compile_definitions(broker PRIVATE FMT_HEADER_ONLY JSON_NOEXCEPTION)
target_compile_options(broker PRIVATE -Wall -Werror)
list(TRANSFORM emulated PREPEND wasi-emulated-)
target_link_libraries(broker PRIVATE libraries ${emulated} c++ c++abi c
  ${sysroot}/lib/llvm-19/lib/clang/19/lib/wasi/libclang_rt.builtins-wasm32.a)
# Place the stack first, so that a stack overflow traps.
target_link_options(broker PRIVATE --sysroot=${sysroot} -nodefaultlibs -mexec-model=reactor
  LINKER:--strip-all,--stack-first,-z,stack-size=1048576)
