// Checks every public method against the errors in its comment: each documented error is provoked,
// and no undocumented error occurs.
#include <iostream>

#include "support/catch.h"
#include "support/paths.h"
#include "system/errors/observed_errors.h"

namespace eventlog::test {
namespace {

// Errors that a class comment lists but that this method never returns.
bool IsExcepted(const std::string& method, const std::string& error) {
  static const std::map<std::string, std::set<std::string>> exceptions = {
      // A second Close is OK.
      {"Log::Close", {"kClosed"}},
      {"Consumer::Close", {"kClosed"}},
      {"Producer::Close", {"kClosed"}}};
  const auto found = exceptions.find(method);
  return found != exceptions.end() && found->second.contains(error);
}

// Returns the entries of `errors` that are not in `others`, as text.
std::string Missing(const DocumentedErrors& errors, const DocumentedErrors& others) {
  std::string missing;
  for (const auto& [method, names] : errors) {
    const auto other = others.find(method);
    for (const std::string& name : names) {
      const bool there = other != others.end() && other->second.contains(name);
      if (!there && !IsExcepted(method, name)) missing += method + " " + name + "\n";
    }
  }
  return missing;
}

TEST_CASE("every public method returns all its documented errors and no others",
          "[errors][promise:named-errors][promise:one-process]") {
  ObservedErrors observed;
  for (const auto scenario :
       {ExpectOfClosedHandles,   ExpectInForkedChild, ExpectOfOpening,      ExpectOfNames,
        ExpectOfOptions,         ExpectOfRecords,     ExpectOfKeys,         ExpectOfOffsets,
        ExpectOfGroups,          ExpectOfQueues,      ExpectOfProducers,    ExpectOfCallbacks,
        ExpectOfTimeouts,        ExpectOfPoisonedLog, ExpectOfBrokenDevice, ExpectOfFullDisk,
        ExpectOfAcceptedRecords, ExpectOfReopening,   ExpectOfCorruption,   ExpectOfBackups,
        ExpectOfFailovers,       ExpectWithoutThreads}) {
    scenario(&observed);
  }
  const DocumentedErrors documented = ReadDocumentedErrors(test::SourcePath(""));
  std::size_t pairs = 0;
  for (const auto& [method, names] : documented) pairs += names.size();
  std::cout << documented.size() << " methods, " << pairs << " documented errors\n";
  CHECK(documented.size() >= 39);
  CHECK(Missing(documented, observed.given()) == "");  // documented, never returned
  CHECK(Missing(observed.given(), documented) == "");  // returned, not documented
}

}  // namespace
}  // namespace eventlog::test
