// Finds the commit that has a command ID, and tells a repetition of its command from another
// command with the same ID. Data is not compared, because a retry may contain a new time or token.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Methods block on disk reads.
class StoredCommand {
 public:
  enum class Compare { kSubjects, kSubjectsAndTypes };

  // An empty ID has no commit. The arguments must outlive the result.
  static absl::StatusOr<std::optional<StoredCommand>> Find(const Store& store, std::string_view id);

  CommitResult result() const { return {position_, /*is_duplicate=*/true}; }
  int64_t first_position() const { return first_position_; }
  bool has_events() const;
  // Returns whether the commit has a counterpart of each event. If a part of the commit may be
  // missing, it suffices that one of the events has the subject of its last event.
  absl::StatusOr<bool> Covers(const std::vector<NewEvent>& events, Compare compare) const;
  // Returns whether the commit is known to end with an event outside this stream.
  bool EndsOutside(std::string_view stream) const;
  // Returns the error for another command with this ID.
  absl::Status ReuseError() const;

 private:
  StoredCommand(const Store& store, std::string_view id, const RecordView& record);

  const Store* store_;
  std::string_view id_;
  int64_t position_;
  int64_t first_position_;
  std::string digest_;  // see SubjectDigestIn
  bool may_be_complete_;
};

}  // namespace eventlog::inline v1::event_store_internal
