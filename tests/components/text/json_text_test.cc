#include "text/json_text.h"

#include <string>
#include <utility>
#include <vector>

#include "support/catch.h"

namespace eventlog::text {

TEST_CASE("JsonAt returns the raw text of the value that a JSON pointer selects", "[text]") {
  const std::string_view json = R"( {"a": {"b/c": [1.50, "x"], "~": 1e400}, "": {}, "a": 2} )";
  CHECK(JsonAt(json, "") == json.substr(1, json.size() - 2));
  CHECK(JsonAt(json, "/a/b~1c/0") == "1.50");
  CHECK(JsonAt(json, "/a/b~1c/1") == "\"x\"");
  CHECK(JsonAt(json, "/a/~0") == "1e400");
  CHECK(JsonAt(json, "/") == "{}");
  for (const std::string_view pointer :
       {"/b", "/a/b~1c/2", "/a/b~1c/-", "/a/b~1c/99999999999999999999", "/a/~0/a", "//a"}) {
    INFO(pointer);
    CHECK_FALSE(JsonAt(json, pointer).has_value());
  }
}

TEST_CASE("CheckJson accepts any number, any depth and a byte-order mark", "[text]") {
  const std::string deep = std::string(1'000'000, '[') + std::string(1'000'000, ']');
  CHECK(CheckJson("", deep).ok());
  CHECK_FALSE(CheckJson("", deep.substr(1)).ok());
  for (const std::string_view json :
       {"0", "-0.5E+400", "123456789012345678901234567890", "\"\x7f é€😀\"", "\xef\xbb\xbf{}",
        " {\r\n\t\"a\" : [ ] , \"a\" : { \"\" : [true,false,null] } }\r\n"}) {
    INFO(json);
    CHECK(CheckJson("", json).ok());
  }
}

TEST_CASE("CheckJson reports the position and cause of a syntax error", "[text]") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "1: unexpected end of input; expected a JSON value"},
      {"[1,]", "4: unexpected ']'; expected a JSON value"},
      {"[tru]", "2: unexpected 't'; expected a JSON value"},
      {"+1", "1: unexpected '+'; expected a JSON value"},
      {"[1}", "3: unexpected '}'; expected ',' or ']'"},
      {R"({"a":01})", "7: unexpected '1'; expected ',' or '}'"},
      {"{'a':1}", "2: unexpected '\''; expected a member name in double quotes"},
      {R"({"a" 1})", "6: unexpected '1'; expected ':'"},
      {"{} {}", "4: unexpected '{'; expected end of input"},
      {std::string("1\0", 2), "2: unexpected NUL byte; expected end of input"},
      {"\xff", "1: unexpected byte 0xff; expected a JSON value"},
      {"-", "2: unexpected end of input; expected a digit"},
      {"1.e3", "3: unexpected 'e'; expected a digit"},
      {"1e+-1", "4: unexpected '-'; expected a digit"},
      {"\"a", "3: invalid string: missing closing quote"},
      {"\"a\tb\"", "3: invalid string: control character U+0009 must be escaped"},
      {"\"\xc0\xaf\"", "2: invalid string: ill-formed UTF-8 byte"},
      {"\"\xed\xa0\x80\"", "2: invalid string: ill-formed UTF-8 byte"},
      {R"("\x")", R"(2: invalid string: a backslash must be followed by one of "\/bfnrtu)"},
      {R"("\u-123")", R"(2: invalid string: \u must be followed by 4 hex digits)"},
      {R"("\udc00")", "2: invalid string: surrogate U+DC00..U+DFFF must follow U+D800..U+DBFF"},
      {R"("\ud800\u0041")",
       "2: invalid string: surrogate U+D800..U+DBFF must be followed by U+DC00..U+DFFF"},
  };
  for (const auto& [json, error] : cases) {
    CHECK(std::string(CheckJson("input", json).message()) == "input: at byte " + error);
  }
}

TEST_CASE("StringOf decodes every kind of escape", "[text]") {
  CHECK(StringOf(R"("a\"\\\/\b\f\n\r\tz")") == "a\"\\/\b\f\n\r\tz");
  CHECK(StringOf(R"("\u0000\u00E9\u20ac\ud83d\ude00")") == '\0' + std::string("é€😀"));
}

TEST_CASE("JsonFinder continues its scan wherever the input is split", "[text]") {
  const std::string_view json = R"({"a long name, é": ["]\"\\", {}]} "\\\",]" , 1)";
  for (std::size_t split = 0; split <= json.rfind(','); ++split) {
    INFO(split);
    JsonFinder finder;
    CHECK(finder.Find(json.substr(0, split), ",]") == std::string_view::npos);
    CHECK(finder.Find(json, ",]") == json.rfind(','));
  }
}

}  // namespace eventlog::text
