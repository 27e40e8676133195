#include "text/json_text.h"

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

}  // namespace eventlog::text
