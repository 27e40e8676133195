// Decodes any file of a log, for `eventlog dump`.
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
  uint64_t generation = 0;      // generation of the groups
  uint64_t first_sequence = 0;  // groups with lower sequence numbers precede the checkpoint
  std::vector<FoundGroup> groups = {};
  std::shared_ptr<const std::string> bytes = {};  // file contents, which `groups` point into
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

// Reads and decodes a file. The file must be in its log's directory, because decoding a journal
// file requires the checkpoint, and decoding an index requires its segment. NotFound; DataLoss: the
// file is corrupt or is not a log file; Unimplemented: it has a newer format. Corruption inside a
// segment is not an error.
absl::StatusOr<LogFile> ReadLogFile(FileSystem* file_system, const std::string& path);

}  // namespace eventlog::inline v1::inspect
