// Reads the binlog of a MariaDB server by connecting as a replica.
#pragma once

// clang-format off
#include <mysql.h>
#include <mariadb_rpl.h>  // requires the preceding header
// clang-format on

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/bytes.h"
#include "connect/mysql/binlog_table.h"
#include "connect/mysql/charsets.h"
#include "connect/mysql/position.h"
#include "connect/mysql/row_json.h"
#include "connect/mysql/session.h"
#include "connect/mysql/statement.h"
#include "connect/mysql/table_types.h"
#include "eventlog/mysql_source.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {

// A transaction consists of kBegin, one kChange for each changed row of a captured table, and kEnd.
struct BinlogEvent {
  enum class Kind { kNothing, kBegin, kChange, kEnd };
  Kind kind = Kind::kNothing;
  // Set for kBegin.
  Gtid gtid = {};
  int64_t time_s = 0;
  // Set for kChange. Valid until the next event.
  const Table* table = nullptr;
  // The row before the change, or nullopt for an insert. If `after` is also nullopt, the change
  // affected only history rows of a system-versioned table.
  std::optional<Row> before = {};
  std::optional<Row> after = {};               // row after the change; nullopt for a delete
  absl::Span<const std::string> untyped = {};  // see BinlogTable
};

// Not thread-safe.
class Binlog {
 public:
  // Starts reading the binlog after the transactions in `state`. Uses `session` to query metadata
  // that the binlog lacks, and caches some of it in `types`. `session` and `types` must outlive
  // this object.
  static absl::StatusOr<std::unique_ptr<Binlog>> Open(const MysqlSourceOptions& options,
                                                      const internal::Subscription& tables,
                                                      const GtidState& state, TableTypes* types,
                                                      MYSQL* session);

  // Waits for the next event, and returns kNothing after 100 ms without one. Errors:
  // - OutOfRange: the server does not have the transactions after `state`.
  // - FailedPrecondition, Unimplemented: the binlog does not contain some changes as complete rows.
  //   The message explains why.
  absl::StatusOr<BinlogEvent> Next();
  // Skips all changes of the transaction that has just begun.
  void SkipTransaction() { skips_ = true; }
  // Whether more binlog data can be read without blocking. May return false although a small amount
  // is buffered.
  bool HasMore() const;
  int descriptor() const { return static_cast<int>(mysql_get_socket(stream_.get())); }

 private:
  struct CloseReplica {
    void operator()(MARIADB_RPL* replica) const { mariadb_rpl_close(replica); }
  };
  struct FreePacket {
    void operator()(MARIADB_RPL_EVENT* packet) const { mariadb_free_rpl_event(packet); }
  };
  struct KnownTable {
    std::string description;
    std::shared_ptr<const BinlogTable> table;
  };

  Binlog(const MysqlSourceOptions& options, internal::Subscription tables, const GtidState& state,
         TableTypes* types, MYSQL* session)
      : skipped_(options.skip_transactions),
        tables_(std::move(tables)),
        types_(types),
        session_(session),
        charsets_(session),
        last_(state.ToText()) {}
  absl::StatusOr<BinlogEvent> Advance();
  // Called when fetching an event has failed. Returns the error, or OK if the event can be skipped.
  absl::Status FetchError() const;
  // Returns the error for an event that libmariadb cannot parse.
  absl::Status UnreadError(const absl::Status& error) const;
  // Whether skip_transactions lists the current transaction.
  bool IsSkipped() const;
  absl::StatusOr<std::optional<BinlogEvent>> Read();
  BinlogEvent Begin();
  absl::StatusOr<std::optional<BinlogEvent>> ReadQuery(const MARIADB_STRING& text,
                                                       const MARIADB_STRING& database);
  bool Reads(std::string_view table) const;
  // Fails if `statement` changes captured tables in a way that the binlog does not record as row
  // events.
  absl::Status CheckStatement(const Statement& statement, bool is_end) const;
  absl::Status ReadDescription();
  absl::Status BeginRows();
  absl::StatusOr<BinlogEvent> ReadChange();

  const std::vector<std::string> skipped_;
  const internal::Subscription tables_;
  TableTypes* const types_;
  MYSQL* const session_;
  Charsets charsets_;
  std::string last_;  // GTID of the current transaction; initially the start position
  Session stream_;
  std::unique_ptr<MARIADB_RPL, CloseReplica> replica_;
  std::unique_ptr<MARIADB_RPL_EVENT, FreePacket> packet_;
  std::map<std::string, KnownTable> known_;  // by table name
  // Captured tables of this transaction, by binlog table ID.
  std::map<uint64_t, std::shared_ptr<const BinlogTable>> numbered_;
  unsigned flags_ = 0;                             // GTID event flags of this transaction
  bool skips_ = false;                             // this transaction is skipped
  bool has_changes_ = false;                       // this transaction changed captured tables
  std::shared_ptr<const BinlogTable> table_;       // table that rows_ belongs to
  internal::ByteReader rows_{std::string_view()};  // unread rows in packet_
};

}  // namespace eventlog::inline v1::mysql
