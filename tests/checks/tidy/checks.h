// Lint rules for the source tree, one function per rule. Each takes a whole tree, so that it can be
// tested on a small in-memory one.
#pragma once

#include "checks/tidy/source.h"

namespace eventlog::tidy {

inline constexpr int kMaxFileLines = 800;
inline constexpr int kMaxColumns = 100;

// layers.cc
Problems CheckLayers(const Tree& tree);
Problems CheckStorageIsHidden(const Tree& tree);
Problems CheckPublicIncludes(const Tree& tree);
Problems CheckUsersIncludes(const Tree& tree);
Problems CheckDependencies(const Tree& tree);
Problems CheckPortability(const Tree& tree);

// sizes.cc
Problems CheckFileLines(const Tree& tree);
Problems CheckColumns(const Tree& tree);

// words.cc
Problems CheckSystemCalls(const Tree& tree);
Problems CheckDescriptors(const Tree& tree);
Problems CheckTimeAndRandomness(const Tree& tree);
Problems CheckTimeConversions(const Tree& tree);
Problems CheckLocks(const Tree& tree);
Problems CheckHandlesUseMutate(const Tree& tree);
Problems CheckUnfinishedWords(const Tree& tree);
Problems CheckPragmaOnce(const Tree& tree);

// layout.cc
Problems CheckSourcesAreBuilt(const Tree& tree);
Problems CheckTestNames(const Tree& tree);

// documents.cc
Problems CheckLinks(const Tree& tree);
Problems CheckNamedPaths(const Tree& tree);
Problems CheckErrorsAreExplained(const Tree& tree);

// rules.cc
Problems CheckRulesAreTested(const Tree& tree);
Problems CheckPromisesAreTested(const Tree& tree);

// mutants.cc
Problems CheckMutants(const Tree& tree);

// unreached.cc
Problems CheckUnreached(const Tree& tree);

}  // namespace eventlog::tidy
