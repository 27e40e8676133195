#include "cli/record_format.h"

#include <string>
#include <vector>

#include "eventlog/log.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::cli {
namespace {

// Appends the record to a memory log, reads it back, and formats it with `format`.
std::string Printed(std::string_view format, const ProducerRecord& record) {
  auto log = test::Must(Log::Open({.memory = true}));
  auto topic = test::Must(log.OpenTopic("orders", {.partitions = 3}));
  REQUIRE(topic.Append(record).ok());
  auto consumer = test::Must(log.NewConsumer({.topics = {"orders"}}));
  ConsumerRecords records;
  REQUIRE(consumer.Poll(absl::Seconds(1), &records).ok());
  REQUIRE(records.size() == 1);
  const auto parsed = test::Must(RecordFormat::Parse(format));
  std::string text = "<";
  parsed.Append(text::FieldsOf(records[0]), false, &text);
  return text + ">";
}

TEST_CASE("each format specifier prints the corresponding record field", "[cli]") {
  const std::vector<Header> headers = {{"a", "1"}, {"b", nullptr}};
  const ProducerRecord record = {.key = "key",
                                 .value = "value",
                                 .headers = headers,
                                 .timestamp = absl::FromUnixMillis(1234),
                                 .partition = 2};
  CHECK(Printed("%t", record) == "<orders>");
  CHECK(Printed("%p", record) == "<2>");
  CHECK(Printed("%o", record) == "<0>");
  CHECK(Printed("%k", record) == "<key>");
  CHECK(Printed("%s", record) == "<value>");
  CHECK(Printed("%T", record) == "<1234>");
  CHECK(Printed("%R", record) == "<1970-01-01T00:00:01.234Z>");
  CHECK(Printed("%J", record).find("<{\"topic\":\"orders\",\"partition\":2,") == 0);
  CHECK(Printed("%h", record) == "<a=1,b=NULL>");
  CHECK(Printed("%S", record) == "<5>");
  CHECK(Printed("%K", record) == "<3>");
  CHECK(Printed("100%%\\t\\n\\\\%s%k", record) == "<100%\t\n\\valuekey>");
}

TEST_CASE("RecordFormat prints null keys and values as empty, with size -1", "[cli]") {
  CHECK(Printed("[%k][%s] %K %S", {}) == "<[][] -1 -1>");
  CHECK(Printed("%K %S", {.key = "", .value = ""}) == "<0 0>");
}

TEST_CASE("RecordFormat prints arbitrary value bytes unchanged", "[cli]") {
  const std::string bytes("a\0b\n%s", 6);
  CHECK(Printed("%s", {.value = bytes}) == "<" + bytes + ">");
}

TEST_CASE("an unknown format escape is rejected and named in the error", "[cli]") {
  for (const char* wrong : {"%x", "a%", "\\q", "a\\"}) {
    const auto parsed = RecordFormat::Parse(wrong);
    CHECK(absl::IsInvalidArgument(parsed.status()));
  }
  const std::string message(RecordFormat::Parse("%s %x").status().message());
  CHECK(message.find("\"%x\"") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::cli
