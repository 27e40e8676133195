// Generates random corruption of a log's files, of the kinds that real devices produce.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "support/lab/rng.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

// File contents by full path.
using FileContents = std::map<std::string, std::string>;

FileContents ContentsOf(const SimulatedDisk& disk);

// One modification of a file.
struct FileDamage {
  enum class Kind {
    kOverwrite,  // writes `bytes` at `begin`
    kReplace,    // `bytes` are the new contents
    kDelete,
  };
  Kind kind = Kind::kOverwrite;
  std::string path;
  int64_t begin = 0;
  std::string bytes;
  // [begin, end) spans the first to the last changed byte.
  int64_t end = 0;
  std::string before = {};  // for an overwrite: the old bytes
};

struct Damage {
  std::string text;  // describes the kind, the files and the positions
  std::vector<FileDamage> changes;
  // Whether intact batches or journal groups may have ended up at the wrong position.
  bool strays = false;
};

void Apply(const Damage& damage, SimulatedDisk* disk);

// These build a FileDamage whose range excludes the unchanged bytes.
FileDamage Overwritten(const FileContents& files, const std::string& path, int64_t begin,
                       std::string bytes);
FileDamage Replaced(const FileContents& files, const std::string& path, std::string bytes);
FileDamage Deleted(const std::string& path);
bool ChangesSomething(const FileDamage& change);
// Returns whether any byte in [begin, end) of the file has changed.
bool ChangesWithin(const FileDamage& change, int64_t begin, int64_t end);

// The files of a log, and other data that a faulty device may return instead: earlier versions of
// these files, and the files of another log.
struct DamageSources {
  FileContents files;
  std::vector<FileContents> older;
  FileContents other;
};

// Not thread-safe. The sources must outlive this object and include at least one non-empty file.
class DamageGenerator {
 public:
  DamageGenerator(const DamageSources* sources, uint64_t seed) : sources_(sources), rng_(seed) {}

  // Returns a corruption that changes at least one byte. One in eight combines two corruptions.
  Damage Generate();
  // Returns a corruption that overwrites bytes of this file without changing its size.
  Damage GenerateForBytes(const std::string& path, int64_t begin, int64_t end);

 private:
  Damage GenerateOne();
  Damage GenerateForFile(const std::string& path);
  Damage GenerateForBlock(const std::string& path, int64_t begin, int64_t end, int64_t block_bytes);
  Damage Misdirect(const std::string& path, int64_t at, int64_t block_bytes);
  std::string Garbage(int64_t bytes);
  const FileContents* AnyOlder();

  const DamageSources* const sources_;
  Rng rng_;
};

}  // namespace eventlog::test
