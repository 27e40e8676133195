#include <string>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "format/key_summary_file.h"
#include "format/segment_header.h"
#include "io/file_cache.h"
#include "segment/key_index_builder.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

bool Has(const ToolResult& result, std::string_view part) {
  return result.out.find(part) != std::string::npos;
}

TEST_CASE("dump recognizes every file type of a log", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 3000; ++i) input += "key" + std::to_string(i) + ":" + input.substr(0, 60);
  for (std::size_t at = 60; at < input.size(); at += 60) input[at] = '\n';
  REQUIRE(RunTool({"produce", log, "orders", "--config", "segment.bytes=65536"}, input).exit_code ==
          0);
  const ToolResult catalog = RunTool({"dump", log + "/catalog"});
  CHECK(catalog.exit_code == 0);
  CHECK(Has(catalog, "topic 1: \"orders\""));
  CHECK(Has(catalog, "segment.bytes=65536"));
  const ToolResult checkpoint = RunTool({"dump", log + "/checkpoint"});
  CHECK(checkpoint.exit_code == 0);
  CHECK(Has(checkpoint, "partition 1-0: log_start_offset 0"));
  CHECK(Has(checkpoint, "newest_append_ms 1"));
  REQUIRE(RunTool({"consume", log, "orders", "--group", "g", "--max", "7"}).exit_code == 0);
  const ToolResult committed = RunTool({"dump", log + "/checkpoint"});
  CHECK(Has(committed, "committed offsets 1 of records below 1\n"));
  CHECK(Has(committed, "committed: group \"g\" in \"orders\"-0: offset 7, leader_epoch "));
  CHECK(Has(RunTool({"dump", FirstSegment(log)}), "batch at 56: offsets 0 to"));
  const std::string base = FirstSegment(log).substr(0, FirstSegment(log).size() - 4);
  CHECK(Has(RunTool({"dump", base + ".index"}), "offset index: checksums ok, base_offset 0"));
  CHECK(Has(RunTool({"dump", base + ".timeindex"}), "time index: checksums ok, base_offset 0"));
  CHECK(Has(RunTool({"dump", log + "/journal/00000000.journal"}), "journal: "));
}

TEST_CASE("dump of a checkpoint shows the unfinished records of share groups", "[cli]") {
  const TempDir directory;
  {
    Log log = *Log::Open({.directory = directory / "log"});
    const Topic jobs = *log.OpenTopic("jobs");
    for (int i = 0; i < 3; ++i) REQUIRE(jobs.Append({.value = "v"}).ok());
    ShareConsumer queue = *log.NewShareConsumer({.group = "g", .topics = {"jobs"}});
    ConsumerRecords held;
    ConsumerRecords done;
    REQUIRE(queue.Poll(absl::ZeroDuration(), &held).ok());
    REQUIRE(queue.Poll(absl::ZeroDuration(), &done).ok());
    REQUIRE(queue.Accept(done[0]).ok());
  }
  const ToolResult dumped = RunTool({"dump", directory / "log/checkpoint"});
  CHECK(Has(dumped, "share group: \"g\" in 1-0: has not finished 0-0 (1 deliveries) 2-"));
}

TEST_CASE("dump prints the entries of a key index", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", ":"}, "a:1\nb:2\na:3\n").exit_code == 0);
  const std::string segment = FirstSegment(log);
  const std::string index = segment.substr(0, segment.size() - 4) + ".keyindex";
  const std::string bytes = ReadFileText(segment);
  const auto header = Must(internal::DecodeSegmentHeader(bytes));
  internal::FileCache files(FileSystem::Posix(), 10, 10);
  REQUIRE(BuildKeyIndex(&files, {segment, index, header.identity.Seed(), 0,
                                 static_cast<int64_t>(bytes.size())})
              .ok());
  const ToolResult dumped = RunTool({"dump", index});
  CHECK(dumped.exit_code == 0);
  CHECK(Has(dumped, "key index: checksums ok, base_offset 0"));
  CHECK(Has(dumped, "entries 3"));
  for (const char* offset : {" offset 0\n", " offset 1\n", " offset 2\n"}) {
    CHECK(Has(dumped, offset));
  }
}

TEST_CASE("dump verifies a key summary and prints its size", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  const std::string segment = FirstSegment(log);
  const std::string summary = segment.substr(0, segment.size() - 4) + ".keysummary";
  const auto header = Must(internal::DecodeSegmentHeader(ReadFileText(segment)));
  internal::KeySummaryEncoder encoder({1, 2}, 3, header.identity.Seed());
  for (const uint64_t hash : {1U, 2U, 3U}) encoder.Add(hash << 32);
  encoder.Finish();
  const auto file = *FileSystem::Posix()->OpenFile(summary, FileSystem::Open::kCreateNew);
  const auto write = [&file](int64_t position, std::string_view bytes) {
    REQUIRE(file->WriteAt(position, {bytes}).ok());
  };
  for (const auto& piece : encoder.TakePieces()) write(piece.position, piece.bytes);
  CHECK(Has(RunTool({"dump", summary}), "key summary: checksums ok, segments 2, entries 3"));
  write(1100, "corrupt");
  CHECK(RunTool({"dump", summary}).exit_code == 1);
}

