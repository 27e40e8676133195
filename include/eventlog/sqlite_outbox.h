// A transactional outbox for SQLite: an application stores events in the same transaction as its
// own rows. Link eventlog::sqlite.
//
// Applications in other languages can also add events to the same database:
//
//   INSERT INTO eventlog_outbox(topic, key, value) VALUES ('orders', 'order-1', 'paid');
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/record.h"

struct sqlite3;

namespace eventlog::inline v1 {

// Checked by SqliteOutbox::Open.
struct SqliteOutboxOptions {
  // The application's database file. It must be in WAL mode, where readers never block a writer. If
  // the file is replaced, the outbox continues with the new file, or reports why it cannot.
  std::string database = {};
  // The name of the connector, and of the group that stores its position in the log. Each database
  // needs its own name.
  std::string name = "sqlite-outbox";
  // How often to poll for events if the system's limit of inotify instances is reached. Otherwise a
  // commit of any process wakes the relay. Default 100 ms; 1 ms to 1 min.
  absl::Duration poll_interval = absl::Milliseconds(100);
  // As in ConnectorOptions: with `standby`, every worker of a service can open the outbox. One of
  // them relays, and Append works in all. Default false.
  bool standby = false;
  // As in ConnectorOptions: the topic for rows that the log rejects, such as an oversized one from
  // an INSERT. Default: none, so such a row blocks the later ones.
  std::string dead_letter_topic = {};
  // Whether each record gets the header `id`, unless it has one. The ID is unique, and stays the
  // same in mirrors and after a restore, so receivers can deduplicate by it. Default false.
  bool add_id = false;
  // Whether the relay deletes the relayed rows itself. It then writes to the database, so other
  // writers need a busy timeout and BEGIN IMMEDIATE. Not set (default): only if they accumulate,
  // because the application adds rows with INSERT instead of Append.
  std::optional<bool> delete_relayed = {};
  // False: this process only appends, and leaves the table to the log of another process. Its
  // connector is closed. Default true.
  bool relay = true;
};

// Returns the SQL that creates the outbox table, for a migration. It is idempotent.
std::string SqliteOutboxSchema();

// Relays the rows of the table `eventlog_outbox` to the log, each exactly once and in commit order.
// The rows of one transaction may be split across several writes. The table `eventlog_owners` names
// the log. The connector of another log reads no row, and reports kWrongLog; see AdoptTable.
//
// It syncs the database before it writes to the log, even if the application does not
// (synchronous=NORMAL), so the log never has an event whose transaction was lost to power loss. By
// default it writes to the database only to claim the table, and when the relay of a log in memory
// stops. So it causes no SQLITE_BUSY in your code, except while it opens a database that no other
// connection has open. Thread-safe; movable while no method runs.
// Close your last connection after the outbox, because the outbox cannot do what SQLite does on the
// last close: move the -wal file into the database.
class SqliteOutbox {
 public:
  // Opens the outbox. Creates and claims the table if necessary, and waits up to 5 s for other
  // writers. FailedPrecondition: the database is not in WAL mode. Without `standby` also: the name
  // is in use (kGroupActive); or the log's events do not match the database, because the table was
  // dropped or one of the two was restored from a backup, and the message explains how to proceed.
  // NotFound: the database does not exist. InvalidArgument (kInvalidOption). Other errors as
  // Connector::Start and Append.
  [[nodiscard]] static absl::StatusOr<SqliteOutbox> Open(Log& log,
                                                         const SqliteOutboxOptions& options);

  SqliteOutbox();   // closed
  ~SqliteOutbox();  // closes the outbox
  SqliteOutbox(SqliteOutbox&&) noexcept;
  SqliteOutbox& operator=(SqliteOutbox&&) noexcept;

  // Adds the record to the open transaction of `database`, or in its own transaction if none is
  // open. The record reaches the log when the transaction commits, and never if it rolls back. The
  // key determines its partition. Also deletes up to 1,000 rows that were already relayed.
  //
  // InvalidArgument: the log would reject the record (kInvalidTopicName, kRecordTooLarge,
  // kInvalidOption: it sets partition, expected_version or expected_offset). Unavailable:
  // SQLITE_BUSY; ResourceExhausted: SQLITE_FULL; Internal: other SQLite errors. FailedPrecondition
  // (kClosed).
  [[nodiscard]] absl::Status Append(sqlite3* database, std::string_view topic,
                                    const ProducerRecord& record);
  // Deletes the relayed rows except the last one, which marks the outbox's position. Call it
  // periodically if Append is not used. Same errors as Append.
  [[nodiscard]] absl::Status DeleteRelayed(sqlite3* database);
  // Returns the connector that relays the rows, for its state, its errors and CatchUp. Valid as
  // long as this object, which must come from Open.
  Connector& connector() ABSL_ATTRIBUTE_LIFETIME_BOUND;
  // Stops the relay after its current write, and closes its connection to the database. Rows that
  // are not relayed yet stay in the table for the next outbox; to relay them first, call
  // connector().CatchUp. Closing it again is OK. Same errors as Connector::Close.
  [[nodiscard]] absl::Status Close();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1
