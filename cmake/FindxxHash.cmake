# Defines xxHash::xxhash, the target name of xxHash's own CMake package, which Debian does not ship.
include(FindPackageHandleStandardArgs)
if(TARGET xxHash::xxhash)
  set(xxHash_FOUND TRUE)
  return()
endif()
find_path(xxHash_INCLUDE_DIR xxhash.h)
find_library(xxHash_LIBRARY xxhash)
mark_as_advanced(xxHash_INCLUDE_DIR xxHash_LIBRARY)
if(EXISTS ${xxHash_INCLUDE_DIR}/xxhash.h)
  file(STRINGS ${xxHash_INCLUDE_DIR}/xxhash.h xxHash_VERSION
    REGEX "^#define XXH_VERSION_(MAJOR|MINOR|RELEASE) ")
  list(TRANSFORM xxHash_VERSION REPLACE "^#define [A-Z4_]+ +([0-9]+).*" "\\1")
  list(JOIN xxHash_VERSION . xxHash_VERSION)
endif()
find_package_handle_standard_args(xxHash
  REQUIRED_VARS xxHash_LIBRARY xxHash_INCLUDE_DIR VERSION_VAR xxHash_VERSION)
if(xxHash_FOUND)
  add_library(xxHash::xxhash UNKNOWN IMPORTED)
  set_target_properties(xxHash::xxhash PROPERTIES
    IMPORTED_LOCATION ${xxHash_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${xxHash_INCLUDE_DIR})
endif()
