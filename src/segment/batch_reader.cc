#include "segment/batch_reader.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Size of each read in FindNextBatch.
constexpr int64_t kSearchBytes = 1 << 20;
// Extra buffer space, so that a batch of the default size that straddles the end of a read can be
// completed without reallocating.
constexpr int64_t kRoomBytes = (64 << 10) + static_cast<int64_t>(kBatchHeaderBytes);
// Number of bytes whose copying costs about as much as one system call. Rereading more than this is
// worse than an extra call.
constexpr int64_t kCallBytes = 8 << 10;
constexpr int64_t kHeaderBytes = static_cast<int64_t>(kBatchHeaderBytes);

// Keeps a compressed batch alive: the bytes of the file and their decompressed contents.
struct Decompressed {
  std::shared_ptr<const char[]> file_bytes;
  std::string records;
};

// The state of one call of ReadBatches. Its buffer holds the file's bytes from range.position on.
class BatchFill {
 public:
  BatchFill(File* file, const std::string& path, uint64_t identity_seed, const BatchRange& range)
      : file_(file),
        path_(path),
        seed_(identity_seed),
        needs_records_(range.needs_records),
        position_(range.position),
        available_bytes_(range.limit - range.position) {}

  absl::Status Run(int64_t max_bytes, std::vector<StoredBatch>* batches) {
    // Read enough to check a header of any version.
    const int64_t first_bytes = std::max(max_bytes, static_cast<int64_t>(kMaxHeaderBytes));
    EVENTLOG_RETURN_IF_ERROR(Fetch(std::min(first_bytes, available_bytes_)));
    int64_t at = 0;
    do {
      StoredBatch batch;
      bool more_bytes_needed = false;
      absl::Status status = Parse(at, &batch, &more_bytes_needed);
      if (more_bytes_needed) {
        if (at > 0 && !IsWorthFetching(at, batch.header)) break;
        status = Fetch(at + batch.header.batch_bytes());
        if (status.ok()) status = Parse(at, &batch, &more_bytes_needed);
      }
      // If valid batches precede the error, return them now. The next call reports the error.
      if (at > 0 && !status.ok()) break;
      if (!status.ok()) {
        return Annotate(status, fmt::format("{}: batch at position {}", path_, position_));
      }
      at += batch.header.batch_bytes();
      next_offset_ = batch.header.next_offset();
      batches->push_back(std::move(batch));
    } while (at < std::min(available_bytes_, max_bytes));
    return absl::OkStatus();
  }

 private:
  // Whether to complete a batch that the first read covered only partly, instead of leaving it for
  // the next call. That pays off if the buffer has room, and if rereading the part already fetched
  // would cost more than another system call.
  bool IsWorthFetching(int64_t at, const BatchHeader& header) const {
    return at + header.batch_bytes() <= capacity_bytes_ && fetched_bytes_ - at >= kCallBytes;
  }

