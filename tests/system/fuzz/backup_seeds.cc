// Seeds of the objects of a continuous backup: those of the golden store.
#include <filesystem>
#include <string>

#include "support/log_files.h"
#include "support/paths.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {

void AddBackupSeeds(std::map<std::string, Corpus>* corpora) {
  Corpus& corpus = (*corpora)["backup_object"];
  for (const auto& [kind, folder] : {std::pair('\0', "points"), {'\1', "chunks"}}) {
    const std::string path = SourcePath("tests/support/golden/store_v2/") + folder;
    for (const auto& file : std::filesystem::directory_iterator(path)) {
      corpus[file.path().filename()] = kind + ReadFileText(file.path());
    }
  }
  for (const char choices : {'\0', '\1', '\2', '\4'}) {
    // The first change writes the value that the byte has.
    (*corpora)["backup_store"][std::to_string(choices)] = choices + std::string("\2\0\0E", 4);
  }
  (*corpora)["backup_store"]["segment after the end offset"] = "\x05\xa9\x01\x5a\x09";
  (*corpora)["backup_store"]["manifest"] = std::string("\0\0\0\0X\1\0\0X", 9);
}

}  // namespace eventlog::test
