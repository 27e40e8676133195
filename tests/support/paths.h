// Paths of the source and build directories. Only paths.cc is compiled with them, so ccache can
// reuse all other objects in a second clone.
#pragma once

#include <string>

namespace eventlog::test {

// Returns the path of a source file: SourcePath("docs/format.md").
std::string SourcePath(const std::string& name);

// Returns the path of a build output: BuiltPath("bin/eventlog").
std::string BuiltPath(const std::string& name);

}  // namespace eventlog::test
