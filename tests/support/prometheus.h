// A strict parser of the Prometheus text format. Anything that a scraper might reject fails the
// test.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "support/catch.h"

namespace eventlog::test {

// Each sample by its name and labels: `lag{group="g",topic="t"}`, with the escapes resolved.
using Samples = std::map<std::string, double>;

class PrometheusReader {
 public:
  static Samples Read(const std::string& text) {
    REQUIRE(text.ends_with('\n'));
    PrometheusReader reader;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      INFO(line);
      line.starts_with("# ") ? reader.ReadComment(line) : reader.ReadSample(line);
    }
    return std::move(reader.samples_);
  }

 private:
  // "# HELP name words" and then "# TYPE name type", once for each metric.
  void ReadComment(const std::string& line) {
    std::istringstream words(line);
    std::string mark;
    std::string what;
    std::string name;
    std::string type;
    words >> mark >> what >> name >> type;
    if (what == "HELP") {
      CHECK(metrics_.insert(name).second);
      metric_ = name;
      type_.clear();
    } else {
      CHECK(what == "TYPE");
      CHECK(name == metric_);
      CHECK(std::set<std::string>{"counter", "gauge", "histogram"}.contains(type));
      type_ = type;
    }
  }

  void ReadSample(const std::string& line) {
    REQUIRE(!type_.empty());
    std::size_t at = line.find_first_of("{ ");
    REQUIRE(at != std::string::npos);
    const std::string name = line.substr(0, at);
    std::string id = name;
    if (type_ == "histogram") {
      const std::string suffix = name.substr(std::min(metric_.size(), name.size()));
      CHECK(std::set<std::string>{"_bucket", "_sum", "_count"}.contains(suffix));
    } else {
      CHECK(name == metric_);
    }
    if (line[at] == '{') {
      do {
        const std::size_t equals = line.find("=\"", ++at);
        REQUIRE(equals != std::string::npos);
        id += (id == name ? '{' : ',') + line.substr(at, equals - at) + "=\"";
        at = equals + 2;
        id += ReadValue(line, &at) + '"';
      } while (line.at(at) == ',');
      REQUIRE(line.at(at++) == '}');
      id += '}';
    }
    REQUIRE(line.at(at) == ' ');
    std::size_t read = 0;
    const std::string number = line.substr(at + 1);
    const double value = std::stod(number, &read);
    CHECK(read == number.size());
    CHECK(samples_.emplace(id, value).second);
  }

  // Reads a label value, and advances `*at` past its closing quote.
  static std::string ReadValue(const std::string& line, std::size_t* at) {
    std::string value;
    for (; line.at(*at) != '"'; ++*at) {
      if (line[*at] != '\\') {
        value += line[*at];
        continue;
      }
      const char escaped = line.at(++*at);
      REQUIRE(std::string_view("n\"\\").find(escaped) != std::string_view::npos);
      value += escaped == 'n' ? '\n' : escaped;
    }
    ++*at;
    return value;
  }

  std::set<std::string> metrics_;
  std::string metric_;  // the metric whose samples follow
  std::string type_;
  Samples samples_;
};

}  // namespace eventlog::test
