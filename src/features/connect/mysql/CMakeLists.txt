# eventlog::mysql: change data capture (CDC) from MySQL and MariaDB, built on libmariadb.
find_package(nlohmann_json REQUIRED)
eventlog_connector(mysql
  PACKAGES MariaDB ZLIB
  LIBRARIES eventlog_text MariaDB::MariaDB ZLIB::ZLIB zstd
            $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  SOURCES binary_json.cc binlog.cc binlog_row.cc binlog_state.cc binlog_table.cc cascades.cc
          change_records.cc charsets.cc encodings.cc event_stream.cc events.cc payload.cc
          position.cc row_json.cc server_check.cc session.cc snapshot.cc snapshot_point.cc source.cc
          statement.cc table_types.cc)