  // Fills the buffer up to `bytes`, which must lie within the range.
  absl::Status Fetch(int64_t bytes) {
    if (bytes > capacity_bytes_) Grow(std::min(bytes + kRoomBytes, available_bytes_));
    const std::size_t wanted_bytes = static_cast<std::size_t>(bytes - fetched_bytes_);
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::size_t read_bytes,
        file_->ReadAt(position_ + fetched_bytes_,
                      absl::MakeSpan(buffer_.get() + fetched_bytes_, wanted_bytes)));
    fetched_bytes_ += static_cast<int64_t>(read_bytes);
    // The file is shorter than expected. Return its complete batches first; the partial one is then
    // reported as truncated.
    if (read_bytes < wanted_bytes) available_bytes_ = fetched_bytes_;
    return absl::OkStatus();
  }

  void Grow(int64_t capacity_bytes) {
    auto larger = std::make_shared_for_overwrite<char[]>(static_cast<std::size_t>(capacity_bytes));
    std::copy_n(buffer_.get(), fetched_bytes_, larger.get());
    buffer_ = std::move(larger);
    capacity_bytes_ = capacity_bytes;
  }

  // Decodes and verifies the batch `at` bytes into the buffer.
  absl::Status Parse(int64_t at, StoredBatch* batch, bool* more_bytes_needed) {
    *more_bytes_needed = false;
    const std::string_view bytes(buffer_.get() + at, static_cast<std::size_t>(fetched_bytes_ - at));
    EVENTLOG_ASSIGN_OR_RETURN(batch->header, DecodeBatchHeader(bytes, seed_));
    const BatchHeader& header = batch->header;
    if (header.batch_bytes() > available_bytes_ - at) {
      return MakeError(
          ErrorReason::kCorruptData,
          fmt::format("the batch's {} bytes extend past the end of the file's valid data",
                      header.batch_bytes()));
    }
    if (header.base_offset < next_offset_) {
      return MakeError(
          ErrorReason::kCorruptData,
          fmt::format("the batch's base offset {} is below the previous batch's end offset {}",
                      header.base_offset, next_offset_));
    }
    if (header.batch_bytes() > fetched_bytes_ - at) {
      *more_bytes_needed = true;
      return absl::OkStatus();
    }
    batch->position = position_ + at;
    batch->stored = bytes.substr(0, static_cast<std::size_t>(header.batch_bytes()));
    const std::string_view body = batch->stored.substr(kBatchHeaderBytes);
    EVENTLOG_RETURN_IF_ERROR(VerifyBatchBody(header, body, seed_));
    return PinRecords(body, batch);
  }

  absl::Status PinRecords(std::string_view body, StoredBatch* batch) {
    if (CodecOf(batch->header.attributes) == Codec::kNone) {
      batch->records = body;
      batch->pin = buffer_;
      return absl::OkStatus();
    }
    auto decompressed = std::make_shared<Decompressed>();
    decompressed->file_bytes = buffer_;
    const auto records = RecordsSection(batch->header, body, &decompressed->records);
    const bool lacks_codec = absl::IsUnimplemented(records.status());
    if (!records.ok() && (needs_records_ || !lacks_codec)) return records.status();
    batch->records = records.value_or(std::string_view());
    batch->pin = std::move(decompressed);
    return absl::OkStatus();
  }

  File* const file_;
  const std::string& path_;
  const uint64_t seed_;
  const bool needs_records_;
  const int64_t position_;
  int64_t available_bytes_;
  std::shared_ptr<char[]> buffer_;
  int64_t capacity_bytes_ = 0;
  int64_t fetched_bytes_ = 0;
  int64_t next_offset_ = INT64_MIN;
};

// Whether a complete, valid batch starts at `position`.
absl::StatusOr<bool> IsBatch(File* file, uint64_t identity_seed, int64_t position, int64_t limit,
                             int64_t batch_bytes) {
  std::vector<StoredBatch> batches;
  const absl::Status status =
      ReadBatches(file, "", identity_seed, {position, limit, batch_bytes, false}, &batches);
  if (!status.ok() && !IsDamage(status)) return status;
  return status.ok();
}

}  // namespace

absl::Status ReadBatches(File* file, const std::string& path, uint64_t identity_seed,
                         const BatchRange& range, std::vector<StoredBatch>* batches) {
  EVENTLOG_ASSERT(range.position >= 0);
  if (range.position >= range.limit) return absl::OkStatus();
  return BatchFill(file, path, identity_seed, range).Run(range.max_bytes, batches);
}

absl::StatusOr<int64_t> FindNextBatch(File* file, uint64_t identity_seed, int64_t from,
                                      int64_t limit, int64_t min_offset) {
  EVENTLOG_ASSERT(from >= 0);
  char magic[sizeof kRecordBatchFormat.magic];
  StoreLe(magic, kRecordBatchFormat.magic);
  const std::string_view wanted(magic, sizeof magic);
  std::string chunk;
  for (int64_t at = from; at < limit; at += kSearchBytes) {
    // Read slightly more than the chunk, so that every header that begins in it is complete.
    const int64_t chunk_bytes = std::min(kSearchBytes + kHeaderBytes - 1, limit - at);
    chunk.resize(static_cast<std::size_t>(chunk_bytes));
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes,
                              file->ReadAt(at, absl::MakeSpan(chunk.data(), chunk.size())));
    const std::string_view bytes = std::string_view(chunk).substr(0, read_bytes);
    for (std::size_t hit = bytes.find(wanted); hit < static_cast<std::size_t>(kSearchBytes);
         hit = bytes.find(wanted, hit + 1)) {
      const auto header = DecodeBatchHeader(bytes.substr(hit), identity_seed);
      if (!header.ok() || header->base_offset < min_offset) continue;
      const int64_t position = at + static_cast<int64_t>(hit);
      EVENTLOG_ASSIGN_OR_RETURN(
          const bool found, IsBatch(file, identity_seed, position, limit, header->batch_bytes()));
      if (found) return position;
    }
    if (read_bytes < chunk.size()) break;
  }
  return int64_t{-1};
}

}  // namespace eventlog::inline v1::internal
