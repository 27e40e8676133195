// Decodes the values of a row in the binlog.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "base/bytes.h"
#include "connect/mysql/binlog_table.h"
#include "connect/mysql/charsets.h"
#include "connect/mysql/row_json.h"

namespace eventlog::inline v1::mysql {

// Reads the next row from `reader` into `*row`. The bitmap `present` selects the columns that the
// binlog contains; other columns of `*row` are left unchanged. Fails with DataLoss if the row is
// truncated or malformed, and with Unimplemented if a column has an obsolete type.
absl::Status ReadRow(const BinlogTable& table, std::string_view present, Charsets* charsets,
                     internal::ByteReader* reader, Row* row);

}  // namespace eventlog::inline v1::mysql
