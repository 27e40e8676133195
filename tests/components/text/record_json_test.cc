#include "text/record_json.h"

#include <string>
#include <vector>

#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/must.h"
#include "text/json_text.h"

namespace eventlog::text {
namespace {

using std::string_literals::operator""s;

std::string ToJson(const RecordFields& record) {
  std::string json;
  AppendJson(record, &json);
  return json;
}

// Converts the fields to JSON, parses the result, and converts it to JSON again.
std::string RoundTripped(const RecordFields& fields) {
  const auto parsed = test::Must(FromJson(ToJson(fields)));
  const ProducerRecord record = parsed.ToProducerRecord();
  return ToJson({.topic = fields.topic,
                 .partition = record.partition,
                 .offset = fields.offset,
                 .timestamp_ms = absl::ToUnixMillis(*record.timestamp),
                 .key = record.key,
                 .value = record.value,
                 .headers = record.headers});
}

TEST_CASE("AppendJson writes a record as one JSON object on one line", "[text]") {
  const std::vector<Header> headers = {{"trace", "a1"}, {"trace", nullptr}};
  CHECK(ToJson({.topic = "orders",
                .partition = 3,
                .offset = 7,
                .timestamp_ms = 1700000000123,
                .key = "order-1",
                .value = "line\n\"two\"",
                .headers = headers}) ==
        R"({"topic":"orders","partition":3,"offset":7,"timestamp":"2023-11-14T22:13:20.123Z",)"
        R"("timestamp_ms":1700000000123,"key":"order-1","value":"line\n\"two\"",)"
        R"("headers":[["trace","a1"],["trace",null]]})");
}

TEST_CASE("kAsJson embeds a JSON value in the record instead of quoting it", "[text]") {
  const auto value_in = [](std::string_view value) {
    std::string json;
    AppendJson({.value = value}, &json, JsonValue::kAsJson);
    CHECK(FromJson(json)->record.value == CompactJson(value));
    CHECK(FromJson(json, Whitespace::kDecode)->record.value == value);
    const std::size_t begin = json.find("\"value\":") + 8;
    return json.substr(begin, json.find(",\"headers\"") - begin);
  };
  CHECK(value_in(" {\"a\": 1.50}\n") == " {\"a\": 1.50}\t ");
  CHECK(value_in("[\t \r\n\t\t\"\\t \"]") == "[\t\t\t \t\t \t \t\t\t\t\t\t\"\\t \"]");
  CHECK(value_in("[1, \"b\"]") == R"([1, "b"])");
  CHECK(value_in("7") == R"("7")");
  CHECK(value_in("{\"a\"") == R"("{\"a\"")");
  CHECK(value_in(R"({"base64":"YQ=="})") == R"("{\"base64\":\"YQ==\"}")");  // ambiguous
}

std::string AllAscii() {
  std::string text;
  for (char letter = 0; letter < 127; ++letter) text.push_back(letter);
  return text + '\x7f';
}

TEST_CASE("AppendJson escapes only the characters that JSON requires", "[text]") {
  const std::string json = ToJson({.key = AllAscii()});
  CHECK(
      json.find(R"("key":"\u0000\u0001\u0002\u0003\u0004\u0005\u0006\u0007\b\t\n\u000b\f\r\u000e)"
                R"(\u000f\u0010\u0011\u0012\u0013\u0014\u0015\u0016\u0017\u0018\u0019\u001a\u001b)"
                R"(\u001c\u001d\u001e\u001f !\"#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRST)"
                R"(UVWXYZ[\\]^_`abcdefghijklmnopqrstuvwxyz{|}~)"
                "\x7f\"") != std::string::npos);
}

TEST_CASE("invalid UTF-8 round-trips through base64", "[text]") {
  const std::vector<std::string> texts = {"", "plain", "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80",
                                          std::string("a\0b", 3), AllAscii()};
  for (const std::string& text : texts) {
    CHECK(ToJson({.value = text}).find("base64") == std::string::npos);
    CHECK(RoundTripped({.value = text}) == ToJson({.value = text}));
  }
  // Truncated, overlong, a surrogate, out of range, a lone continuation byte, an invalid
  // continuation byte.
  for (const std::string text : {"\xc3", "\xc0\x80", "\xe0\x80\x80", "\xed\xa0\x80",
                                 "\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\x80", "\xe2\x28\xa1"}) {
    CHECK(ToJson({.value = text}).find("base64") != std::string::npos);
    const auto parsed = test::Must(FromJson(ToJson({.key = text, .value = text})));
    CHECK(parsed.record.key == text);
    CHECK(parsed.record.value == text);
  }
}

TEST_CASE("null keys, values and headers and extreme timestamps round-trip through JSON",
          "[text]") {
  const std::string bytes = "\xff\x01";
  const std::vector<Header> headers = {{"a", ""}, {"a", nullptr}, {bytes, bytes}};
  const RecordFields fields = {.topic = "t", .partition = 2, .offset = 9, .headers = headers};
  CHECK(RoundTripped(fields) == ToJson(fields));
  for (const int64_t time_ms : {int64_t{0}, int64_t{1}, INT64_MAX}) {
    const RecordFields timed = {.timestamp_ms = time_ms, .key = "", .value = ""};
    CHECK(RoundTripped(timed) == ToJson(timed));
  }
}

TEST_CASE("FromJson accepts header objects, numeric timestamps and omitted fields", "[text]") {
  const auto full = test::Must(
      FromJson(R"({"key": "k", "value": null, "headers": {"a": "1", "b": null}, "partition": 4,)"
               R"( "timestamp": 1700000000123})"));
  CHECK(full.record.key == "k");
  CHECK_FALSE(full.record.value.has_value());
  CHECK(full.record.headers.view().Last("a") == "1");
  CHECK(full.record.headers.view().size() == 2);
  CHECK(full.partition == 4);
  CHECK(absl::ToUnixMillis(full.record.timestamp) == 1700000000123);
  const auto least = test::Must(FromJson(R"({"value":""})"));
  CHECK_FALSE(least.record.key.has_value());
  CHECK(least.record.value == "");
  CHECK(least.partition == kAnyPartition);
  CHECK_FALSE(least.ToProducerRecord().timestamp.has_value());
}

TEST_CASE("FromJson keeps duplicate headers in both the object and the array form", "[text]") {
  for (const char* headers : {R"({"via":"a","via":"b"})", R"([["via","a"],["via","b"]])"}) {
    const auto parsed =
        test::Must(FromJson(R"({"value":"","headers":)" + std::string(headers) + "}"));
    std::string found;
    for (const Header& header : parsed.record.headers.view()) found += header.value.view();
    CHECK(found == "ab");
  }
}

TEST_CASE("FromJson preserves the numbers and duplicate names of a JSON value", "[text]") {
  const auto value = [](const std::string& json) {
    return FromJson("{\"value\": " + json + " }")->record.value;
  };
  CHECK(value(R"({"n": 12345678901234567890123, "a b": [1.10, "\" ]"], "n": null})") ==
        R"({"n":12345678901234567890123,"a b":[1.10,"\" ]"],"n":null})");
  CHECK(value("[ 1 ,\n2 ]") == "[1,2]");
  CHECK(value("{}") == "{}");
  const std::string digits(400, '9');
  for (const std::string& json :
       {R"({"n":1e400})"s, "{\"n\":-" + digits + "." + digits + "E+" + digits + "}", digits, "7"s,
        "-0.50"s, "true"s, "[]"s}) {
    INFO(json);
    CHECK(value(json) == json);
  }
}

