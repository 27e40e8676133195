// The table of features and modes in supported_modes.txt.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace eventlog::test::modes {

// How a process has opened its log.
enum class Mode { kMemory, kDisk, kOwner, kGuest, kReadOnly, kLeader, kFollower, kRestored };
inline constexpr std::array<std::string_view, 8> kModeNames = {
    "memory", "disk", "owner", "guest", "read-only", "leader", "follower", "restored"};

inline std::string_view NameOf(Mode mode) { return kModeNames[static_cast<std::size_t>(mode)]; }

struct Cell {
  enum class Support { kYes, kRead, kStandby, kNo };

  // Whether `status` is the error of this cell.
  bool Names(const absl::Status& status) const;
  bool reads() const { return support != Support::kNo; }

  Support support = Support::kYes;
  // An ErrorReason, a status code or a Kafka error. Empty if changes succeed.
  std::string error = {};
};

struct Feature {
  const Cell& in(Mode mode) const { return cells[static_cast<std::size_t>(mode)]; }

  std::string name = {};
  std::array<Cell, kModeNames.size()> cells = {};
};

inline constexpr std::size_t kMaxFeatures = 40;

// Returns the rows of the table.
const std::vector<Feature>& Features();

}  // namespace eventlog::test::modes
