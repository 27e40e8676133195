# Defines LZ4::lz4, the target name of LZ4's own CMake package, which Debian does not ship. Used by
# this build and, after installation, by eventlogConfig.cmake.
include(FindPackageHandleStandardArgs)
if(TARGET LZ4::lz4)
  set(LZ4_FOUND TRUE)
  return()
endif()
find_path(LZ4_INCLUDE_DIR lz4frame.h)
find_library(LZ4_LIBRARY lz4)
mark_as_advanced(LZ4_INCLUDE_DIR LZ4_LIBRARY)
if(EXISTS ${LZ4_INCLUDE_DIR}/lz4.h)
  file(STRINGS ${LZ4_INCLUDE_DIR}/lz4.h LZ4_VERSION
    REGEX "^#define LZ4_VERSION_(MAJOR|MINOR|RELEASE) ")
  list(TRANSFORM LZ4_VERSION REPLACE "^#define [A-Z4_]+ +([0-9]+).*" "\\1")
  list(JOIN LZ4_VERSION . LZ4_VERSION)
endif()
find_package_handle_standard_args(LZ4
  REQUIRED_VARS LZ4_LIBRARY LZ4_INCLUDE_DIR VERSION_VAR LZ4_VERSION)
if(LZ4_FOUND)
  add_library(LZ4::lz4 UNKNOWN IMPORTED)
  set_target_properties(LZ4::lz4 PROPERTIES
    IMPORTED_LOCATION ${LZ4_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${LZ4_INCLUDE_DIR})
endif()
