#include "connect/mysql/snapshot_point.h"

#include <set>
#include <string>

#include "absl/strings/str_split.h"
#include "base/no_cancellation.h"
#include "connect/mysql/server_check.h"
#include "connect/mysql/session.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

constexpr char kStartSnapshot[] = "START TRANSACTION WITH CONSISTENT SNAPSHOT";

absl::StatusOr<SnapshotPoint> BeginInMariaDb(MYSQL* session) {
  EVENTLOG_RETURN_IF_ERROR(Execute(session, kStartSnapshot));
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows position,
                            Query(session,
                                  "SHOW STATUS WHERE Variable_name IN ('Binlog_snapshot_file', "
                                  "'Binlog_snapshot_position')"));
  if (position.size() != 2)
    return absl::InternalError("the server did not report the binlog position of the snapshot");
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows text,
                            Query(session, fmt::format("SELECT BINLOG_GTID_POS({}, {})",
                                                       QuotedText(position[0][1].value_or("")),
                                                       position[1][1].value_or("0"))));
  if (!text[0][0].has_value())
    return absl::UnavailableError(
        "cannot find the GTID of the snapshot: the binlog file has changed");
  EVENTLOG_ASSIGN_OR_RETURN(const BinlogState state, BinlogState::FromText(*text[0][0]));
  return SnapshotPoint{state, state};
}

// Returns the GTIDs of the transactions that MySQL is committing, and one name for all that have
// no GTID.
absl::StatusOr<std::set<std::string>> FindCommitting(MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows owned, Query(session, "SELECT @@global.gtid_owned"));
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows anonymous,
      Query(session, "SHOW GLOBAL STATUS LIKE 'Ongoing_anonymous_transaction_count'"));
  // "UUID:7#12:8#13", where each number after "#" is a thread.
  std::set<std::string> committing =
      absl::StrSplit(owned[0][0].value_or(""), absl::ByAnyChar(":,\n"));
  std::erase_if(committing, [](const std::string& word) { return word.find('#') == word.npos; });
  if (!anonymous.empty() && anonymous[0][1] != "0") committing.insert("anonymous");
  return committing;
}

// Waits for the commits that are in progress.
absl::Status AwaitCommits(MYSQL* session) {
  const absl::Duration end = Clock::System()->Monotonic() + absl::Seconds(10);
  EVENTLOG_ASSIGN_OR_RETURN(std::set<std::string> awaited, FindCommitting(session));
  while (!awaited.empty()) {
    if (Clock::System()->Monotonic() > end) {
      return absl::UnavailableError(
          "cannot find the binlog position of the snapshot: the server has been committing for 10 "
          "s without a pause; a busy server needs gtid_mode=ON");
    }
    internal::UncancellableSleep(absl::Microseconds(200));
    EVENTLOG_ASSIGN_OR_RETURN(const std::set<std::string> now, FindCommitting(session));
    std::erase_if(awaited, [&now](const std::string& each) { return !now.contains(each); });
  }
  return absl::OkStatus();
}

// A transaction is first written to the file, then becomes visible, and then enters gtid_executed.
absl::StatusOr<SnapshotPoint> BeginInMysql(MYSQL* session, const BinlogState& like) {
  const bool uses_files = like.As<BinlogState::InFile>() != nullptr;
  EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd before, FindEnd(session, &like));
  if (uses_files) EVENTLOG_RETURN_IF_ERROR(AwaitCommits(session));
  EVENTLOG_RETURN_IF_ERROR(Execute(session, kStartSnapshot));
  if (!uses_files) EVENTLOG_RETURN_IF_ERROR(AwaitCommits(session));
  EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd after, FindEnd(session, &like));
  return SnapshotPoint{before.state, after.state};
}

}  // namespace

absl::StatusOr<SnapshotPoint> BeginSnapshot(MYSQL* session, const BinlogState& like) {
  // Keep the server from closing the connection when slow writes to the log delay our reads.
  EVENTLOG_RETURN_IF_ERROR(Execute(session, "SET net_write_timeout = 3600"));
  EVENTLOG_RETURN_IF_ERROR(
      Execute(session, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
  EVENTLOG_ASSIGN_OR_RETURN(SnapshotPoint point, IsMariaDb(session) ? BeginInMariaDb(session)
                                                                    : BeginInMysql(session, like));
  EVENTLOG_RETURN_IF_ERROR(Execute(session, "SAVEPOINT eventlog"));
  return point;
}

}  // namespace eventlog::inline v1::mysql
