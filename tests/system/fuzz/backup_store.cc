// Input: a byte with options, and then changes of the golden store. Each has a byte that selects an
// object, a position and a value. The checksums of the objects are then corrected, so that the
// restore reads the changed contents. A restore that succeeds must yield a log that passes
// `verify`.
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "base/assert.h"
#include "continuous_backup/object_format.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/log.h"
#include "eventlog/testing/memory_file_system.h"
#include "inspect/verifier.h"
#include "support/log_files.h"
#include "support/paths.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

using StoreObjects = std::map<std::string, std::string>;

const StoreObjects& GoldenObjects() {
  static const StoreObjects objects = [] {
    StoreObjects all;
    for (const std::string folder : {"chunks", "points"}) {
      for (const auto& file : std::filesystem::directory_iterator(
               SourcePath("tests/support/golden/store_v2/" + folder))) {
        all[folder + "/" + file.path().filename().string()] = ReadFileText(file.path());
      }
    }
    return all;
  }();
  return objects;
}

// Renames each changed chunk, and replaces its checksum in the objects that reference it.
void FixStoreChecksums(StoreObjects* objects) {
  for (int depth = 0; depth < 2; ++depth) {
    for (const auto& [name, bytes] : StoreObjects(*objects)) {
      const auto old = internal::ParseChunkName(name);
      if (!old.has_value()) continue;
      const internal::ChunkRef now = internal::RefOfChunk(old->after_point, objects->at(name));
      auto renamed = objects->extract(name);
      renamed.key() = internal::ChunkName(now);
      objects->insert(std::move(renamed));
      const auto encode = [](const internal::ChunkRef& chunk) {
        std::string hash;
        for (const uint64_t half : {chunk.hash_high, chunk.hash_low})
          internal::AppendLe(&hash, half);
        return hash;
      };
      for (auto& [other, text] : *objects) {
        const std::size_t at = text.find(encode(*old));
        if (at != std::string::npos) text.replace(at, 2 * sizeof(uint64_t), encode(now));
      }
    }
  }
  for (auto& [name, bytes] : *objects) {
    if (!name.starts_with("points")) continue;
    FixChecksums(&bytes, internal::kPointFormat, 0, internal::kPointFormat.header_bytes - 16U);
  }
}

}  // namespace

FUZZ_TARGET(backup_store) {
  const auto choices = Take<uint8_t>(&input);
  StoreObjects objects = GoldenObjects();
  while (!input.empty()) {
    std::string& bytes =
        std::next(objects.begin(), Take<uint8_t>(&input) % std::ssize(objects))->second;
    const std::size_t position = Take<uint16_t>(&input) % bytes.size();
    bytes[position] = static_cast<char>(Take<uint8_t>(&input));
  }
  FixStoreChecksums(&objects);
  MemoryFileSystem files;
  const auto store = DirectoryStore("store", &files);
  for (const auto& [name, bytes] : objects) EVENTLOG_ASSERT(store->PutIfAbsent(name, bytes).ok());
  CheckStore({.store = store}).IgnoreError();
  StoreRestoreOptions options = {.store = store,
                                 .directory = "log",
                                 .resume = (choices & 1) != 0,
                                 .file_system = &files,
                                 .salvage = (choices & 2) != 0};
  if ((choices & 5) == 4) {
    EVENTLOG_ASSERT(
        Log::Open({.directory = "log", .background_thread = false, .file_system = &files}).ok());
    options.topic = "t";
  }
  if (!RestoreFromStore(options).ok()) return Outcome::kRejected;
  const auto report = inspect::VerifyUnused(&files, "log");
  EVENTLOG_ASSERT(report.ok() && report->damage.empty());
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
