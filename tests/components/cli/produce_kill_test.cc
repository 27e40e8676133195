// Kills `produce --print-offsets` at random times. Every printed offset must be stored, and every
// stored record must come from the input.
#include <stdlib.h>

#include <charconv>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "components/cli/tool.h"
#include "eventlog/log.h"
#include "support/catch.h"
#include "support/polling.h"

namespace eventlog::test {
namespace {

constexpr int kPartitions = 3;

using PartitionOffset = std::pair<int32_t, int64_t>;  // partition and offset

struct Stored {
  std::string key = {};
  std::string value = {};
  friend bool operator==(const Stored&, const Stored&) = default;
};
using Contents = std::map<PartitionOffset, Stored>;

uint64_t FromEnvironment(const char* name, uint64_t otherwise) {
  const char* text = getenv(name);
  return text == nullptr ? otherwise : strtoull(text, nullptr, 10);
}

Stored LineOf(int round, int64_t number) {
  return {"key" + std::to_string(number % 17),
          "round " + std::to_string(round) + " line " + std::to_string(number) +
              std::string(static_cast<std::size_t>(number % 200), 'x')};
}

// Writes lines one at a time until the pipe is closed.
[[noreturn]] void Feed(int fd, int round) {
  signal(SIGPIPE, SIG_DFL);
  for (int64_t number = 0;; ++number) {
    const Stored line = LineOf(round, number);
    const std::string text = line.key + ":" + line.value + "\n";
    if (write(fd, text.data(), text.size()) != static_cast<ssize_t>(text.size())) _exit(1);
  }
}

void WaitForOutput(const std::string& path) {
  std::error_code ignored;
  for (int i = 0; i < 20000 && std::filesystem::file_size(path, ignored) == 0; ++i) usleep(500);
}

// Runs `produce`, kills it, and returns its output. In even rounds it is killed while appending; in
// odd rounds possibly while opening and recovering the log.
std::string ProduceUntilKilled(const std::string& log, const std::string& printed, int round,
                               int milliseconds) {
  std::filesystem::remove(printed);
  int ends[2];
  EVENTLOG_ASSERT(pipe2(ends, O_CLOEXEC) == 0);
  const int out = OpenForTool(printed, O_WRONLY | O_CREAT | O_APPEND);
  const pid_t feeder = fork();
  EVENTLOG_ASSERT(feeder >= 0);
  if (feeder == 0) {
    close(ends[0]);
    Feed(ends[1], round);
  }
  const pid_t tool =
      StartTool({"produce", log, "t", "--key-delimiter", ":", "--print-offsets"}, ends[0], out, 2);
  close(ends[0]);
  close(ends[1]);
  if (round % 2 == 0) WaitForOutput(printed);
  usleep(static_cast<useconds_t>(milliseconds) * 1000);
  EVENTLOG_ASSERT(kill(tool, SIGKILL) == 0);
  WaitFor(tool);
  WaitFor(feeder);
  close(out);
  // A kill can end a write at a page boundary, in the middle of an offset.
  const std::string output = ReadFileText(printed);
  return output.substr(0, output.rfind('\n') + 1);
}

// Opens and recovers the log, and reads all records from the given offsets on.
Contents ReadFrom(const std::string& directory, const std::map<int32_t, int64_t>& offsets) {
  auto log = Must(Log::Open({.directory = directory}));
  ConsumerOptions options;
  for (int32_t partition = 0; partition < kPartitions; ++partition) {
    options.assignment.push_back({"t", partition});
  }
  auto consumer = Must(log.NewConsumer(options));
  for (const auto& [partition, offset] : offsets) {
    REQUIRE(consumer.Seek({"t", partition}, OffsetSpec::At(offset)).ok());
  }
  Contents contents;
  Drain(consumer, [&](const RecordView& record) {
    contents[{record.partition(), record.offset()}] = {std::string(record.key()),
                                                       std::string(record.value())};
  });
  REQUIRE(log.Close().ok());
  return contents;
}

// Checks that every printed record is stored unchanged, and that every other stored record is an
// input line.
void CheckRound(int round, const std::string& printed, const Contents& found) {
  const std::vector<std::string> lines = LinesOf(printed);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    PartitionOffset place;
    const std::size_t space = lines[i].find(' ');
    REQUIRE(space != std::string::npos);
    place.first = std::stoi(lines[i].substr(0, space));
    place.second = std::stoll(lines[i].substr(space + 1));
    const auto stored = found.find(place);
    REQUIRE(stored != found.end());
    REQUIRE(stored->second == LineOf(round, static_cast<int64_t>(i)));
  }
  std::set<int64_t> numbers;
  for (const auto& [place, stored] : found) {
    int64_t number = -1;
    const std::string start = "round " + std::to_string(round) + " line ";
    REQUIRE(stored.value.starts_with(start));
    const char* digits = stored.value.data() + start.size();
    std::from_chars(digits, stored.value.data() + stored.value.size(), number);
    REQUIRE(stored == LineOf(round, number));
    REQUIRE(numbers.insert(number).second);
  }
}

void KillAndCheck(const std::string& durability) {
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  const auto kills = static_cast<int>(FromEnvironment("EVENTLOG_KILLS", 15));
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", std::to_string(kPartitions),
                   "--config", "durability=" + durability, "--config", "segment.bytes=1048576"})
              .exit_code == 0);
  Contents all;
  std::map<int32_t, int64_t> ends;
  std::size_t acknowledged = 0;
  for (int round = 0; round < kills; ++round) {
    INFO("round " << round);
    const std::string printed =
        ProduceUntilKilled(log, directory / "printed", round, static_cast<int>(random() % 60) + 3);
    REQUIRE(RunTool({"verify", log}).exit_code == 0);
    const Contents found = ReadFrom(log, ends);
    CheckRound(round, printed, found);
    acknowledged += LinesOf(printed).size();
    for (const auto& [place, stored] : found) {
      REQUIRE(place.second == ends[place.first]);  // offsets have no gaps
      ends[place.first] = place.second + 1;
      all[place] = stored;
    }
  }
  CHECK(acknowledged > 0);
  CHECK(ReadFrom(log, {}) == all);
  if (kills > 15) {
    WARN(durability << ": " << kills << " kills, " << acknowledged << " acknowledged, "
                    << all.size() << " found");
  }
}

TEST_CASE("records that produce acknowledged survive a kill on a disk topic",
          "[cli][promise:kill]") {
  KillAndCheck("disk");
}

TEST_CASE("records that produce acknowledged survive a kill on a process topic",
          "[cli][promise:kill]") {
  KillAndCheck("process");
}

}  // namespace
}  // namespace eventlog::test
