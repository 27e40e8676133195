// Reads the transactions in the binlog of a MySQL or MariaDB server.
#pragma once

#include <mysql.h>

#include <cstdint>
#include <deque>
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
#include "connect/mysql/event_stream.h"
#include "connect/mysql/row_json.h"
#include "connect/mysql/statement.h"
#include "connect/mysql/table_types.h"
#include "eventlog/mysql_source.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {

// A transaction consists of kBegin, an event for each of its effects on captured tables, and kEnd.
struct BinlogEvent {
  enum class Kind {
    kNothing,
    kBegin,
    kChange,    // of one row
    kTruncate,  // the table `name` has lost all its rows
    kRewrite,   // a statement has changed the rows of `name` in another way, without row events
    kCascade,   // the table `name` has gained a foreign key that changes its rows
    kEnd
  };
  Kind kind = Kind::kNothing;
  // Set for kBegin.
  TransactionId id = {};
  int64_t time_s = 0;
  // Set for kChange. Valid until the next event.
  const Table* table = nullptr;
  // The row before the change, or nullopt for an insert. If `after` is also nullopt, the change
  // affected only history rows of a system-versioned table.
  std::optional<Row> before = {};
  std::optional<Row> after = {};               // row after the change; nullopt for a delete
  absl::Span<const std::string> untyped = {};  // see BinlogTable
  std::string name = {};
};

// Not thread-safe.
class Binlog {
 public:
  // Starts reading the binlog after the transactions in `state`. Uses `session` to query metadata
  // that the binlog lacks, and caches some of it in `types`. `session` and `types` must outlive
  // this object.
  static absl::StatusOr<std::unique_ptr<Binlog>> Open(const MysqlSourceOptions& options,
                                                      const internal::Subscription& tables,
                                                      const BinlogState& state, TableTypes* types,
                                                      MYSQL* session);

  // Waits for the next event, and returns kNothing after 100 ms without one. Errors:
  // - OutOfRange: the server does not have the transactions after `state`.
  // - FailedPrecondition, Unimplemented: the binlog does not contain some changes as complete rows.
  //   The message explains why.
  absl::StatusOr<BinlogEvent> Next();
  // Skips all changes of the transaction that has just begun.
  void SkipTransaction() { skips_ = true; }
  // Fails unless the changes of this transaction are certain before its end, and so can be stored.
  absl::Status CheckCommitted() const;
  // Whether more binlog data can be read without blocking. May return false although a small amount
  // is buffered.
  bool HasMore() const { return !ready_.empty() || rows_.remaining() > 0 || stream_.HasMore(); }
  int descriptor() const { return stream_.descriptor(); }

 private:
  struct KnownTable {
    std::string description;
    std::shared_ptr<const BinlogTable> table;
  };

  Binlog(const MysqlSourceOptions& options, internal::Subscription tables, const BinlogState& state,
         TableTypes* types, MYSQL* session)
      : skipped_(options.skip_transactions),
        wanted_(options.tables),
        tables_(std::move(tables)),
        uses_files_(state.As<BinlogState::InFile>() != nullptr),
        types_(types),
        session_(session),
        charsets_(session),
        last_(state.ToText()) {}
  absl::StatusOr<BinlogEvent> Advance();
  absl::Status WithSkipHint(const absl::Status& error) const;
  // Whether skip_transactions lists the current transaction.
  bool IsSkipped() const;
  // These add to ready_ or rows_.
  absl::Status Read(const Event& event);
  void Begin(GtidEvent gtid);
  void End();
  absl::Status ReadQuery(const Event& event);
  void AddEffects(const Statement& statement);
  absl::Status BeginRows(const Event& event);
  bool Reads(std::string_view table) const;
  // Fails if `statement` changes captured tables in a way that the binlog does not record as row
  // events.
  absl::Status CheckStatement(const Statement& statement, bool is_end) const;
  absl::Status ReadDescription(const Event& event);
  absl::StatusOr<BinlogEvent> ReadChange();

  const std::vector<std::string> skipped_;
  const std::vector<std::string> wanted_;  // the patterns of tables_
  const internal::Subscription tables_;
  const bool uses_files_;  // transactions are identified by FileOffset
  TableTypes* const types_;
  MYSQL* const session_;
  Charsets charsets_;
  bool has_lowercase_names_ = false;  // whatever case a statement uses
  std::string last_;                  // ID of the current transaction; initially the start position
  EventStream stream_;
  std::deque<BinlogEvent> ready_;
  std::map<std::string, KnownTable> known_;  // by table name
  // Captured tables of this transaction, by binlog table ID.
  std::map<uint64_t, std::shared_ptr<const BinlogTable>> numbered_;
  GtidEvent transaction_;
  bool is_xa_ = false;  // this MySQL transaction ends by being committed or only prepared
  bool skips_ = false;  // this transaction is skipped
  std::shared_ptr<const BinlogTable> table_;  // the last one that this transaction has changed
  std::string buffer_;
  RowsEvent rows_event_;
  internal::ByteReader rows_{std::string_view()};  // unread rows of rows_event_
};

}  // namespace eventlog::inline v1::mysql
