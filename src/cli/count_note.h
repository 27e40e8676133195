// The footnote that a CLI report prints when its record counts are only upper bounds.
#pragma once

#include <string_view>

#include "format/transactions.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {

inline bool HasTransactions(const inspect::StoredLog& log) {
  return log.FindTopic(internal::kTransactionStateTopic).ok();
}

// Returns the footnote for a report that prints inspect::StoredPartition::RecordCount. These counts
// account for compaction, but include transaction markers and aborted records. Returns an empty
// string if the log does not use transactions.
inline std::string_view CountNote(const inspect::StoredLog& log) {
  if (!HasTransactions(log)) return {};
  return "\nRecord counts are upper bounds: they include transaction markers and aborted "
         "records.\n";
}

}  // namespace eventlog::inline v1::cli
