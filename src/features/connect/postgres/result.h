// Results of PostgreSQL statements: rows, or an error as absl::Status.
#pragma once

#include <libpq-fe.h>

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::postgres {

struct ResultDeleter {
  void operator()(PGresult* result) const { PQclear(result); }
};
using Result = std::unique_ptr<PGresult, ResultDeleter>;

// Returns a field of a result whose columns are all of type text or bytea, or an empty string for
// NULL. The view is valid as long as the result.
std::string_view Field(const Result& result, int row, int column);
int64_t NumberField(const Result& result, int row, int column);

// Converts a result to a status. `result` may be null, for an error in libpq itself. Codes:
// - InvalidArgument: the data can never be stored.
// - OutOfRange: the data can be stored once a missing table partition is added or an exhausted
//   sequence is extended.
// - Unavailable: the connection is lost or was never made.
// - Internal: all other errors.
absl::Status StatusOf(const PGconn* connection, const PGresult* result);

}  // namespace eventlog::inline v1::postgres
