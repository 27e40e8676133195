// Round-trips a real web server access log through the CLI, keyed by client address.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "support/catch.h"
#include "support/paths.h"
#include "support/skip.h"

namespace eventlog::test {
namespace {

constexpr int32_t kPartitions = 4;

// MurmurHash2 with Kafka's seed, implemented from its specification, independently of the library.
uint32_t ReferenceMurmur2(const std::string& key) {
  constexpr uint32_t kMultiplier = 0x5bd1e995;
  const auto size = static_cast<uint32_t>(key.size());
  const auto byte = [&](uint32_t i) { return static_cast<uint32_t>(key[i] & 0xff); };
  uint32_t hash = 0x9747b28cU ^ size;
  uint32_t at = 0;
  for (; size - at >= 4; at += 4) {
    uint32_t word = byte(at) + (byte(at + 1) << 8) + (byte(at + 2) << 16) + (byte(at + 3) << 24);
    word *= kMultiplier;
    word = (word ^ (word >> 24)) * kMultiplier;
    hash = hash * kMultiplier ^ word;
  }
  uint32_t rest = 0;
  for (uint32_t i = size; i > at; --i) rest = rest << 8 | byte(i - 1);
  if (size > at) hash = (hash ^ rest) * kMultiplier;
  hash = (hash ^ (hash >> 13)) * kMultiplier;
  return hash ^ (hash >> 15);
}

std::string KeyOf(const std::string& line) { return line.substr(0, line.find(' ')); }

TEST_CASE("the test's reference murmur2 matches Kafka's test vectors", "[cli]") {
  CHECK(ReferenceMurmur2("21") == static_cast<uint32_t>(-973932308));
  CHECK(ReferenceMurmur2("foobar") == static_cast<uint32_t>(-790332482));
  CHECK(ReferenceMurmur2("abc") == 479470107U);
}

TEST_CASE("an access log round-trips completely and in order per client address", "[cli]") {
  const std::string file = SourcePath("../shared/data/apache_access.log");
  if (!std::filesystem::exists(file)) return test::Skip("missing " + file);
  std::vector<std::string> lines = LinesOf(ReadFileText(file));
  lines.resize(std::min<std::size_t>(lines.size(), 10000));
  std::string input;
  std::map<std::string, std::vector<std::string>> by_client;
  for (const std::string& line : lines) {
    input += line + "\n";
    by_client[KeyOf(line)].push_back(line);
  }
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "access", "--partitions", std::to_string(kPartitions)})
              .exit_code == 0);
  REQUIRE(RunTool({"produce", log, "access", "--key-delimiter", " "}, input).exit_code == 0);
  const ToolResult consumed = RunTool({"consume", log, "access", "--format", "%p %o %k %s\\n"});
  REQUIRE(consumed.exit_code == 0);

  std::map<std::string, std::vector<std::string>> found;
  std::map<int32_t, int64_t> next_offset;
  std::size_t count = 0;
  for (const std::string& text : LinesOf(consumed.out)) {
    const std::size_t offset_at = text.find(' ') + 1;
    const std::size_t line_at = text.find(' ', offset_at) + 1;
    const int32_t partition = std::stoi(text.substr(0, offset_at));
    const std::string line = text.substr(line_at);
    const uint32_t hash = ReferenceMurmur2(KeyOf(line)) & 0x7fffffffU;
    REQUIRE(partition == static_cast<int32_t>(hash % kPartitions));
    REQUIRE(std::stoll(text.substr(offset_at)) == next_offset[partition]++);
    found[KeyOf(line)].push_back(line);
    ++count;
  }
  CHECK(count == lines.size());
  CHECK(next_offset.size() == kPartitions);
  CHECK((found == by_client));
}

TEST_CASE("compacting an access log keeps the last line of each client", "[cli]") {
  const std::string file = SourcePath("../shared/data/apache_access.log");
  if (!std::filesystem::exists(file)) return test::Skip("missing " + file);
  const TempDir directory;
  const std::string log = directory / "log";
  const Arguments produce = {"produce", log, "access", "--key-delimiter", " "};
  REQUIRE(RunTool({"topic", "create", log, "access", "--config", "cleanup.policy=compact",
                   "--config", "segment.bytes=65536", "--config", "batch.bytes=4096", "--config",
                   "delete.retention.ms=0"})
              .exit_code == 0);
  const std::string text = ReadFileText(file);
  REQUIRE(RunTool(produce, text).exit_code == 0);
  std::map<std::string, std::size_t> last;  // last line index of each client
  const std::vector<std::string> lines = LinesOf(text);
  for (std::size_t i = 0; i < lines.size(); ++i) last[KeyOf(lines[i])] = i;
  std::string expected;
  std::string tombstones;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (last[KeyOf(lines[i])] != i) continue;
    expected += std::to_string(i) + " " + lines[i] + "\n";
    tombstones += KeyOf(lines[i]) + " \n";
  }
  const Arguments consume = {"consume", log, "access", "--format", "%o %k %s\\n"};
  REQUIRE(RunTool({"maintain", log, "--compact"}).exit_code == 0);
  const std::string compacted = RunTool(consume).out;
  CHECK(LinesOf(compacted).size() == last.size());
  CHECK((compacted == expected));

  Arguments remove = produce;
  remove.push_back("--null");
  REQUIRE(RunTool(remove, tombstones).exit_code == 0);
  for (int i = 0; i < 2; ++i) REQUIRE(RunTool({"maintain", log, "--compact"}).exit_code == 0);
  CHECK(RunTool(consume).out.empty());
}

}  // namespace
}  // namespace eventlog::test
