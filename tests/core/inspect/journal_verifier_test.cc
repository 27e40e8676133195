#include "inspect/journal_verifier.h"

#include <filesystem>
#include <string>

#include "eventlog/log.h"
#include "format/file_names.h"
#include "inspect/stored_file.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

// Creates a closed log and returns its directory.
std::string MakeLog(const test::TempDir& directory) {
  std::string path = directory / "log";
  auto log = test::Must(Log::Open({.directory = path}));
  REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
  REQUIRE(log.Close().ok());
  return path;
}

std::vector<Finding> DamageOf(const std::string& log) {
  const auto checkpoint =
      test::Must(ReadCheckpoint(FileSystem::Posix(), internal::CheckpointPath(log)));
  VerifyReport report;
  REQUIRE(VerifyJournal(FileSystem::Posix(), log, checkpoint, &report).ok());
  return report.damage;
}

TEST_CASE("VerifyJournal reports a listed journal file that is missing or has the wrong size",
          "[inspect]") {
  const test::TempDir directory;
  const std::string log = MakeLog(directory);
  CHECK(DamageOf(log).empty());
  const std::string file = internal::JournalPath(log, 0);
  const std::string good = test::ReadFileText(file);
  test::WriteFileText(file, good + "x");
  REQUIRE(DamageOf(log).size() == 1);
  CHECK(DamageOf(log)[0].file == file);
  std::filesystem::rename(file, internal::JournalPath(log, 70));
  REQUIRE(DamageOf(log).size() == 1);
  CHECK(DamageOf(log)[0].what == "the file is missing");
}

TEST_CASE("VerifyJournal reports a missing or corrupt journal file list", "[inspect]") {
  const test::TempDir directory;
  const std::string log = MakeLog(directory);
  const std::string list = internal::JournalListPath(log);
  test::FlipByte(list, 20);
  REQUIRE(DamageOf(log).size() == 1);
  CHECK(DamageOf(log)[0].file == list);
  CHECK(DamageOf(log)[0].position == 0);
  std::filesystem::remove(list);
  REQUIRE(DamageOf(log).size() == 1);
  CHECK(DamageOf(log)[0].what == "the list of journal files is missing");
}

TEST_CASE("VerifyJournal reports a synced group that is missing from the journal", "[inspect]") {
  const test::TempDir directory;
  const std::string log = MakeLog(directory);
  auto checkpoint = test::Must(ReadCheckpoint(FileSystem::Posix(), internal::CheckpointPath(log)));
  checkpoint.synced_upto = checkpoint.sequence + 1;  // Open wrote only the first one
  VerifyReport report;
  REQUIRE(VerifyJournal(FileSystem::Posix(), log, checkpoint, &report).ok());
  REQUIRE(report.damage.size() == 1);
  CHECK(report.damage[0].what.find("was synced and is damaged or missing") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::inspect
