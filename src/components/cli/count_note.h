// The footnote of reports whose record counts are computed from offsets.
#pragma once

#include <string_view>

#include "format/transactions.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {

inline bool HasTransactions(const inspect::StoredLog& log) {
  return log.FindTopic(internal::kTransactionStateTopic).ok();
}

// For counts by inspect::StoredPartition::RecordCount, which are exact for compacted segments.
// Empty unless the log is used for transactions.
inline std::string_view CountNote(const inspect::StoredLog& log) {
  if (!HasTransactions(log)) return {};
  return "\nRecord counts are upper bounds: they include transaction markers and aborted "
         "records.\n";
}

}  // namespace eventlog::inline v1::cli
