# CMAKE_PROJECT_eventlog_INCLUDE of the cross builds in ports.sh: provides the dependencies.
include(${PROJECT_SOURCE_DIR}/packages/cross.cmake)
set(EVENTLOG_EXTRA_TESTS connect event_store replication streams testing)
list(TRANSFORM EVENTLOG_EXTRA_TESTS PREPEND components/)
list(APPEND EVENTLOG_EXTRA_TESTS system/scenario)
if(WIN32)
  include(${CMAKE_CURRENT_LIST_DIR}/windows/tests.cmake)
endif()

cmake_language(DEFER CALL include packages/python-library/native/CMakeLists.txt)
cmake_language(DEFER CALL eventlog_cross_module module ${PROJECT_BINARY_DIR} 3.14)

# The library inlines xxHash, but its tests compare it with the compiled functions.
file(CONFIGURE OUTPUT xxhash.c CONTENT
  "#define XXH_STATIC_LINKING_ONLY\n#define XXH_IMPLEMENTATION\n#include <xxhash.h>\n")
add_library(xxhash STATIC ${PROJECT_BINARY_DIR}/xxhash.c)
target_include_directories(xxhash PRIVATE ${libraries}/usr/include)
target_link_libraries(xxHash::xxhash INTERFACE xxhash)
target_compile_definitions(lz4 PRIVATE XXH_NAMESPACE=LZ4_)
