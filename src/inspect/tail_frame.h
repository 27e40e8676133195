// Records from the arena or the journal, which may not be in a segment yet.
#pragma once

#include <memory>
#include <string>

#include "format/journal_group.h"

namespace eventlog::inline v1::inspect {

struct TailFrame {
  internal::JournalFrame frame = {};
  std::shared_ptr<const void> pin = {};  // owns the frame's records
};

// Returns a deep copy of the frame, including its record bytes.
inline TailFrame CopyOfFrame(const internal::JournalFrame& frame) {
  const auto records = std::make_shared<const std::string>(frame.records);
  TailFrame owned = {.frame = frame, .pin = records};
  owned.frame.records = *records;
  return owned;
}

}  // namespace eventlog::inline v1::inspect
