// Parses the documented errors from the public headers. For every method that returns a Status,
// these are the codes and reasons in its comment, its class's comment, and the comments that it
// refers to.
#pragma once

#include <map>
#include <set>
#include <string>

namespace eventlog::test {

// Maps "Consumer::Poll" to {"OutOfRange", "kLogTruncated", ...}: absl code names and reason names.
using DocumentedErrors = std::map<std::string, std::set<std::string>>;

// Reads the headers below `root`/include/eventlog.
DocumentedErrors ReadDocumentedErrors(const std::string& root);

}  // namespace eventlog::test
