#include "cli/top_text.h"

#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::cli {
namespace {

using test::LinesOf;

LogRates ManyRates(int topics, int groups) {
  LogRates rates;
  for (int i = 0; i < topics; ++i) {
    rates.topics.push_back({"topic-" + std::to_string(i), 1, 100, 1.0 * (topics - i)});
  }
  for (int i = 0; i < groups; ++i) {
    rates.groups.push_back({"group-" + std::to_string(i), groups - i, 0, std::nullopt});
  }
  return rates;
}

// Returns the number of lines that start with `begin`.
int Count(const std::vector<std::string>& lines, const std::string& begin) {
  return static_cast<int>(std::count_if(lines.begin(), lines.end(), [&](const std::string& line) {
    return line.starts_with(begin);
  }));
}

TEST_CASE("TopText shows rates and estimated catch-up times", "[cli]") {
  const LogRates rates = {
      .topics = {{"orders", 4, 1397, 120.4}, {"uploads", 1, 18, 0.25}, {"access", 12, 4000, 0}},
      .groups = {{"shipping", 60'000, 10, absl::Hours(3)},
                 {"billing", 600, 130, absl::Seconds(62)},
                 {"audit", 300, 0, std::nullopt},
                 {"search", 0, 120, absl::ZeroDuration()}}};
  CHECK(TopText("shop", rates, std::nullopt) ==
        "shop: 3 topics, 4 groups, 5415 records, 121 a second\n"
        "\n"
        "topic    partitions  records  a second\n"
        "orders            4     1397       120\n"
        "uploads           1       18       0.2\n"
        "access           12     4000         0\n"
        "\n"
        "group     behind  a second  caught up\n"
        "shipping   60000        10  in 3 h\n"
        "billing      600       130  in 62 s\n"
        "audit        300         0  never\n"
        "search         0       120  now\n");
  CHECK(TopText("shop", {}, Window()) == "shop: 0 topics, 0 groups, 0 records, 0 a second\n");
}

TEST_CASE("TopText truncates both tables to the window height", "[cli]") {
  const auto shown = [](int topics, int groups, int rows) {
    const auto lines = LinesOf(TopText("shop", ManyRates(topics, groups), Window{.rows = rows}));
    CHECK(static_cast<int>(lines.size()) < rows);  // one row for the cursor
    return std::pair(Count(lines, "topic-"), Count(lines, "group-"));
  };
  CHECK(shown(5000, 3000, 24) == std::pair(9, 8));
  CHECK(shown(5000, 3, 24) == std::pair(14, 3));
  CHECK(shown(2, 3000, 24) == std::pair(2, 15));
  CHECK(shown(5, 5, 24) == std::pair(5, 5));
  CHECK(shown(5000, 3000, 10) == std::pair(2, 1));
  const std::string text = TopText("shop", ManyRates(5000, 0), Window());
  CHECK(text.starts_with("shop: 5000 topics, 0 groups, 500000 records, 12502500 a second\n"));
  CHECK(text.find("topic-0 ") < text.find("topic-1 "));
  CHECK(LinesOf(TopText("shop", ManyRates(5000, 3000), std::nullopt)).size() == 8005);
}

TEST_CASE("TopText limits every line to the window width", "[cli]") {
  LogRates rates = ManyRates(3, 3);
  rates.topics[1].name = std::string(200, 'x') + ".created";
  rates.groups[1].name = "say\n\t\x1b[2J\xff" + std::string(300, 'y');
  for (const int columns : {60, 80, 132}) {
    const std::string text = TopText("/" + std::string(100, 'd'), rates, Window{24, columns});
    for (const std::string& line : LinesOf(text)) {
      INFO(line);
      CHECK(line.size() <= static_cast<std::size_t>(columns));
    }
    CHECK(LinesOf(text).size() == 11);
    CHECK(text.find("x.created  ") != std::string::npos);
    CHECK(text.find("\nsay\\n\\t\\u001b") != std::string::npos);
  }
  const std::string text = TopText("shop", rates, std::nullopt);
  CHECK(text.find("\n" + rates.topics[1].name + "  ") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::cli
