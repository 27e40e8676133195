#include "connect/postgres/result.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::postgres {
namespace {

// The SQLSTATEs, or prefixes of SQLSTATE classes, of errors that are caused by the record itself.
constexpr std::array<std::string_view, 5> kDataErrorStates = {
    "22",     // an invalid number, invalid JSON, or a value that is too long
    "23",     // a constraint violation
    "44000",  // the CHECK OPTION of a view
    "54000",  // a value that is too long for an index
    "54001",  // JSON that is nested too deeply
};
constexpr std::string_view kSequenceAtEnd = "2200H";
constexpr std::string_view kCheckViolation = "23514";

// Returns the message as one line without control characters, including U+0080 to U+009F, which
// some terminals also interpret.
std::string PrintableLine(absl::string_view message) {
  std::string words(absl::StripAsciiWhitespace(message));
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto byte = static_cast<unsigned char>(words[i]);
    const bool begins_control =
        byte == 0xc2 && i + 1 < words.size() && static_cast<unsigned char>(words[i + 1]) < 0xa0;
    if (absl::ascii_iscntrl(byte) || begins_control) words[i] = ' ';
    if (begins_control) words[++i] = ' ';
  }
  return words;
}

bool IsDataError(std::string_view state) {
  return std::any_of(kDataErrorStates.begin(), kDataErrorStates.end(),
                     [&](std::string_view refusal) { return state.starts_with(refusal); });
}

// Whether the error means that a sequence is exhausted or a table partition is missing. A missing
// partition has the SQLSTATE of a CHECK violation, but its error names a table and no constraint.
// An exception that a trigger raises with that SQLSTATE names neither.
bool IsCapacityError(std::string_view state, const PGresult* result) {
  if (state == kSequenceAtEnd) return true;
  return state == kCheckViolation && PQresultErrorField(result, PG_DIAG_TABLE_NAME) != nullptr &&
         PQresultErrorField(result, PG_DIAG_CONSTRAINT_NAME) == nullptr;
}

}  // namespace

std::string_view Field(const Result& result, int row, int column) {
  return {PQgetvalue(result.get(), row, column),
          static_cast<std::size_t>(PQgetlength(result.get(), row, column))};
}

int64_t NumberField(const Result& result, int row, int column) {
  int64_t number = 0;
  [[maybe_unused]] const bool is_number =
      absl::SimpleAtoi(internal::ToAbsl(Field(result, row, column)), &number);
  return number;
}

absl::Status StatusOf(const PGconn* connection, const PGresult* result) {
  switch (PQresultStatus(result)) {
    case PGRES_COMMAND_OK:
    case PGRES_TUPLES_OK:
      return absl::OkStatus();
    default:
      break;
  }
  const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  if (PQstatus(connection) != CONNECTION_OK || state == nullptr) {
    const std::string words = PrintableLine(PQerrorMessage(connection));
    return absl::UnavailableError(words.empty() ? PQresStatus(PQresultStatus(result)) : words);
  }
  // Omit the error details, which may contain a whole row.
  const std::string message =
      fmt::format("{} (SQLSTATE {})",
                  PrintableLine(PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY)), state);
  if (IsCapacityError(state, result)) return absl::OutOfRangeError(message);
  return IsDataError(state) ? absl::InvalidArgumentError(message) : absl::InternalError(message);
}

}  // namespace eventlog::inline v1::postgres
