// Records from the arena or the journal, which may not be in a segment yet.
#pragma once

#include <memory>

#include "format/journal_group.h"

namespace eventlog::inline v1::inspect {

struct TailFrame {
  internal::JournalFrame frame = {};
  std::shared_ptr<const void> pin = {};  // owns the frame's records
};

}  // namespace eventlog::inline v1::inspect
