// Hashes records one by one, so that two copies of a partition can be compared even if they group
// their records into different batches.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/file_system.h"
#include "format/journal_group.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

struct RecordFingerprint {
  int64_t offset = 0;
  uint64_t hash = 0;      // hash of the leader epoch, timestamp, key, value and headers
  uint64_t key_hash = 0;  // 0 if the record has no key
  bool is_tombstone = false;
  bool is_transactional = false;
};

// Collects the fingerprints of the records in a range of offsets. Segments and frames must be added
// in offset order.
class Fingerprints {
 public:
  Fingerprints(int64_t first_offset, int64_t end_offset, bool is_managed = false)
      : next_offset_(first_offset), end_offset_(end_offset), is_managed_(is_managed) {}

  // Adds the records of a segment file, skipping corrupt batches. Returns FileSystem errors.
  absl::Status AddSegment(FileSystem* file_system, const std::string& path, uint64_t identity_seed);
  void AddFrame(const JournalFrame& frame);

  // Returns the fingerprints, sorted by offset.
  const std::vector<RecordFingerprint>& all() const { return all_; }
  // In a managed topic: the terms that the records have, and those whose erasure they announce (see
  // format/indexed_headers.h), sorted by offset.
  using Terms = std::vector<std::pair<int64_t, uint64_t>>;  // offset, hash
  const Terms& terms() const { return terms_; }
  const Terms& erased_terms() const { return erased_terms_; }

 private:
  void AddRecords(std::string_view records, int64_t base_offset, int64_t base_timestamp_ms,
                  int32_t leader_epoch, uint16_t attributes);
  void Add(const RecordFingerprint& record);
  void AddTerms(int64_t offset, const ProducerRecord& record);

  int64_t next_offset_;
  const int64_t end_offset_;
  const bool is_managed_;
  std::vector<RecordFingerprint> all_;
  Terms terms_;
  Terms erased_terms_;
};

}  // namespace eventlog::inline v1::internal
