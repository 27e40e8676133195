// The result of `eventlog verify`.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/error.h"

namespace eventlog::inline v1::inspect {

// A problem in a file, with the affected ranges of byte positions and record offsets. The range
// ends are exclusive. -1 means unknown or not applicable.
struct Finding {
  std::string file = {};
  int64_t position = -1;
  int64_t end_position = -1;
  int64_t first_offset = -1;
  int64_t end_offset = -1;
  std::string what = {};
};

struct VerifyReport {
  // The process that has the log open ("process 4711"), or empty. If there is one, the journal and
  // the data after the checkpoint are not checked, because they change during the read.
  std::string holder = {};
  int64_t partitions = 0;
  int64_t segments = 0;
  int64_t batches = 0;
  int64_t records = 0;                 // may count records twice if compaction runs concurrently
  int64_t bytes = 0;                   // total size of the segment files
  int64_t indexes = 0;                 // index files that match their segment
  int64_t journal_groups = 0;          // groups that the next open will replay
  uint64_t missing_journal_group = 0;  // the first fsynced group that is corrupt or missing, or 0
  std::vector<Finding> damage = {};
  // Invalid segment bytes after the checkpointed position. A crash leaves such bytes, and the next
  // open truncates them. Any acknowledged records among them are also in the journal.
  std::vector<Finding> unproven_tails = {};
  // Index files that are corrupt or older than their segment. The log verifies an index before
  // using it, and rebuilds an invalid one.
  std::vector<Finding> useless_indexes = {};
};

// Progress callback. Receives the number of segment bytes read since the last call. May be null.
using OnBytes = std::function<void(int64_t)>;

// Returns the message of `status` without the leading path, which the finding already contains.
std::string MessageWithout(std::string_view path, const absl::Status& status);

// Decodes a mandatory file, called `name` in messages. If it is missing or corrupt, adds a finding
// to *report and returns nullopt. Fails on read errors, and with Unimplemented (kNewerFormat).
template <typename Contents>
absl::StatusOr<std::optional<Contents>> DecodeOrReport(
    const std::string& path, std::string_view name, const absl::StatusOr<std::string>& bytes,
    absl::StatusOr<Contents> (*decode)(std::string_view), VerifyReport* report) {
  if (absl::IsNotFound(bytes.status())) {
    report->damage.push_back({.file = path, .what = std::string(name) + " is missing"});
    return std::optional<Contents>();
  }
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<Contents> contents = decode(*bytes);
  if (contents.ok()) return std::optional<Contents>(*std::move(contents));
  if (absl::IsUnimplemented(contents.status())) return internal::Annotate(contents.status(), path);
  report->damage.push_back({.file = path,
                            .position = 0,
                            .end_position = std::ssize(*bytes),
                            .what = MessageWithout(path, contents.status())});
  return std::optional<Contents>();
}

}  // namespace eventlog::inline v1::inspect
