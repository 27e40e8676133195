# Tests against a real MariaDB server, which `./dev setup servers` installs.
find_program(MARIADB_SERVER mariadbd PATHS /usr/sbin)
find_program(MARIADB_INSTALL_DB mariadb-install-db)
if(NOT TARGET eventlog_mysql OR NOT MARIADB_SERVER OR NOT MARIADB_INSTALL_DB)
  message(STATUS "tests/components/mysql is skipped: it needs libmariadb and MariaDB's server")
  return()
endif()
find_package(nlohmann_json REQUIRED)
eventlog_test(mysql binlog_test.cc changes_test.cc kills_test.cc errors_test.cc
              disconnect_test.cc statement_test.cc tables_test.cc tls_test.cc)
target_compile_definitions(mysql_tests PRIVATE
  EVENTLOG_MARIADB="${MARIADB_SERVER}" EVENTLOG_MARIADB_INSTALL_DB="${MARIADB_INSTALL_DB}")
target_link_libraries(mysql_tests PRIVATE
  eventlog_mysql MariaDB::MariaDB nlohmann_json::nlohmann_json)
