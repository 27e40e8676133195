// The table of an outbox, and the trigger that orders its events.
//
// Ids are not in the order of commits, so a deferred trigger numbers the rows of a transaction when
// it commits. If that could see the changes of another, the other one has a lower number. There are
// two kinds of tables, which differ in their index:
//
// - A quick one takes the numbers from the sequence of its ids. A row behind which nobody has added
//   another is not written again: its id is its number. The order is coalesce(commit_number, id).
// - One that was made by 022beb8 or before has a sequence for the numbers, and each row gets one.
//   It stays so until its owner executes PostgresOutboxUpgrade.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/string_view.h"

namespace eventlog::inline v1::postgres {

// With its schema, so that nobody's search_path matters.
std::string FullName(std::string_view table);
// Puts the table's full name in the place of OUTBOX.
std::string ForTable(std::string_view table, absl::string_view statement);

// For ForTable. Returns as text whether the table is a quick one, and whether its trigger works.
inline constexpr char kDescribeOutbox[] = R"(
SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = 'OUTBOX'::regclass AND
               pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)')::text AS is_quick,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'OUTBOX'::regclass AND
               tgname = 'number_at_commit' AND tgenabled IN ('O', 'A'))::text)";

}  // namespace eventlog::inline v1::postgres
