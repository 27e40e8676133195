# Tests against a real PostgreSQL server, which `./dev setup servers` installs.
file(GLOB postgres_programs /usr/lib/postgresql/*/bin)
find_path(POSTGRES_PROGRAMS postgres HINTS ${postgres_programs})
if(NOT TARGET eventlog_postgres OR NOT POSTGRES_PROGRAMS)
  message(STATUS "tests/components/postgres is skipped: it needs libpq and PostgreSQL's server")
  return()
endif()
eventlog_test(postgres
  coordinator_test.cc disconnect_test.cc kills_test.cc outbox_test.cc
  unresponsive_test.cc sink_test.cc)
target_compile_definitions(postgres_tests PRIVATE EVENTLOG_POSTGRES="${POSTGRES_PROGRAMS}")
target_link_libraries(postgres_tests PRIVATE
  eventlog_postgres eventlog_replication PostgreSQL::PostgreSQL)
find_program(PGBOUNCER pgbouncer HINTS /usr/sbin)
if(NOT PGBOUNCER)
  message(STATUS "PostgreSQL is not tested with a pooler: ./dev setup servers installs pgbouncer")
  return()
endif()
target_sources(postgres_tests PRIVATE pooler_test.cc)
target_compile_definitions(postgres_tests PRIVATE EVENTLOG_PGBOUNCER="${PGBOUNCER}")
