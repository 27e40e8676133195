# eventlog::mysql: change data capture (CDC) from MariaDB, built on libmariadb.
find_package(nlohmann_json REQUIRED)
eventlog_connector(mysql
  PACKAGES MariaDB ZLIB
  LIBRARIES eventlog_text MariaDB::MariaDB ZLIB::ZLIB
            $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  SOURCES binlog.cc binlog_row.cc binlog_table.cc charsets.cc position.cc row_json.cc
          server_check.cc session.cc snapshot.cc source.cc statement.cc table_types.cc)
