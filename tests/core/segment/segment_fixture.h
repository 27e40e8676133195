// An in-memory partition directory, with helpers to write segment files and to corrupt them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "format/segment_header.h"
#include "io/file_cache.h"
#include "segment/segment.h"
#include "support/batch_factory.h"

namespace eventlog::test {

struct SegmentFixture {
  SegmentFixture() { EVENTLOG_ASSERT(memory.CreateDirectory("/p").ok()); }

  MemoryFileSystem memory;
  FaultFileSystem disk{&memory};  // the file system that the segment uses
  internal::FileCache files{&disk, 100, 100};
  internal::SegmentPlace place = {"/p", TestIdentity(), 0};
  const uint64_t seed = TestIdentity().Seed();
  const std::string path = internal::SegmentPath("/p", 0);

  // Writes the segment file: a header, `batches`, then `zeros` zero bytes. Returns the end position
  // of the batches.
  int64_t WriteFile(const std::vector<SealedBatch>& batches, std::size_t zeros = 0) {
    std::string bytes = internal::EncodeSegmentHeader({place.identity, place.name.base_offset, 1});
    for (const SealedBatch& batch : batches) bytes += batch.bytes;
    const auto end = static_cast<int64_t>(bytes.size());
    bytes.append(zeros, '\0');
    WriteBytes(bytes);
    return end;
  }
  void WriteBytes(std::string_view bytes) {
    files.ForgetAll();
    static_cast<void>(memory.Remove(path));
    auto file = memory.OpenFile(path, FileSystem::Open::kCreateNew);
    EVENTLOG_ASSERT(file.ok() && (*file)->WriteAt(0, absl::MakeConstSpan(&bytes, 1)).ok());
  }
  std::unique_ptr<File> OpenFile() { return OpenFile(path); }
  std::unique_ptr<File> OpenFile(const std::string& name) {
    auto file = disk.OpenFile(name, FileSystem::Open::kExisting);
    EVENTLOG_ASSERT(file.ok());
    return *std::move(file);
  }
  // Flips bits of one byte. Repeating the call restores it.
  void Flip(const std::string& name, int64_t position, char bits = 1) {
    const auto file = OpenFile(name);
    char byte = 0;
    EVENTLOG_ASSERT(file->ReadAt(position, absl::MakeSpan(&byte, 1)).value() == 1);
    byte = static_cast<char>(byte ^ bits);
    const std::string_view piece(&byte, 1);
    EVENTLOG_ASSERT(file->WriteAt(position, absl::MakeConstSpan(&piece, 1)).ok());
  }
  bool Exists(const std::string& name) {
    return memory.OpenFile(name, FileSystem::Open::kReadOnly).ok();
  }

  // Calls Reserve and Append. Tests of those methods call them directly.
  static void Append(internal::Segment* segment, const SealedBatch& batch) {
    EVENTLOG_ASSERT(segment->Reserve(batch.header.batch_bytes()).ok());
    const auto sealed = internal::AsSealedBatch(batch.header, batch.bytes);
    EVENTLOG_ASSERT(segment->Append({&sealed, 1}).ok());
  }
  std::shared_ptr<internal::Segment> Create(const std::vector<SealedBatch>& batches) {
    auto segment = internal::Segment::Create(&files, place, 1, 0);
    EVENTLOG_ASSERT(segment.ok());
    for (const SealedBatch& batch : batches) Append(segment->get(), batch);
    return *segment;
  }
  // Writes a file with these batches and adopts it, as recovery would.
  std::shared_ptr<internal::Segment> Adopt(const std::vector<SealedBatch>& batches, bool sealed) {
    const int64_t end = WriteFile(batches);
    const int64_t next_offset =
        batches.empty() ? place.name.base_offset : batches.back().header.next_offset();
    return internal::Segment::Adopt(&files, place, end, next_offset, sealed);
  }
};

// Returns `batches` contiguous batches of `records` records each, starting at `base_offset`.
inline std::vector<SealedBatch> MakeCountedBatches(int batches, int32_t records,
                                                   std::size_t value_bytes = 20,
                                                   int64_t base_offset = 0) {
  std::vector<SealedBatch> made;
  for (int i = 0; i < batches; ++i) {
    made.push_back(
        MakeCountedBatch(TestIdentity(), base_offset + i * records, records, value_bytes));
  }
  return made;
}

// Returns the position of each batch in a file written by WriteFile.
inline std::vector<int64_t> Positions(const std::vector<SealedBatch>& batches) {
  std::vector<int64_t> positions;
  int64_t position = internal::kSegmentHeaderBytes;
  for (const SealedBatch& batch : batches) {
    positions.push_back(position);
    position += batch.header.batch_bytes();
  }
  return positions;
}

// Returns the batch with a newer format version in its header, and a valid checksum.
inline std::string OfNewerVersion(std::string batch_bytes, uint64_t seed) {
  internal::HeaderFormat format = internal::kRecordBatchFormat;
  ++format.version;
  internal::FinishHeader(batch_bytes.data(), format, seed);
  return batch_bytes;
}

// Whether `batch` equals `sealed` and is at `position`.
inline bool Same(const internal::StoredBatch& batch, const SealedBatch& sealed, int64_t position) {
  return batch.header == sealed.header && batch.position == position &&
         batch.stored == sealed.bytes && batch.records == sealed.records;
}

inline std::string Message(const absl::Status& status) { return std::string(status.message()); }

}  // namespace eventlog::test
