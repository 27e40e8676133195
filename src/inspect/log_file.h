// Decodes any file of a log, for `dump`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/index_file.h"
#include "format/key_index_file.h"
#include "format/key_summary_file.h"
#include "inspect/journal_scan.h"
#include "inspect/segment_walk.h"

namespace eventlog::inline v1::inspect {

struct JournalFile {
  uint64_t generation = 0;      // of the groups
  uint64_t first_sequence = 0;  // the checkpoint covers the groups before it
  std::vector<FoundGroup> groups = {};
  std::shared_ptr<const std::string> bytes = {};  // of the file; the groups are views of them
};

struct IndexFile {
  std::string kind = {};  // "offset index" or "time index"
  bool by_time = false;
  internal::IndexFile index = {};
};

struct KeySummaryFile {
  internal::KeySummaryHeader header = {};
  int64_t entries = 0;
};

using LogFile = std::variant<internal::CatalogFile, internal::Checkpoint, JournalFile, IndexFile,
                             internal::KeyIndexFile, KeySummaryFile, SegmentWalk>;

// Reads a file. A journal file also needs the checkpoint, and an index its segment, so the file
// must be in the directory of its log. NotFound; DataLoss: the file is damaged or does not belong
// to a log; Unimplemented: it has a newer format. Damage inside a segment is not an error.
absl::StatusOr<LogFile> ReadLogFile(FileSystem* file_system, const std::string& path);

}  // namespace eventlog::inline v1::inspect