TEST_CASE("FromJson decodes an object as bytes only if base64 is its only member", "[text]") {
  const auto value = [](const std::string& json) {
    return FromJson("{\"value\":" + json + "}")->record.value;
  };
  CHECK(value(R"({"base64":"YQ=="})") == "a");
  CHECK(value(R"({ "base\u00364" : "" })") == "");
  for (const std::string json :
       {R"({"name":"a.pdf","base64":"JVBERi0xLjQ="})", R"({"base64":"YQ==","x":1})",
        R"({"base64":7})", R"({"base64":null})", R"([{"base64":"YQ=="}])"}) {
    INFO(json);
    CHECK(value(json) == json);
  }
}

TEST_CASE("FromJson rejects an invalid record and names the offending field", "[text]") {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"", "not a JSON object"},
      {"plain text", "not a JSON object"},
      {"[1]", "not a JSON object"},
      {R"({"value":"a"} extra)", "not a JSON object"},
      {R"({"key":"a"})", "\"value\""},
      {R"({"vlaue":"a"})", "\"vlaue\""},
      {R"({"value":{"base64":"*"}})", "invalid base64"},
      {R"({"value":1e400,})", "at byte 16"},
      {R"({"value":[01]})", "at byte 12"},
      {R"({"value":[1.]})", "not a JSON object"},
      {R"({"value":"a","key":{"base64":"YQ==","x":1}})", "\"key\""},
      {R"({"value":"a","key":true})", "\"key\""},
      {R"({"value":"a","partition":-1})", "\"partition\""},
      {R"({"value":"a","partition":2147483648})", "\"partition\""},
      {R"({"value":"a","partition":1e400})", "\"partition\""},
      {R"({"value":"a","timestamp":1.5})", "\"timestamp\""},
      {R"({"value":"a","timestamp":"noon"})", "\"timestamp\""},
      {R"({"value":"a","headers":"b"})", "\"headers\""},
      {R"({"value":"a","headers":[["b"]]})", "\"headers\""},
      {R"({"value":"a","headers":[["b",1e400]]})", "\"headers\""},
      {R"({"value":"a","headers":[[null,"b"]]})", "header"},
  };
  for (const auto& [line, what] : wrong) {
    const auto parsed = FromJson(line);
    INFO(line);
    REQUIRE(absl::IsInvalidArgument(parsed.status()));
    CHECK(std::string(parsed.status().message()).find(what) != std::string::npos);
  }
}

TEST_CASE("SplitRecords accepts a single record or an array of records", "[text]") {
  using Texts = std::vector<std::string_view>;
  CHECK(SplitRecords(" {\"value\": [1, 2]}\n", 1).value().size() == 1);
  CHECK(SplitRecords(R"( [{"value": "]"} , 7] )", 2).value() == Texts{R"({"value": "]"})", "7"});
  CHECK(SplitRecords("[]", 0).value().empty());
  CHECK(SplitRecords("[1e400]", 1).value() == Texts{"1e400"});
  for (const char* const wrong : {"", "[{}", "[{},]", "[{} {}]", "{} {}"}) {
    INFO(wrong);
    CHECK(SplitRecords(wrong, 9).status().message().find("not valid JSON") != std::string::npos);
  }
  CHECK(ReasonOf(SplitRecords("[1, 2, 3]", 2).status()) == ErrorReason::kRecordTooLarge);
}

}  // namespace
}  // namespace eventlog::text
