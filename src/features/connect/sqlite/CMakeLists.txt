# eventlog::sqlite: an outbox, an inbox and the checkpoints of views, built on libsqlite3.
# CMake 4 renamed the target that FindSQLite3 defines.
set(EVENTLOG_SQLITE3 $<IF:$<TARGET_EXISTS:SQLite3::SQLite3>,SQLite3::SQLite3,SQLite::SQLite3>
  CACHE INTERNAL "The libsqlite3 target")
eventlog_connector(sqlite
  PACKAGES SQLite3 LIBRARIES ${EVENTLOG_SQLITE3}
  SOURCES commit_watch.cc inbox.cc outbox.cc outbox_cleaner.cc outbox_reader.cc outbox_source.cc
          outbox_table.cc statement.cc view.cc write_lock.cc)