TEST_CASE("dump prints the journal groups and frames left by a killed writer", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  int in[2];
  int out[2];
  REQUIRE(pipe2(in, O_CLOEXEC) == 0);
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const pid_t tool = StartTool({"produce", log, "t", "--print-offsets"}, in[0], out[1], 2);
  close(in[0]);
  close(out[1]);
  REQUIRE(write(in[1], "journaled\n", 10) == 10);
  char answer[8];
  REQUIRE(read(out[0], answer, sizeof answer) == 4);
  REQUIRE(kill(tool, SIGKILL) == 0);
  CHECK(WaitFor(tool) == -SIGKILL);
  close(in[1]);
  close(out[0]);
  const std::string journal = log + "/journal/00000000.journal";
  const ToolResult dumped = RunTool({"dump", journal, "--records"});
  CHECK(dumped.exit_code == 0);
  CHECK(Has(dumped, "frame of 1-0: offsets 0 to 0"));
  CHECK(Has(dumped, "value \"journaled\""));
  const ToolResult verified = RunTool({"verify", log});
  CHECK(verified.exit_code == 0);
  CHECK(Has(verified, "1 journal groups to replay"));
  std::filesystem::rename(log + "/checkpoint", log + "/aside");
  const ToolResult alone = RunTool({"dump", journal});
  CHECK(alone.exit_code == 1);
  CHECK(alone.err.find("checkpoint") != std::string::npos);
}

TEST_CASE("dump prints the batches and records of intact and corrupt segments", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--json"},
                  R"({"key":"k","value":"a\n\t\"\\\u001b","headers":{"h":"1"},"timestamp":7})"
                  "\n"
                  R"({"value":null,"timestamp":8})"
                  "\n")
              .exit_code == 0);
  const std::string segment = FirstSegment(log);
  const ToolResult dumped = RunTool({"dump", segment, "--records"});
  CHECK(dumped.exit_code == 0);
  CHECK(dumped.out.starts_with(segment + "\nsegment: header ok, topic "));
  CHECK(Has(dumped, "batch at 56: offsets 0 to 1, records 2"));
  CHECK(Has(dumped, "timestamps 7 to 8, header ok, body ok\n"));
  // Control characters are escaped.
  CHECK(Has(dumped, R"(  offset 0 timestamp 7 key "k" value "a\n\t\"\\\x1b" header "h"="1")"));
  CHECK(Has(dumped, "  offset 1 timestamp 8 key null value null\n"));
  CHECK(Has(dumped, "1 batches, 2 records, 0 damaged\n"));
  CHECK_FALSE(Has(RunTool({"dump", segment}), "key"));
  const std::string good = ReadFileText(segment);
  FlipByte(segment, good.size() - 1);
  const ToolResult body = RunTool({"dump", segment});
  CHECK(body.exit_code == 1);
  CHECK(Has(body, "header ok, body BAD: "));
  CHECK(Has(body, "0 batches, 0 records, 1 damaged\n"));
  WriteFileText(segment, good);
  FlipByte(segment, 60);
  CHECK(Has(RunTool({"dump", segment}),
            "bytes 56 to " + std::to_string(good.size()) + ": no batch, BAD: "));
  WriteFileText(segment, good + std::string(10, '\0'));
  CHECK(Has(RunTool({"dump", segment}), ": not written yet\n"));
}

TEST_CASE("dump exits with 1 for corrupt, unrecognized and missing files", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  for (const std::string& file : {log + "/catalog", log + "/checkpoint", FirstSegment(log)}) {
    FlipByte(file, 20);
    CHECK(RunTool({"dump", file}).exit_code == 1);
  }
  WriteFileText(directory / "letter", "Dear reader");
  const ToolResult strange = RunTool({"dump", directory / "letter"});
  CHECK(strange.exit_code == 1);
  CHECK(strange.err.find("not an eventlog file") != std::string::npos);
  CHECK(RunTool({"dump", directory / "none"}).exit_code == 1);
}

TEST_CASE("dump reads the golden files, and detects a changed byte in each", "[cli]") {
  const std::pair<std::string, std::string> files[] = {{"v6/checkpoint", "transaction of producer"},
                                                       {"v3/catalog", "topic "},
                                                       {"v1/compacted_segment", "batch at"}};
  const TempDir directory;
  const std::string copy = directory / "copy";
  for (const auto& [name, text] : files) {
    CAPTURE(name);
    WriteFileText(copy, ReadFileText(SourcePath("tests/support/golden/" + name + ".bin")));
    CHECK_THAT(RunTool({"dump", copy, "--records"}).out, Catch::Contains(text));
    FlipByte(copy, 20);
    CHECK(RunTool({"dump", copy}).exit_code == 1);
  }
}

}  // namespace
}  // namespace eventlog::test
