// Implements one EventStore::Append. It checks the command ID and the conditions against a view,
// without a lock. The write then succeeds only if no record that could change the outcome has been
// appended since that view. Otherwise both steps are repeated.
//
// The caller does the check, even in a guest. Under the partition's lock, the write consults only
// the key table. Commands can therefore share a group commit unless they conflict.
#pragma once

#include <optional>
#include <vector>

#include "event_store/store.h"
#include "event_store/stored_command.h"

namespace eventlog::inline v1::event_store_internal {

class CommitWriter {
 public:
  // The arguments must outlive this object.
  CommitWriter(Store* store, const std::vector<NewEvent>& events, const EventAppendOptions& options)
      : store_(store), events_(events), options_(options) {}

  // `view` may be any recent view.
  absl::StatusOr<CommitResult> Write(StoreView view);
  // Whether an error of Write is the violation of an EventCondition.
  bool IsConditionConflict(const absl::Status& error) const;
  // Whether Write has failed because another commit has the command ID.
  bool has_reused_id() const { return has_reused_id_; }

 private:
  absl::Status Validate() const;
  absl::StatusOr<CommitResult> Repeat(const StoredCommand& earlier);
  std::vector<RecordSelector> Dependencies() const;
  absl::Status CheckConditions(const StoreView& view) const;
  absl::Status CheckCondition(const StoreView& view, const EventCondition& condition) const;
  absl::Status CheckVersion(const StoreView& view, const NewEvent& event) const;
  // These add the culprit to the message and as the FailedIndex.
  absl::Status OfEvent(const absl::Status& error, std::size_t index) const;
  absl::Status OfCondition(const absl::Status& error, std::size_t index) const;
  absl::Status OfWrite(const absl::Status& error) const;
  std::size_t with_size() const { return options_.with == nullptr ? 0 : options_.with->size(); }

  Store* const store_;
  const std::vector<NewEvent>& events_;
  const EventAppendOptions& options_;
  bool has_reused_id_ = false;
};

}  // namespace eventlog::inline v1::event_store_internal
