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

namespace eventlog::inline v1::postgres {

// Returns the schema-qualified name, which is independent of the search_path.
std::string FullName(std::string_view table);
// Replaces OUTBOX in the statement with the table's full name.
std::string ForTable(std::string_view table, absl::string_view statement);

// A query to pass through ForTable. It returns two booleans as text: whether the table has the fast
// layout, and whether its trigger is enabled.
inline constexpr char kDescribeOutbox[] = R"(
SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = 'OUTBOX'::regclass AND
               pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)')::text AS is_quick,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'OUTBOX'::regclass AND
               tgname = 'number_at_commit' AND tgenabled IN ('O', 'A'))::text)";

}  // namespace eventlog::inline v1::postgres
