// JSON Schema parsing and compatibility.
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_replace.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "test_broker/registry/json_schema_compatibility.h"
#include "test_broker/registry/json_schema_parser.h"
#include "test_broker/registry/json_schema_pattern.h"

namespace eventlog::kafka {
namespace {

// Parses a schema that is written with ' instead of ". It can refer to `other` as "other.json".
absl::StatusOr<JsonSchema> QuotedJsonSchema(const std::string& text,
                                            const std::string& other = "{}") {
  return ParseJsonSchema(absl::StrReplaceAll(text, {{"'", "\""}}),
                         {{"other.json", absl::StrReplaceAll(other, {{"'", "\""}})}});
}

absl::Status JsonChange(const std::string& before, const std::string& after) {
  const auto writer = QuotedJsonSchema(before);
  const auto reader = QuotedJsonSchema(after);
  REQUIRE((reader.ok() && writer.ok()));
  return CheckReads(*reader, *writer);
}

std::string OpenObject(const std::string& properties, const std::string& rest = "") {
  return "{'type': 'object', 'properties': {" + properties + "}" + rest + "}";
}

std::string ClosedObject(const std::string& properties, const std::string& rest = "") {
  return OpenObject(properties, ", 'additionalProperties': false" + rest);
}

TEST_CASE("only text that is not a JSON object or boolean is an invalid JSON Schema", "[kafka]") {
  for (const char* text : {"", "{", "[]", "3", "null"}) {
    INFO(text);
    CHECK(absl::IsInvalidArgument(QuotedJsonSchema(text).status()));
  }
  for (const char* text : {"{'type': 'text'}", "{'required': true}", "{'properties': {'a': 1}}",
                           "{'$ref': 1}", "{'minimum': '1'}", "{'required': [1]}"}) {
    INFO(text);
    CHECK(absl::IsUnimplemented(QuotedJsonSchema(text).status()));
  }
}

TEST_CASE("narrowing a JSON Schema is incompatible, and the reverse is compatible", "[kafka]") {
  const std::string a = "'a': {'type': 'string'}";
  const std::string draft2020 = "{'$schema': 'https://json-schema.org/draft/2020-12/schema', ";
  const std::tuple<std::string, std::string, std::string> changes[] = {
      {"{}", "{'type': 'string'}", "TYPE_CHANGED"},
      {"true", "false", "TYPE_CHANGED"},
      {"{'type': 'number'}", "{'type': 'integer'}", "TYPE_NARROWED"},
      {"{'type': ['null', 'string']}", "{'type': 'string'}", "TYPE_CHANGED"},
      {"{'type': ['null', 'string', 'array']}", "{'type': ['string', 'null']}",
       "SUM_TYPE_NARROWED"},
      {"{'type': 'string'}", "{'type': 'string', 'maxLength': 3}", "MAX_LENGTH_ADDED"},
      {"{'maxLength': 4}", "{'maxLength': 3}", "MAX_LENGTH_DECREASED"},
      {"{'minimum': 1}", "{'minimum': 1.5}", "MINIMUM_INCREASED"},
      {"{'exclusiveMaximum': 2}", "{'exclusiveMaximum': 1}", "EXCLUSIVE_MAXIMUM_DECREASED"},
      {"{'multipleOf': 2}", "{'multipleOf': 4}", "MULTIPLE_OF_EXPANDED"},
      {"{'type': 'string'}", "{'type': 'string', 'pattern': 'a'}", "PATTERN_ADDED"},
      {"{'enum': [1, 2]}", "{'enum': [1.0]}", "ENUM_ARRAY_NARROWED"},
      {"{'type': 'string', 'enum': ['a', 'b']}", "{'type': 'string', 'enum': ['a']}",
       "COMBINED_TYPE_SUBSCHEMAS_CHANGED"},
      {"{'type': 'string'}", "{'type': 'string', 'enum': ['a']}", "TYPE_CHANGED"},
      {"{'allOf': [{'minimum': 1}]}", "{'allOf': [{'minimum': 1}, {'maximum': 2}]}",
       "PRODUCT_TYPE_EXTENDED"},
      {"{'anyOf': [{'type': 'null'}, {'const': 1}]}", "{'oneOf': [{'const': 1}, {'type': 'null'}]}",
       "COMBINED_TYPE_CHANGED"},
      {"{'not': {'type': 'integer'}}", "{'not': {'type': 'number'}}", "NOT_TYPE_EXTENDED"},
      {"{'type': 'array'}", "{'type': 'array', 'uniqueItems': true}", "UNIQUE_ITEMS_ADDED"},
      {"{'items': {'type': 'number'}}", "{'items': {'type': 'integer'}}", "#/items: "},
      {"{'items': [{}]}", "{'items': [{}, {'type': 'null'}]}", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"},
      {draft2020 + "'type': 'array', 'prefixItems': [{}, {}], 'items': false}",
       draft2020 + "'type': 'array', 'prefixItems': [{}], 'items': false}",
       "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
      {OpenObject(""), OpenObject(a), "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"},
      {ClosedObject(a), ClosedObject(""), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
      {OpenObject(a), ClosedObject(a), "ADDITIONAL_PROPERTIES_REMOVED"},
      {OpenObject(a), OpenObject(a, ", 'additionalProperties': {'type': 'null'}"),
       "ADDITIONAL_PROPERTIES_NARROWED"},
      {OpenObject(a), OpenObject(a, ", 'required': ['a']"), "REQUIRED_ATTRIBUTE_ADDED"},
      {OpenObject(a), OpenObject(a, ", 'dependencies': {'a': ['b']}"), "DEPENDENCY_ARRAY_ADDED"},
      {OpenObject(a), OpenObject(a, ", 'dependencies': {'a': {}}"), "DEPENDENCY_SCHEMA_ADDED"},
      {ClosedObject("", ", 'patternProperties': {'^a': {'type': 'number'}}"),
       ClosedObject("'ab': {'type': 'integer'}",
                    ", 'patternProperties': {'^a': {'type': 'number'}}"),
       "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"}};
  for (const auto& [wide, narrow, difference] : changes) {
    INFO(wide << " " << narrow);
    const absl::Status narrowed = JsonChange(wide, narrow);
    CHECK(absl::IsFailedPrecondition(narrowed));
    CHECK_THAT(std::string(narrowed.message()), Catch::Contains(difference));
    CHECK(JsonChange(narrow, wide) == absl::OkStatus());
    CHECK(JsonChange(wide, wide) == absl::OkStatus());
    CHECK(JsonChange(narrow, narrow) == absl::OkStatus());
  }
}

TEST_CASE("a new required JSON property needs a default", "[kafka]") {
  const std::string required = ", 'required': ['a']";
  CHECK(JsonChange(ClosedObject(""), ClosedObject("'a': {'default': 1}", required)).ok());
  CHECK(JsonChange(OpenObject("'a': {}"), OpenObject("'a': {'default': 1}", required)).ok());
  CHECK(JsonChange(ClosedObject(""), ClosedObject("'a': {}", required)).message() ==
        "#/properties/a: the property is now required, and has no default "
        "(REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL)");
}

TEST_CASE("JSON Schema references are followed through cycles and documents", "[kafka]") {
  const auto list = [](const std::string& type) {
    return OpenObject("'next': {'$ref': '#'}, 'value': {'$ref': '#/definitions/a~1b%20c'}",
                      ", 'definitions': {'a/b c': {'type': '" + type + "'}}");
  };
  CHECK(JsonChange(list("integer"), list("number")).ok());
  CHECK(absl::IsFailedPrecondition(JsonChange(list("number"), list("integer"))));
  const std::string text = OpenObject("'a': {'$ref': 'other.json'}");
  const auto integers = QuotedJsonSchema(text, list("integer"));
  const auto numbers = QuotedJsonSchema(text, list("number"));
  REQUIRE((integers.ok() && numbers.ok()));
  CHECK(CheckReads(*numbers, *integers).ok());
  CHECK(absl::IsFailedPrecondition(CheckReads(*integers, *numbers)));
}

TEST_CASE("fractional factors and references to anchors are checked", "[kafka]") {
  CHECK(JsonChange("{'multipleOf': 0.3}", "{'multipleOf': 0.1}").ok());
  CHECK(absl::IsFailedPrecondition(JsonChange("{'multipleOf': 0.5}", "{'multipleOf': 0.2}")));
  for (const std::string anchor : {"'$anchor': 'n'", "'$id': '#n'"}) {
    const auto with = [&anchor](const std::string& type) {
      return OpenObject("'a': {'$ref': '#n'}",
                        ", '$defs': {'b': {" + anchor + ", 'type': '" + type + "'}}");
    };
    CHECK(JsonChange(with("integer"), with("number")).ok());
    CHECK(absl::IsFailedPrecondition(JsonChange(with("number"), with("integer"))));
  }
}

TEST_CASE("a JSON Schema change that cannot be decided is unchecked", "[kafka]") {
  const std::string patterns = ", 'patternProperties': {'a|b': {'type': 'null'}}";
  const std::pair<std::string, std::string> changes[] = {
      {"{'type': 'null'}", "{'$ref': 'missing.json'}"},
      {"{'type': 'null'}", "{'$ref': '#anchor'}"},
      {"{'type': 'null'}", "{'$ref': '#'}"},
      {"{'type': 'null'}", "{'anyOf': [{'$ref': '#'}, {'$ref': '#', 'title': 'b'}]}"},
      {"{'multipleOf': 1}", "{'multipleOf': 0}"},
      {"{'const': 1}", "{'enum': [1, 2]}"},
      {ClosedObject("", patterns), ClosedObject("'a': {'type': 'string'}", patterns)}};
  for (const auto& [before, after] : changes) {
    INFO(before << " " << after);
    CHECK(absl::IsUnimplemented(JsonChange(before, after)));
  }
  CHECK(absl::IsFailedPrecondition(
      JsonChange(OpenObject("'a': {'$ref': '#anchor'}, 'b': {'type': 'null'}"),
                 OpenObject("'a': {'$ref': '#anchor'}, 'b': {'type': 'string'}"))));
}

TEST_CASE("JSON Schema comparison shares results and limits its depth", "[kafka]") {
  const auto chain = [](int length) {
    std::string definitions;
    for (int i = 0; i < length; ++i) {
      const std::string next = fmt::format("{{'$ref': '#/d/{}'}}", i + 1);
      definitions += OpenObject(fmt::format("'a': {0}, 'b': {0}", next)) + ", ";
    }
    return "{'$ref': '#/d/0', 'd': [" + definitions + "{}]}";
  };
  CHECK(JsonChange(chain(60), chain(60)).ok());
  CHECK(absl::IsUnimplemented(JsonChange(chain(500), chain(500))));
}

TEST_CASE("property patterns match like regular expressions or are unsupported", "[kafka]") {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"b", "abc", "ac"},           {"^a.c$", "abc", "abcd"}, {"^ab*c", "ac", "adc"},
      {"^\\d+$", "12", ""},         {"^a?b", "ab", "aab"},    {"^[a-c_]+$", "a_c", "ad"},
      {"^[^x]\\w\\.", "a1.", "x1."}};
  for (const auto& [pattern, match, mismatch] : cases) {
    INFO(pattern);
    CHECK(SearchPropertyPattern(pattern, match) == true);
    CHECK(SearchPropertyPattern(pattern, mismatch) == false);
  }
  for (const char* pattern : {"a|b", "(a)", "a{2}", "\\s", "[a", "a*?", "\\"}) {
    INFO(pattern);
    CHECK_FALSE(SearchPropertyPattern(pattern, "a").has_value());
  }
}

TEST_CASE("each JSON Schema dialect has its own keywords", "[kafka]") {
  const std::string old[] = {"draft-04", "draft-06", "draft-07"}, modern = "draft/2020-12";
  // '@' stands for a type, which is narrowed.
  const std::tuple<std::string, std::string, bool> cases[] = {
      {old[0], "'const': '@'", false},
      {old[1], "'const': '@'", true},
      {old[0], "'id': 'urn:a', 'items': {'$ref': 'urn:a#/x/0'}, 'x': [{'type': '@'}]", true},
      {old[2], "'$id': 'urn:a', 'items': {'$ref': 'urn:a#/x/0'}, 'x': [{'type': '@'}]", true},
      {old[0], "'properties': {'id': 'urn:a', 'a': {'type': '@'}}", true},
      {old[2], "'properties': {'$id': {'type': '@'}}", true},
      {old[2], "'type': 'object', 'dependentSchemas': {'a': {'type': '@'}}", false},
      {modern, "'type': 'object', 'dependentSchemas': {'a': {'type': '@'}}", true},
      {modern, "'type': 'object', 'dependentRequired': {'a': ['@'], 'b': []}", true},
      {modern, "'type': 'object', 'properties': {'a': {'type': ['@', '@']}}", true},
      {modern, "'type': 'array', 'items': {'type': '@'}", true},
      {modern, "'type': 'array', 'prefixItems': [{}], 'items': {'type': '@'}", true}};
  for (const auto& [dialect, keywords, is_known] : cases) {
    const std::string text = "{'$schema': 'http" + std::string(dialect == modern ? "s" : "") +
                             "://json-schema.org/" + dialect + "/schema', " + keywords + "}";
    const absl::Status changed = JsonChange(absl::StrReplaceAll(text, {{"@", "number"}}),
                                            absl::StrReplaceAll(text, {{"@", "integer"}}));
    CAPTURE(text, changed);
    CHECK((is_known ? absl::IsFailedPrecondition(changed) : changed.ok()));
  }
}

TEST_CASE("unrelated JSON Schema constraints are incompatible in both directions", "[kafka]") {
  const std::tuple<std::string, std::string, std::string> changes[] = {
      {"{'multipleOf': 2}", "{'multipleOf': 3}", "MULTIPLE_OF_CHANGED"},
      {"{'enum': [1]}", "{'enum': [2]}", "ENUM_ARRAY_CHANGED"},
      {"{'dependencies': {'a': ['b']}}", "{'dependencies': {'a': ['c']}}",
       "DEPENDENCY_ARRAY_CHANGED"},
      {"{'allOf': [{'const': 1}]}", "{'oneOf': [{'const': 2}]}", "SUBSCHEMAS_CHANGED"},
      {"{'allOf': [{'const': 1}]}", "{'oneOf': [{'const': 2}, {'const': 3}]}", "COMBINED_TYPE"},
      {"{'oneOf': [{'const': 1}]}", "{'allOf': [{'const': 2}, {'const': 3}]}", "COMBINED_TYPE"}};
  for (const auto& [one, other, difference] : changes) {
    CHECK_THAT(JsonChange(one, other).ToString(), Catch::Contains(difference));
    CHECK_THAT(JsonChange(other, one).ToString(), Catch::Contains(difference));
  }
}

}  // namespace
}  // namespace eventlog::kafka
