// The kinds of server that the source is tested against.
#pragma once

#include <unistd.h>

#include <string>
#include <vector>

#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::test {

struct Flavor {
  std::string name = "mariadb";
  std::string program = EVENTLOG_MARIADB;
  bool has_mysql_gtids = false;

  bool is_mariadb() const { return name == "mariadb"; }
};

// MySQL 8.4 runs without GTIDs, and 9 with them. EVENTLOG_SWAP_GTIDS=1 reverses that.
inline std::vector<Flavor> InstalledFlavors() {
  const bool swaps = FromEnvironment("EVENTLOG_SWAP_GTIDS", 0) != 0;
  std::vector<Flavor> flavors = {
      {}, {"mysql-8.4", EVENTLOG_MYSQL_8, swaps}, {"mysql-9", EVENTLOG_MYSQL_9, !swaps}};
  std::erase_if(flavors,
                [](const Flavor& each) { return access(each.program.c_str(), X_OK) != 0; });
  return flavors;
}

}  // namespace eventlog::test

// Defines `flavor`, and repeats the rest of the test for each one that is installed.
#define FOR_EACH_FLAVOR()                                         \
  const Flavor flavor = GENERATE(from_range(InstalledFlavors())); \
  INFO(flavor.name)

// The same for only MySQL.
#define FOR_EACH_MYSQL() \
  FOR_EACH_FLAVOR();     \
  if (flavor.is_mariadb()) return
