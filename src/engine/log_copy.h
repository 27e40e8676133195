// The metadata that a replica needs to copy a log.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "format/catalog_file.h"
#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

class Partition;

struct LogCopy {
  CatalogFile catalog = {};
  Checkpoint checkpoint = {};  // the offsets of each partition, and the state of groups
};

// The records of a partition that remain to be copied: from its high watermark to `end_offset`.
struct MissingRecords {
  std::shared_ptr<Partition> partition;
  std::pair<int32_t, int32_t> key;  // topic id and partition number
  int64_t end_offset = 0;
};

}  // namespace eventlog::inline v1::internal
