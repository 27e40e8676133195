// Schemas of Avro: which are none, which are the same, and which can read the data of another.
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "kafka/registry/avro_resolution.h"
#include "kafka/registry/avro_schema.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

// Tests write ' for ".
absl::StatusOr<AvroSchema> Avro(const std::string& text) {
  return ParseAvro(absl::StrReplaceAll(text, {{"'", "\""}}));
}

std::string RecordWith(const std::string& fields, const std::string& name = "'name': 'a.R'") {
  return "{'type': 'record', " + name + ", 'fields': [" + fields + "]}";
}

// Empty: it can.
std::string WhyNot(const std::string& reader, const std::string& writer) {
  INFO(reader << " " << writer);
  REQUIRE((Avro(reader).ok() && Avro(writer).ok()));
  return std::string(CheckReads(*Avro(reader), *Avro(writer)).message());
}

TEST_CASE("what is no schema of Avro is refused with its place", "[kafka]") {
  const std::pair<std::string, std::string> wrong[] = {
      {"", "at byte"},
      {"3", "a type is a name"},
      {"'text'", "no type is called \"text\""},
      {"{'type': {'type': 'int'}}", "\"type\" is missing"},
      {"{'type': 'array'}", "\"items\" is missing"},
      {"['int', ['null']]", "a union has a union"},
      {"['int', {'type': 'int', 'logicalType': 'date'}]", "int twice"},
      {"{'type': 'record', 'name': 'R'}", "\"fields\" is missing"},
      {"{'type': 'fixed', 'name': 'F', 'size': -1}", "\"size\""},
      {"{'type': 'fixed', 'name': 'my-id', 'size': 1}", "is no name"},
      {"{'type': 'enum', 'name': 'E', 'symbols': ['A', 'A']}", "twice"},
      {"{'type': 'enum', 'name': 'E', 'symbols': ['A'], 'default': 'B'}", "none of the symbols"},
      {RecordWith("{'name': 'x'}"), "field x"},
      {RecordWith("{'name': 'x', 'type': 'int'}, {'name': 'x', 'type': 'int'}"), "two fields"},
      {RecordWith("{'name': 'x', 'type': " + RecordWith("") + "}"), "a.R is defined twice"},
      {std::string(100'000, '[') + std::string(100'000, ']'), "more than 200 levels"}};
  for (const auto& [text, why] : wrong) {
    CHECK_THAT(Avro(text).status().ToString(), Catch::Contains(why));
  }
}

TEST_CASE("a schema of Avro is the same however it is written", "[kafka]") {
  const std::string one = RecordWith("{'name': 'x', 'type': ['int', 'a.R'], 'doc': 'X'}");
  const std::string other =
      RecordWith("{'doc':'X','order':'ascending','type':[{'type':'int'},'R'],'name':'x'}",
                 "'namespace': 'a', 'name': 'R'");
  CHECK(Avro(one)->identity == Avro(other)->identity);
  CHECK(Avro(one)->identity != Avro(absl::StrReplaceAll(one, {{"'X'", "'Y'"}}))->identity);
}

TEST_CASE("numbers can be read as wider ones and texts as bytes", "[kafka]") {
  const std::string kinds[] = {"int", "long", "float", "double", "string", "bytes", "boolean"};
  std::string reads;
  for (const std::string& reader : kinds) {
    for (const std::string& writer : kinds) {
      reads += WhyNot("'" + reader + "'", "'" + writer + "'").empty() ? "x" : ".";
    }
    reads += " ";
  }
  CHECK(reads == "x...... xx..... xxx.... xxxx... ....xx. ....xx. ......x ");
}

TEST_CASE("a reader of Avro needs a value for each of its fields", "[kafka]") {
  const std::string old = RecordWith("{'name': 'x', 'type': 'int'}");
  CHECK(WhyNot(RecordWith(""), old).empty());
  CHECK(WhyNot(RecordWith("{'name': 'y', 'type': 'null', 'default': null}"), old).empty());
  CHECK(WhyNot(RecordWith("{'name': 'y', 'aliases': ['x'], 'type': 'long'}"), old).empty());
  CHECK(WhyNot(RecordWith("{'name': 'y', 'type': 'int'}"), old) ==
        "field y: it was not written, and has no default");
  CHECK(WhyNot(RecordWith("{'name': 'x', 'type': 'string', 'default': ''}"), old) ==
        "field x: int cannot be read as string");
  CHECK(WhyNot(RecordWith("", "'name': 'b.R'"), old).empty());
  CHECK(WhyNot(RecordWith("", "'name': 'a.S', 'aliases': ['R']"), old).empty());
  CHECK(WhyNot(RecordWith("", "'name': 'a.S'"), old) == "a.R cannot be read as a.S");
}

TEST_CASE("a reader of Avro needs each branch and symbol that may be written", "[kafka]") {
  CHECK(WhyNot("['null', 'long']", "'int'").empty());
  CHECK(WhyNot("'long'", "['int', 'long']").empty());
  CHECK(WhyNot("'int'", "['null', 'int']") == "null cannot be read as int");
  CHECK(WhyNot("['null', 'int']", "'long'") == "the union has no branch for long");
  CHECK(!WhyNot("{'type': 'map', 'values': 'int'}", "{'type': 'map', 'values': 'long'}").empty());
  CHECK(!WhyNot("{'type': 'map', 'values': 'int'}", "{'type': 'array', 'items': 'int'}").empty());
  const std::string choice = "{'type': 'enum', 'name': 'E', 'symbols': ";
  CHECK(WhyNot(choice + "['B', 'A']}", choice + "['A']}").empty());
  CHECK(WhyNot(choice + "['A'], 'default': 'A'}", choice + "['A', 'B']}").empty());
  CHECK(WhyNot(choice + "['A']}", choice + "['A', 'B']}") ==
        "E lacks the symbol B, and has no default");
  const std::string fixed = "{'type': 'fixed', 'name': 'F', 'size': ";
  CHECK(WhyNot(fixed + "4}", fixed + "8}") == "F has 4 bytes, not 8");
}

TEST_CASE("schemas of Avro that contain themselves are compared to their end", "[kafka]") {
  const auto list = [](const std::string& kind) {
    return RecordWith("{'name': 'next', 'type': ['null', 'R']}, {'name': 'x', 'type': " + kind +
                      "}");
  };
  CHECK(WhyNot(list("'long'"), list("'int'")).empty());
  CHECK(WhyNot(list("'int'"), list("'long'")) == "field x: long cannot be read as int");
  // Each record holds the one before it, and the last one is met first.
  std::string chain = RecordWith("", "'name': 'R0'");
  for (int i = 1; i <= 10'000; ++i) {
    chain += "," + RecordWith("{'name': 'x', 'type': 'R" + std::to_string(i - 1) + "'}",
                              "'name': 'R" + std::to_string(i) + "'");
  }
  const auto deep = [&chain](const std::string& name) {
    return RecordWith("{'name': '" + name + "', 'default': {}, 'type': [" + chain +
                          "]}, {'name': 'last', 'type': 'R10000'}",
                      "'name': 'R'");
  };
  CHECK_THAT(WhyNot(deep("a"), deep("b")), Catch::Contains("nested too deeply"));
}

}  // namespace
}  // namespace eventlog::kafka
