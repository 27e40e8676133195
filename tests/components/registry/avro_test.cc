// Avro schema validation, equivalence and resolution.
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "support/catch.h"
#include "support/must.h"
#include "test_broker/registry/avro_resolution.h"
#include "test_broker/registry/avro_schema.h"

namespace eventlog::kafka {
namespace {

// Parses a schema that is written with ' instead of ".
absl::StatusOr<AvroSchema> Avro(const std::string& text) {
  return ParseAvro(absl::StrReplaceAll(text, {{"'", "\""}}));
}

std::string RecordWith(const std::string& fields, const std::string& name = "'name': 'a.R'") {
  return "{'type': 'record', " + name + ", 'fields': [" + fields + "]}";
}

// Returns why `reader` cannot read the data of `writer`, or an empty string if it can.
std::string ResolutionError(const std::string& reader, const std::string& writer) {
  INFO(reader << " " << writer);
  REQUIRE((Avro(reader).ok() && Avro(writer).ok()));
  return std::string(CheckReads(*Avro(reader), *Avro(writer)).message());
}

TEST_CASE("an invalid Avro schema is rejected with a message that locates the error", "[kafka]") {
  const std::pair<std::string, std::string> wrong[] = {
      {"", "at byte"},
      {"3", "a type must be a name"},
      {"'text'", "unknown type \"text\""},
      {"{'type': {'type': 'int'}}", "\"type\" is missing"},
      {"{'type': 'array'}", "\"items\" is missing"},
      {"['int', ['null']]", "a union must not directly contain another union"},
      {"['int', {'type': 'int', 'logicalType': 'date'}]", "int twice"},
      {"{'type': 'record', 'name': 'R'}", "\"fields\" is missing"},
      {"{'type': 'fixed', 'name': 'F', 'size': -1}", "\"size\""},
      {"{'type': 'fixed', 'name': 'my-id', 'size': 1}", "invalid name"},
      {"{'type': 'enum', 'name': 'E', 'symbols': ['A', 'A']}", "duplicate symbol A"},
      {"{'type': 'enum', 'name': 'E', 'symbols': ['A'], 'default': 'B'}", "not one of its symbols"},
      {"{'type': 'fixed', 'name': 'int', 'size': 1}", "name of a primitive type"},
      {"/* open 'int'", "at byte"},
      {"'int' // Java rejects a comment here\n", "at byte"},
      {RecordWith("{'name': 'x', 'type': 'Later'}"), "unknown type \"a.Later\""},
      {RecordWith("{'name': 'x', 'type': 'int', 'order': 'up'}"), "field x: \"order\" must be"},
      {RecordWith("{'name': 'x'}"), "field x"},
      {RecordWith("{'name': 'x', 'type': 'int'}, {'name': 'x', 'type': 'int'}"),
       "duplicate field name"},
      {RecordWith("{'name': 'x', 'type': " + RecordWith("") + "}"), "a.R is defined twice"},
      {std::string(100'000, '[') + std::string(100'000, ']'), "more than 200 levels"}};
  for (const auto& [text, why] : wrong) {
    CHECK_THAT(Avro(text).status().ToString(), Catch::Contains(why));
  }
}

TEST_CASE("equivalent spellings of an Avro schema have the same identity", "[kafka]") {
  const std::string one = RecordWith("{'name': 'x', 'type': ['int', 'a.R'], 'doc': 'X'}");
  const std::string other =
      RecordWith("{'doc':'X','order':'ascending','type':[{'type':'int'},'R'],'name':'x'}",
                 "'namespace': 'a', 'name': 'R'");
  CHECK(Avro(one)->identity == Avro(other)->identity);
  CHECK(Avro(one)->identity != Avro(absl::StrReplaceAll(one, {{"'X'", "'Y'"}}))->identity);
}

TEST_CASE("an Avro schema can have comments, which are removed from its text", "[kafka]") {
  const auto schema =
      test::Must(Avro("/* it's */ {'type': // a\n 'int', 'x': 'a\\'//b/*c*/\\\\' /**/}"));
  CHECK(schema.text == R"({"type":"int","x":"a\"//b/*c*/\\"})");
}

// The expected texts are those of Schema.toString in Java's Avro 1.12.1.
TEST_CASE("the text of an Avro schema has the form that Java writes", "[kafka]") {
  const std::pair<std::string, std::string> texts[] = {
      {"{'type': 'string'}", "'string'"},
      {"{'type': 'int', 'doc': 'ignored', 'name': 'n'}", "'int'"},
      {"['null', {'type': 'map', 'size': 1, 'values': {'type': 'long'}}]",
       "['null',{'type':'map','values':'long'}]"},
      {"{'symbols': ['A'], 'x': 1, 'aliases': ['a.D', 'b.D'], 'name': 'a.E', 'type': 'enum'}",
       "{'type':'enum','name':'E','namespace':'a','symbols':['A'],'x':1,'aliases':['D','b.D']}"},
      {RecordWith("{'default': null, 'type': ['null', 'a.R'], 'name': 'x', 'order': 'ascending', "
                  "'doc': null, 'aliases': []}"),
       "{'type':'record','name':'R','namespace':'a','fields':[{'name':'x','type':['null','R'],"
       "'default':null}]}"},
      {"{'type': 'long', 'z': 1, 'a': 2}", "{'type':'long','z':1,'a':2}"}};
  for (const auto& [written, expected] : texts) {
    INFO(written);
    CHECK(Avro(written)->text == absl::StrReplaceAll(expected, {{"'", "\""}}));
    CHECK(Avro(written)->identity == Avro(expected)->identity);
  }
}

TEST_CASE("the text of an Avro schema keeps names that a short form would confuse", "[kafka]") {
  for (const std::string name : {"a.int", ".R"}) {
    const auto schema =
        test::Must(Avro(RecordWith("{'name': 'x', 'type': {'type': 'fixed', 'size': 1, 'name': '" +
                                   name + "'}}, {'name': 'y', 'type': '" + name + "'}")));
    CHECK(ParseAvro(schema.text)->identity == schema.identity);
  }
}

TEST_CASE("an Avro type can be defined after its first use, or repeatedly", "[kafka]") {
  const auto pair = [](const std::string& first, const std::string& second) {
    return Avro(
        RecordWith("{'name': 'x', 'type': " + first + "}, {'name': 'y', 'type': " + second + "}"));
  };
  const std::string fixed = "{'type': 'fixed', 'name': 'F', 'size': 1}";
  const auto forward = test::Must(pair("'F'", fixed));
  CHECK(forward.identity == pair(fixed, "'F'")->identity);
  CHECK(forward.identity == pair(fixed, fixed)->identity);
  CHECK(forward.text ==
        R"({"type":"record","name":"R","namespace":"a","fields":[{"name":"x","type":)"
        R"({"type":"fixed","name":"F","size":1}},{"name":"y","type":"F"}]})");
  // A type without a namespace does not inherit one when it is moved.
  const auto outside = pair("'.F'", "{'type': 'fixed', 'name': 'F', 'namespace': '', 'size': 1}");
  CHECK(ParseAvro(outside->text)->identity == outside->identity);
}

// The expected results are those of Java's Avro 1.12.1.
TEST_CASE("the default of an Avro field must have the field's type", "[kafka]") {
  const std::string inner = RecordWith(
      "{'name': 'a', 'type': 'int'}, {'name': 'b', 'type': 'int', 'default': 1}", "'name': 'S'");
  const std::string cases[][3] = {{"'null'", "null", "'null'"},
                                  {"'boolean'", "true", "1"},
                                  {"'int'", "-2147483648", "2147483648"},
                                  {"'int'", "1", "1.0"},
                                  {"'long'", "2147483648", "'0'"},
                                  {"'double'", "'NaN'", "'x'"},
                                  {"'float'", "1", "null"},
                                  {"'string'", "''", "null"},
                                  {"['null', 'string']", "'a'", "1"},
                                  {"['null', 'double']", "null", "'NaN'"},
                                  {"{'type': 'enum', 'name': 'E', 'symbols': ['A']}", "'B'", "0"},
                                  {"{'type': 'array', 'items': 'int'}", "[1]", "[1, 'a']"},
                                  {"{'type': 'map', 'values': 'int'}", "{'a': 1}", "[]"},
                                  {inner, "{'a': 1, 'z': 2}", "{}"},
                                  {inner, "{'a': 1}", "{'a': 1, 'b': null}"}};
  for (const auto& [type, good, bad] : cases) {
    INFO(type);
    const std::string field = "{'name': 'x', 'type': " + type + ", 'default': ";
    CHECK(Avro(RecordWith(field + good + "}"))->validation.ok());
    CHECK_THAT(Avro(RecordWith(field + bad + "}"))->validation.ToString(),
               Catch::Contains("a.R: field x: the default"));
  }
}

TEST_CASE("each part of an Avro namespace or type alias must be a name", "[kafka]") {
  CHECK(Avro(RecordWith("", "'name': 'a.b_1.R', 'aliases': ['c.S', '.T']"))->validation.ok());
  for (const char* const name :
       {"'name': 'a-b.R'", "'name': 'R', 'namespace': 'a..b'", "'name': 'R', 'namespace': 'a.'",
        "'name': 'R', 'namespace': '1a'", "'name': 'R', 'aliases': ['a-b']"}) {
    CHECK_THAT(Avro(RecordWith("", name))->validation.ToString(), Catch::Contains("invalid name"));
  }
}

TEST_CASE("an Avro reader's field must not match two fields of the writer", "[kafka]") {
  const std::string reader = RecordWith("{'name': 'x', 'type': 'int', 'aliases': ['x', 'y']}");
  CHECK(ResolutionError(reader, RecordWith("{'name': 'x', 'type': 'int'}")).empty());
  CHECK(ResolutionError(reader,
                        RecordWith("{'name': 'x', 'type': 'int'}, {'name': 'y', 'type': 'int'}")) ==
        "field x: it matches both x and y in the writer's schema");
}

TEST_CASE("Avro promotes numbers to wider types and converts between string and bytes", "[kafka]") {
  const std::string kinds[] = {"int", "long", "float", "double", "string", "bytes", "boolean"};
  std::string reads;
  for (const std::string& reader : kinds) {
    for (const std::string& writer : kinds) {
      reads += ResolutionError("'" + reader + "'", "'" + writer + "'").empty() ? "x" : ".";
    }
    reads += " ";
  }
  CHECK(reads == "x...... xx..... xxx.... xxxx... ....xx. ....xx. ......x ");
}

TEST_CASE("each field of an Avro reader must be in the writer's schema or have a default",
          "[kafka]") {
  const std::string old = RecordWith("{'name': 'x', 'type': 'int'}");
  CHECK(ResolutionError(RecordWith(""), old).empty());
  CHECK(ResolutionError(RecordWith("{'name': 'y', 'type': 'null', 'default': null}"), old).empty());
  CHECK(
      ResolutionError(RecordWith("{'name': 'y', 'aliases': ['x'], 'type': 'long'}"), old).empty());
  CHECK(ResolutionError(RecordWith("{'name': 'y', 'type': 'int'}"), old) ==
        "field y: it is missing from the writer's schema, and has no default");
  CHECK(ResolutionError(RecordWith("{'name': 'x', 'type': 'string', 'default': ''}"), old) ==
        "field x: int cannot be read as string");
  CHECK(ResolutionError(RecordWith("", "'name': 'b.R'"), old).empty());
  CHECK(ResolutionError(RecordWith("", "'name': 'a.S', 'aliases': ['R']"), old).empty());
  CHECK(ResolutionError(RecordWith("", "'name': 'a.S'"), old) == "a.R cannot be read as a.S");
}

TEST_CASE("an Avro reader must support every union branch and enum symbol of the writer",
          "[kafka]") {
  CHECK(ResolutionError("['null', 'long']", "'int'").empty());
  CHECK(ResolutionError("'long'", "['int', 'long']").empty());
  CHECK(ResolutionError("'int'", "['null', 'int']") == "null cannot be read as int");
  CHECK(ResolutionError("['null', 'int']", "'long'") ==
        "the reader's union has no branch for long");
  CHECK(!ResolutionError("{'type': 'map', 'values': 'int'}", "{'type': 'map', 'values': 'long'}")
             .empty());
  CHECK(!ResolutionError("{'type': 'map', 'values': 'int'}", "{'type': 'array', 'items': 'int'}")
             .empty());
  const std::string choice = "{'type': 'enum', 'name': 'E', 'symbols': ";
  CHECK(ResolutionError(choice + "['B', 'A']}", choice + "['A']}").empty());
  CHECK(ResolutionError(choice + "['A'], 'default': 'A'}", choice + "['A', 'B']}").empty());
  CHECK(ResolutionError(choice + "['A']}", choice + "['A', 'B']}") ==
        "the reader's enum E lacks the writer's symbol B, and has no default");
  const std::string fixed = "{'type': 'fixed', 'name': 'F', 'size': ";
  CHECK(ResolutionError(fixed + "4}", fixed + "8}") ==
        "the fixed type F has 4 bytes in the reader's schema, but 8 in the writer's");
}

TEST_CASE("Avro resolution terminates for recursive and very deep schemas", "[kafka]") {
  const auto list = [](const std::string& kind) {
    return RecordWith("{'name': 'next', 'type': ['null', 'R']}, {'name': 'x', 'type': " + kind +
                      "}");
  };
  CHECK(ResolutionError(list("'long'"), list("'int'")).empty());
  CHECK(ResolutionError(list("'int'"), list("'long'")) == "field x: long cannot be read as int");
  // Each record contains the previous one, and resolution starts at the last.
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
  const absl::Status status = CheckReads(*Avro(deep("a")), *Avro(deep("b")));
  CHECK(absl::IsUnimplemented(status));
  CHECK_THAT(std::string(status.message()), Catch::Contains("nested too deeply"));
}

}  // namespace
}  // namespace eventlog::kafka
