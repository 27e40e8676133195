// The records that represent rows and their changes.
#pragma once

#include <string>
#include <vector>

#include "connect/mysql/binlog.h"
#include "connect/mysql/position.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::mysql {

Record SnapshotRecord(const std::string& topic_prefix, const Table& table, const Row& row);
// For kChange and kTruncate. If the primary key has changed, also returns a tombstone for the old
// key; otherwise the last value of the old key would remain in the topic forever.
std::vector<Record> ChangeRecords(const std::string& topic_prefix, const BinlogEvent& change,
                                  const PartOfTransaction& transaction);

}  // namespace eventlog::inline v1::mysql
