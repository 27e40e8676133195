#include "streams/global_tables.h"

#include <cstddef>

#include "base/error.h"

namespace eventlog::inline v1::streams_internal {

absl::Status GlobalTables::Open(Log* log, const Topology& topology) {
  for (const StoreSpec& spec : topology.stores) {
    std::shared_ptr<MemoryStore>& store = stores_.emplace_back();
    if (spec.global_topic < 0) continue;
    store = std::make_shared<MemoryStore>(spec);
    Reader& reader = readers_.emplace_back();
    reader.store = store.get();
    EVENTLOG_ASSIGN_OR_RETURN(
        reader.consumer,
        log->NewConsumer(
            {.topics = {topology.topics[static_cast<std::size_t>(spec.global_topic)].name},
             .auto_offset_reset = AutoOffsetReset::kEarliest,
             .max_poll_records = kRestoreBatchRecords,
             .isolation_level = IsolationLevel::kReadCommitted}));
  }
  return absl::OkStatus();
}

absl::Status GlobalTables::Read() {
  for (Reader& reader : readers_) EVENTLOG_RETURN_IF_ERROR(reader.store->Restore(&reader.consumer));
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::streams_internal
