// Change data capture (CDC) from MySQL and MariaDB tables. Link eventlog::mysql.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "eventlog/connector.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct MysqlSourceOptions {
  // The server: a host name, an IP address, or the path of a local socket.
  std::string host = "127.0.0.1";
  // The server's port. Ignored for a socket.
  uint16_t port = 3306;
  // The user name. The user needs REPLICATION SLAVE, REPLICATION CLIENT, and SELECT on the tables.
  std::string user = {};
  // A file whose only line is the user's password. Default: no password.
  std::string password_file = {};
  // The server must use TLS, with a certificate for `host` from `ca_file` or, without one, from a
  // CA of the system. Without `ca_file`, a socket, "localhost" and a loopback address are exempt.
  // The other two fields are for a user that requires a client certificate.
  TlsOptions tls = {};
  // The tables to capture, as "database.table", where `*` matches any characters. At least one.
  std::vector<std::string> tables = {};
  // The prefix of each topic name, which is followed by "database.table". Default: no prefix.
  std::string topic_prefix = {};
  // The ID of this replication client, which must be unique among the server's replicas. Default: a
  // random ID.
  uint32_t server_id = 0;
  // Whether to start with a snapshot of all existing rows. Otherwise the source starts with the
  // first change after its first connection.
  bool snapshot = true;
  // The log's LogOptions::max_write_bytes. A larger transaction is split into several writes.
  // Default 16 MiB; 64 KiB to 64 MiB.
  int64_t max_write_bytes = int64_t{16} << 20;
  // Transactions to skip, such as "0-1-7", because the binlog does not contain their changes as
  // rows. The error of a blocked connector lists their IDs. Default: none.
  std::vector<std::string> skip_transactions = {};
  // Accepts tables whose rows a foreign key action changes, such as ON DELETE CASCADE, although the
  // binlog lacks those changes. Otherwise a new connector fails, and an existing one warns.
  bool allow_cascades = false;
  // Never uses TLS: anyone on the network can read and alter the changes.
  bool insecure_plaintext = false;
};

// Returns a source that reads the binlog like a replica: each committed change exactly once, in
// commit order, and the changes of one transaction in one write. It needs binlog_format=ROW,
// binlog_row_image=FULL and binlog_row_metadata=FULL.
//
// A record's key is the primary key as a JSON object. Its value is the new row, or null for a
// deleted row. Headers: `op` (c, u, d, or r for a snapshot row), `gtid`, and `before`, the old row.
// TRUNCATE and DROP TABLE give a record whose `op` is t, and whose key and value are "{}".
//
// For MySQL without GTIDs, `gtid` is the transaction's end in the binlog: "binlog.000002:1570". The
// table `order items` maps to the topic `shop.order_20items`; ConnectorOptions::transform sees the
// original name, and can choose another topic. A sink reads all tables with the pattern "shop.*".
//
// Columns are encoded in JSON as follows:
// - Numeric types, YEAR, BIT: a number with full precision.
// - Text types, ENUM, SET, UUID, INET4, INET6, TIME, JSON: a string, as the server prints it.
// - DATE: "2026-12-21". DATETIME: "2026-12-21T09:30:00.5". TIMESTAMP: "2026-12-21T09:30:00Z" (UTC).
// - Binary types, BLOB, GEOMETRY, VECTOR: a base64 string.
//
// Without `ca_file`, libmariadb 3.4 also trusts a certificate that MariaDB 11.4 has generated for
// itself, if the server proves it with the user's password.
//
// MariaDB's binlog does not distinguish UUID, INET4 and INET6 columns from binary columns, so the
// source queries the server for their types. If a table was created and then dropped or renamed
// while the connector was stopped, that query finds nothing. Such columns are then base64-encoded
// too, and the header `untyped` lists them.
//
// A new connector waits for each table that `tables` names without a `*`. A pattern may match no
// table, because one may be created later. If a table's key is redefined while its snapshot is
// interrupted, the source reads that table again, with a warning. Tables with transaction-precise
// history (BIGINT GENERATED ALWAYS AS ROW START) are refused.
//
// If the server has purged binlogs that were not read yet, or was restored from a backup, the
// connector reports an error and waits. A connector with a new name starts over.
[[nodiscard]] std::unique_ptr<SourceTask> MysqlSource(MysqlSourceOptions options);

}  // namespace eventlog::inline v1
