// Leader side of a full copy. Sends the whole log to a follower that cannot catch up by fetching
// replicated entries.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class CopySource {
 public:
  static constexpr std::size_t kMaxBytes = 900 << 10;  // maximum data per response
  // The newest replicated entries whose changes may already be applied to the log.
  struct Newest {
    EntryId entry;
    EntryId queues;  // the newest entry that changed work queues
  };

  // Serves one request of a follower. All entries up to `applied` must already be applied to the
  // log. Blocks on disk I/O, and returns any error from reading the log.
  absl::StatusOr<CopyResponse> Answer(Engine* engine, const CopyRequest& request,
                                      const EntryId& applied, absl::FunctionRef<Newest()> newest);

 private:
  absl::StatusOr<CopyResponse> Describe(Engine* engine, const CopyRequest& request,
                                        const EntryId& applied, absl::FunctionRef<Newest()> newest);

  // A description (the log's catalog and checkpoint) may take several requests to transfer. This
  // many are cached, so that followers that copy concurrently can each finish reading the one that
  // they started.
  static constexpr std::size_t kMaxDescriptions = 4;

  struct Description {
    EntryId copy;
    EntryId upto;
    std::string bytes;
  };

  std::deque<Description> descriptions_;  // newest first
};

}  // namespace eventlog::inline v1::internal
