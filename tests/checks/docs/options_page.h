// Parses the options page of the documentation, and the same options in the public headers.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::test {

// A row of the page.
struct OptionRow {
  std::string name;           // without backticks
  std::string default_value;  // the cell's text, verbatim
  std::string values;         // also verbatim; empty if there are no limits
  std::string description;    // also verbatim
};
// Rows by struct name, which is the heading above the tables.
using OptionsPage = std::map<std::string, std::vector<OptionRow>>;
OptionsPage ReadOptionsPage(const std::string& path);

// A field of a struct whose name ends in "Options" or "Tuning".
struct OptionField {
  std::string type;
  std::string name;
  std::string initializer;
  std::string comment;  // as one line
};
// Returns the fields by struct name.
std::map<std::string, std::vector<OptionField>> ReadOptionFields();
// The enumerators of each enum of the public headers, by its name.
std::map<std::string, std::vector<std::string>> ReadEnumerators();

// A number with the page's unit: bytes, milliseconds or a count. Infinite for "infinite" and
// "unlimited".
struct Amount {
  double value = 0;
  double step = 1;  // the precision with which it is written
};
Amount ParseAmount(std::string_view text);

// A parsed range such as "1 KiB to 1 MiB, and at most segment_bytes".
struct Limits {
  bool any = false;  // whether the option has numeric limits
  Amount least;
  Amount most;             // infinite: no upper limit
  std::string other = {};  // the condition after "and"
};
Limits ParseLimits(const std::string& values);

// Splits "`a`, `b`" into a and b.
std::vector<std::string> SplitWords(std::string_view text);

}  // namespace eventlog::test
