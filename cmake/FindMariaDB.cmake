# Defines MariaDB::MariaDB for the client library libmariadb, which has no CMake package. Used by
# this build and, after installation, by the mysql connector.
include(FindPackageHandleStandardArgs)
if(TARGET MariaDB::MariaDB)
  set(MariaDB_FOUND TRUE)
  return()
endif()
find_path(MariaDB_INCLUDE_DIR mariadb_rpl.h PATH_SUFFIXES mariadb)
find_library(MariaDB_LIBRARY mariadb PATH_SUFFIXES mariadb)
mark_as_advanced(MariaDB_INCLUDE_DIR MariaDB_LIBRARY)
find_package_handle_standard_args(MariaDB REQUIRED_VARS MariaDB_LIBRARY MariaDB_INCLUDE_DIR)
if(MariaDB_FOUND)
  add_library(MariaDB::MariaDB UNKNOWN IMPORTED)
  set_target_properties(MariaDB::MariaDB PROPERTIES
    IMPORTED_LOCATION ${MariaDB_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${MariaDB_INCLUDE_DIR})
endif()
