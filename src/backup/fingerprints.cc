#include "backup/fingerprints.h"

#include "base/checksum.h"
#include "base/error.h"
#include "format/indexed_headers.h"
#include "format/record.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {

void Fingerprints::Add(const RecordFingerprint& record) {
  if (record.offset < next_offset_ || record.offset >= end_offset_) return;
  all_.push_back(record);
  next_offset_ = record.offset + 1;
}

void Fingerprints::AddTerms(int64_t offset, const ProducerRecord& record) {
  if (offset < next_offset_ || offset >= end_offset_) return;
  const auto add = [&](const Header& term) { terms_.emplace_back(offset, HashTerm(term, 0).hash); };
  if (!record.key.is_null()) add({.value = record.key});
  ForEachIndexedHeader(record.headers, add);
  ForEachHeader(record.headers, [&](Header header) {
    if (!header.key.starts_with(kErasedHeaderPrefix)) return;
    header.key.remove_prefix(kErasedHeaderPrefix.size());
    erased_terms_.emplace_back(offset, HashTerm(header, 0).hash);
  });
}

void Fingerprints::AddRecords(std::string_view records, int64_t base_offset,
                              int64_t base_timestamp_ms, int32_t leader_epoch,
                              uint16_t attributes) {
  EncodedRecord record;
  while (!records.empty() && DecodeRecord(&records, &record).ok()) {
    const char* const headers =
        record.headers_with_count == nullptr ? record.headers_end : record.headers_with_count;
    const int64_t timestamp_ms = TimestampAt(base_timestamp_ms, record.timestamp_delta_ms);
    uint64_t hash = static_cast<uint64_t>(timestamp_ms) ^ static_cast<uint64_t>(leader_epoch) << 32;
    hash = Hash64({record.key, record.key_size}, hash);
    hash = Hash64({record.value, record.value_size}, hash);
    hash = Hash64({headers, static_cast<std::size_t>(record.headers_end - headers)}, hash);
    if (is_managed_) AddTerms(base_offset + record.offset_delta, ToProducerRecord(record));
    Add({.offset = base_offset + record.offset_delta,
         .hash = hash,
         .key_hash = record.key == nullptr ? 0 : Hash64({record.key, record.key_size}, 0),
         .is_tombstone = record.value == nullptr,
         .is_transactional = (attributes & (kTransactional | kControlBatch)) != 0});
  }
}

void Fingerprints::AddFrame(const JournalFrame& frame) {
  AddRecords(frame.records, frame.batch_base_offset, frame.base_timestamp_ms, frame.leader_epoch,
             frame.attributes);
}

absl::Status Fingerprints::AddSegment(FileSystem* file_system, const std::string& path,
                                      uint64_t identity_seed) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                            file_system->OpenFile(path, FileSystem::Open::kReadOnly));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, file->Size());
  const auto add = [this](const StoredBatch& batch) {
    const BatchHeader& header = batch.header;
    if (header.base_offset >= end_offset_) return absl::CancelledError();
    if (header.next_offset() <= next_offset_) return absl::OkStatus();
    if (batch.records.empty() && header.record_count > 0) {
      // This build cannot decompress the batch, so fingerprint it as a whole. Such a batch is never
      // re-encoded, so its checksum is the same in both copies.
      Add({header.last_offset(), header.body_hash});
    }
    AddRecords(batch.records, header.base_offset, header.base_timestamp_ms, header.leader_epoch,
               header.attributes);
    return absl::OkStatus();
  };
  for (int64_t position = kSegmentHeaderBytes; position >= 0;) {
    const auto scan = ScanSegment(file.get(), path, identity_seed, position, /*next_offset=*/0,
                                  kAnyEpoch, /*allow_gaps=*/true, add, /*needs_records=*/false);
    if (absl::IsCancelled(scan.status())) break;
    EVENTLOG_RETURN_IF_ERROR(scan);
    EVENTLOG_ASSIGN_OR_RETURN(position, FindNextBatch(file.get(), identity_seed,
                                                      scan->end_position + 1, bytes, next_offset_));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
