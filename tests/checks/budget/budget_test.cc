// Compares the instruction count of operations, which is free of timing noise, with budgets.txt.
#include <stdio.h>

#include <fstream>
#include <regex>
#include <string>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/mappable_temp_dir.h"
#include "support/paths.h"
#include "support/skip.h"

namespace eventlog::test {
namespace {

constexpr double kSlack = 1.02;  // the C library selects a memcpy by CPU

// Returns the command's stdout and stderr.
std::string OutputOf(const std::string& command) {
  FILE* const pipe = popen((command + " 2>&1").c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string output;
  char bytes[4096];
  while (const std::size_t got = fread(bytes, 1, sizeof bytes, pipe)) output.append(bytes, got);
  REQUIRE(pclose(pipe) == 0);
  return output;
}

double InstructionsOf(const std::string& operation, int64_t times) {
  const MappableTempDir directory;
  const std::string output = OutputOf(fmt::format(
      "valgrind --tool=callgrind --callgrind-out-file=/dev/null {} {} {} {}",
      BuiltPath("tests/budget_operations"), operation, times, directory.path() + "/log"));
  std::smatch found;
  INFO(output);
  REQUIRE(std::regex_search(output, found, std::regex("Collected : ([0-9]+)")));
  return std::stod(found[1]);
}

double BudgetOf(const std::string& operation) {
  std::ifstream file(SourcePath("tests/checks/budget/budgets.txt"));
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(operation + " ")) return std::stod(line.substr(operation.size()));
  }
  FAIL("no budget for " << operation);
  return 0;
}

// Checks the marginal cost of one operation: the difference between two runs of different lengths.
void CheckBudget(const std::string& operation, int64_t few, int64_t many) {
  const double each = (InstructionsOf(operation, many) - InstructionsOf(operation, few)) /
                      static_cast<double>(many - few);
  const double budget = BudgetOf(operation);
  if (!__builtin_cpu_supports("avx2")) return test::Skip("the budgets assume a CPU with AVX2");
  INFO(operation << " takes " << each << " instructions, the budget is " << budget);
  CHECK(each <= budget * kSlack);
  if (each < budget * 0.95)
    WARN(operation << " takes " << each << ": consider lowering the budget");
}

TEST_CASE("an append to a memory log is within its instruction budget", "[budget]") {
  CheckBudget("append_memory", 2'000, 12'000);
}

TEST_CASE("an append with process durability is within its instruction budget", "[budget]") {
  CheckBudget("append_process", 2'000, 12'000);
}

TEST_CASE("an append with disk durability is within its instruction budget", "[budget]") {
  CheckBudget("append_disk", 200, 1'200);
}

TEST_CASE("polling a record is within its instruction budget", "[budget]") {
  CheckBudget("poll", 5'000, 25'000);
}

}  // namespace
}  // namespace eventlog::test
