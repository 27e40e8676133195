#include "system/fuzz/corpus.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/assert.h"
#include "support/paths.h"
#include "text/hex.h"

namespace eventlog::test {
namespace {

namespace fs = std::filesystem;

void AddPacked(const fs::path& path, Corpus* corpus) {
  std::ifstream in(path);
  int number = 0;
  for (std::string line; std::getline(in, line);) {
    const std::optional<std::string> bytes = text::BytesFromHex(line);
    EVENTLOG_ASSERT(bytes.has_value());
    corpus->emplace("found-" + std::to_string(++number), *bytes);
  }
}

void AddFiles(const fs::path& directory, Corpus* corpus) {
  for (const auto& entry : fs::directory_iterator(directory)) {
    std::ifstream in(entry.path(), std::ios::binary);
    corpus->emplace(entry.path().filename().string(),
                    std::string(std::istreambuf_iterator<char>(in), {}));
  }
}

}  // namespace

std::map<std::string, Corpus> Corpora() {
  std::map<std::string, Corpus> corpora = Seeds();
  AddSharedSeeds(&corpora);
  AddRemoteSeeds(&corpora);
  AddBackupSeeds(&corpora);
#ifdef EVENTLOG_FUZZ_KAFKA
  AddKafkaSeeds(&corpora);
#endif
#ifdef EVENTLOG_FUZZ_MQTT
  AddMqttSeeds(&corpora);
#endif
#ifdef EVENTLOG_FUZZ_BINLOG
  AddBinlogSeeds(&corpora);
#endif
#ifdef EVENTLOG_FUZZ_ARCHIVE
  AddArchiveSeeds(&corpora);
#endif
#ifdef EVENTLOG_FUZZ_STREAMS
  AddStreamsSeeds(&corpora);
#endif
  for (const auto& entry : fs::directory_iterator(SourcePath("tests/system/fuzz/corpus"))) {
    Corpus* const corpus = &corpora[entry.path().stem().string()];
    entry.is_directory() ? AddFiles(entry.path(), corpus) : AddPacked(entry.path(), corpus);
  }
  return corpora;
}

}  // namespace eventlog::test
