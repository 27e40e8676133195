# Tests against real servers, which `./dev setup servers` installs.
find_program(MARIADB_SERVER mariadbd PATHS /usr/sbin)
find_program(MARIADB_INSTALL_DB mariadb-install-db)
if(NOT TARGET eventlog_mysql OR NOT MARIADB_SERVER OR NOT MARIADB_INSTALL_DB)
  message(STATUS "tests/components/mysql is skipped: it needs libmariadb and MariaDB's server")
  return()
endif()
find_program(MYSQL_8 mysqld NO_DEFAULT_PATH PATHS $ENV{HOME}/.cache/eventlog/mysql-8.4/bin)
find_program(MYSQL_9 mysqld NO_DEFAULT_PATH PATHS $ENV{HOME}/.cache/eventlog/mysql-9/bin)
if(NOT MYSQL_8 OR NOT MYSQL_9)
  message(STATUS "The source is not tested against MySQL: ./dev setup servers installs it")
endif()
find_package(nlohmann_json REQUIRED)
add_compile_definitions(
  EVENTLOG_MARIADB="${MARIADB_SERVER}" EVENTLOG_MARIADB_INSTALL_DB="${MARIADB_INSTALL_DB}"
  EVENTLOG_MYSQL_8="${MYSQL_8}" EVENTLOG_MYSQL_9="${MYSQL_9}"
  EVENTLOG_EMPTY_DATABASES="${CMAKE_CURRENT_BINARY_DIR}/empty")
eventlog_test(mysql binlog_test.cc changes_test.cc ddl_test.cc disconnect_test.cc errors_test.cc
              kills_test.cc mysql_test.cc position_test.cc statement_test.cc tables_test.cc
              tls_test.cc types_test.cc)
target_link_libraries(mysql_tests PRIVATE
  eventlog_mysql MariaDB::MariaDB nlohmann_json::nlohmann_json)
