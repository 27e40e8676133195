// Follower side of a full copy: fetches the leader's log in parts. Skips the records that the
// follower already has, even if it received them from a different leader.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "engine/replicas/replica_copier.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class CopyTarget {
 public:
  explicit CopyTarget(Engine* engine) : engine_(engine) {}

  // Returns the next request to send to the leader. Returns nullopt if all data has been received,
  // in which case the next Store call completes the copy.
  std::optional<CopyRequest> Next() const;
  // Accepts the leader's response to the request that Next() returned, without writing it. The
  // caller can then send the next request, and call Store while the leader serves it.
  absl::Status Take(CopyResponse response);
  // Writes the data that Take accepted to the log, and returns whether the copy is complete. A
  // complete copy contains the changes of all entries up to copy(). It may also contain those of
  // later entries that the leader applied before it described its log. After an error, start a new
  // copy.
  absl::StatusOr<bool> Store();
  const EntryId& copy() const { return copy_; }
  // The copy lacks records that entries up to this one have deleted. EntryId() if it lacks none.
  const EntryId& deletions_upto() const { return deletions_upto_; }

 private:
  // Records of one partition that remain to be copied.
  struct Wanted {
    MissingRecords records;
    int64_t next_offset = 0;  // offset for the next request
  };

  absl::Status Begin(std::string_view description);
  absl::Status SkipDeleted(const CopyResponse& response);
  void SkipComplete();

  Engine* const engine_;
  EntryId copy_;
  EntryId deletions_upto_;
  // The bytes received so far of the log's description, or of a range of records, if that needs
  // several responses.
  std::string part_;
  LogCopy description_;
  bool has_description_ = false;
  std::vector<Wanted> wanted_;
  std::shared_ptr<Partition> partition_;  // destination of `taken_`
  std::string taken_;
};

}  // namespace eventlog::inline v1::internal
