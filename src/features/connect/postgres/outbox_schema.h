// The outbox table, and the trigger that orders its events.
//
// Row IDs are not assigned in commit order, so a deferred trigger gives the rows of a transaction a
// commit number when the transaction commits. If transaction B could see the changes of transaction
// A, then A has the lower commit number. There are two table layouts, which differ in their index:
//
// - The fast layout takes commit numbers from the ID sequence. If a row still has the newest ID at
//   commit time, the trigger does not update the row, and its ID serves as its commit number. Rows
//   are ordered by coalesce(commit_number, id).
// - Tables created by eventlog commit 022beb8 or earlier have a separate sequence for commit
//   numbers, and every row gets one. They keep this layout until the table's owner executes
//   PostgresOutboxUpgrade.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::postgres {

// The parts of a name such as "outbox" or "shop.outbox".
struct TableName {
  explicit TableName(std::string_view name);

  std::string schema;  // empty: it follows the search_path
  std::string table;
};

// Replaces OUTBOX in the statement with `table`.
std::string ForTable(std::string_view table, absl::string_view statement);

// Statements contain a schema's name in string literals, where these characters have a meaning.
inline constexpr char kUnsupportedInSchema[] = R"($'%\:)";

// Transactions that NOTIFY commit one at a time. A process therefore notifies only once per
// kNotifyInterval, and the relay polls frequently for longer than that after each notification.
// The payload is the table's OID.
inline constexpr absl::Duration kNotifyInterval = absl::Milliseconds(50);

// A query to pass through ForTable. It returns two booleans as text: whether the table has the fast
// layout, and whether its trigger is enabled.
inline constexpr char kDescribeOutbox[] = R"(
SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = 'OUTBOX'::regclass AND
               pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)')::text AS is_quick,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'OUTBOX'::regclass AND
               tgname = 'number_at_commit' AND tgenabled IN ('O', 'A'))::text)";

}  // namespace eventlog::inline v1::postgres
