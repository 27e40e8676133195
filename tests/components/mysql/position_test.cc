#include "connect/mysql/position.h"

#include <random>
#include <set>
#include <string>

#include "support/catch.h"

namespace eventlog::mysql {
namespace {

constexpr char kServerUuid[] = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

TEST_CASE("the stored positions of MariaDB connectors keep their meaning") {
  const std::string text =
      GENERATE(R"({"state":""})", R"({"state":"0-7-12,1-7-3","gtid":"0-7-13","time":1797845400})",
               R"({"state":"0-7-12","gtid":"0-7-13","time":1797845400,"changes":5})",
               R"({"state":"0-7-12","table":"73686f702e61","key":["31"]})",
               R"({"state":"0-7-12","types":{"shop.a":{"id":"uuid"}},"altered":false})");
  const Position position = Position::FromText(text).value();
  CHECK(position.state.As<BinlogState::Domains>() != nullptr);
  CHECK(position.ToText() == text);
}

TEST_CASE("a GTID set covers exactly the transactions that were added to it") {
  std::mt19937 random(7);
  BinlogState state = *BinlogState::FromText("gtids:");
  std::set<std::string> added;
  const auto any = [&random] {
    return kServerUuid + std::string(random() % 2 == 0 ? ":" : ":tag:") +
           std::to_string(1 + random() % 40);
  };
  for (int i = 0; i < 300; ++i) {
    const std::string id = any();
    added.insert(id);
    state.Add(*IdFromText(id));
    state = BinlogState::FromText(state.ToText()).value();
    const std::string other = any();
    REQUIRE(state.Covers(*BinlogState::FromText("gtids:" + other)) == added.contains(other));
  }
}

TEST_CASE("binlog files are ordered by their numbers, and only on one server") {
  const auto at = [](const std::string& uuid, const std::string& end) {
    return BinlogState::FromText("file:" + uuid + ":binlog." + end).value();
  };
  CHECK(at(kServerUuid, "1000000:4").Covers(at(kServerUuid, "999999:900")));
  CHECK_FALSE(at(kServerUuid, "000002:90").Covers(at(kServerUuid, "000002:100")));
  CHECK_FALSE(
      at("f" + std::string(kServerUuid + 1), "000009:4").Covers(at(kServerUuid, "000001:4")));
}

}  // namespace
}  // namespace eventlog::mysql
