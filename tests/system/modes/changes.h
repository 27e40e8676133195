// Applies routine changes to a running service: deployments, rollbacks, rebuilds, migrations,
// restores of its database, and a second log. After each, every view must equal a fresh rebuild,
// and every outbox row must be in one log, once. Only a change that is meant to stop a view gets a
// remedy.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test::modes {

inline constexpr int kKindsOfChanges = 9;

// Makes each kind of change once in every kKindsOfChanges changes. Returns the violation, or an
// empty string, and then deletes `directory`.
std::string RunChanges(const std::string& directory, uint64_t seed, int changes);

}  // namespace eventlog::test::modes
