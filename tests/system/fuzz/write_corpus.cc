// fuzz_corpus DIRECTORY: writes the corpora for libFuzzer, each input to DIRECTORY/<target>/<name>.
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "base/assert.h"
#include "system/fuzz/corpus.h"

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: fuzz_corpus DIRECTORY\n");
    return 2;
  }
  for (const auto& [target, corpus] : eventlog::test::Corpora()) {
    const std::filesystem::path directory = std::filesystem::path(argv[1]) / target;
    std::filesystem::create_directories(directory);
    for (const auto& [name, bytes] : corpus) {
      std::ofstream out(directory / name, std::ios::binary);
      out << bytes << std::flush;
      EVENTLOG_ASSERT(out.good());
    }
  }
  return 0;
}
