// Input: a byte that selects the kind, and a point or a manifest of a continuous backup. A decoded
// manifest is then salvaged without its chunks.
#include <string>

#include "base/assert.h"
#include "continuous_backup/log_builder.h"
#include "eventlog/testing/memory_file_system.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

void BuildLogFrom(const internal::Manifest& manifest) {
  constexpr int64_t kMaxFuzzedBytes = 1 << 16;
  for (const internal::CatalogTopic& topic : manifest.changes.catalog->topics) {
    if (topic.partitions > 100) return;
  }
  MemoryFileSystem files;
  EVENTLOG_ASSERT(files.CreateDirectory("log").ok());
  internal::LogBuilder builder(&files, "log");
  const auto chunks = builder.SetBase(manifest);
  if (!chunks.ok()) return;
  for (const internal::ChunkRef& chunk : *chunks) {
    if (chunk.bytes > kMaxFuzzedBytes || !builder.AddDamagedChunk(chunk, "").ok()) return;
  }
  if (builder.FinishBase(/*time_ms=*/1).ok() && builder.Apply(manifest.changes, 1).ok()) {
    builder.Finish({}, {}).IgnoreError();
  }
}

}  // namespace

FUZZ_TARGET(backup_object) {
  const bool is_point = Take<uint8_t>(&input) % 2 == 0;
  std::string bytes(input);
  absl::Status decoded;
  if (is_point) {
    FixChecksums(&bytes, internal::kPointFormat, 0, internal::kPointFormat.header_bytes - 16U);
    decoded = internal::DecodePointBody(bytes).status();
  } else {
    const auto manifest = internal::DecodeManifest(bytes);
    if (manifest.ok()) BuildLogFrom(*manifest);
    decoded = manifest.status();
  }
  EVENTLOG_ASSERT(decoded.ok() || IsDecodeError(decoded) || absl::IsFailedPrecondition(decoded));
  return decoded.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
