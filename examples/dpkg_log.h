// Reads what dpkg has recorded: its log, including rotated and compressed files, and its database.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

// Returns the log's files, oldest first.
std::vector<std::string> DpkgLogFiles();

// Returns all lines of these files, in order. The files may be compressed with gzip.
absl::StatusOr<std::vector<std::string>> ReadLines(const std::vector<std::string>& files);

// A line of the log about a package.
struct DpkgEvent {
  std::string_view time;          // "2026-11-21 12:47:03", local
  std::string_view action;        // status, install, upgrade, configure, trigproc, remove, purge
  std::string_view package;       // without architecture
  std::string_view architecture;  // "amd64", "all"; empty in logs of old dpkgs
  std::string_view state;         // only in status lines: "installed", "config-files", ...
  std::string_view version;       // only in status lines; "<none>" when there is none
};

// Parses a line; the result points into `line`. Returns nullopt for a line that is incomplete or
// not about a package (startup, conffile).
std::optional<DpkgEvent> ParseDpkgLine(std::string_view line);

// A row of dpkg's database.
struct InstalledPackage {
  std::string package;
  std::string architecture;
  bool co_installable = false;  // several architectures of it can be installed together
  std::string state;
  std::string version;
};

// Runs dpkg-query.
absl::StatusOr<std::vector<InstalledPackage>> QueryDpkg();
