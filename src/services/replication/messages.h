// The messages between replicas and the leadership record in the coordinator, with their encoders
// and decoders. The decoders validate every byte, because the input is untrusted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "replication/entry.h"

namespace eventlog::inline v1::internal {

// Identifies a replica. Generated randomly when the replica's directory is created, so a replica
// that has lost its disk or was restored from a backup gets a new ID (P1).
using ReplicaId = uint64_t;

// Identifies a replicated log. A manual promotion gives the log a new UUID, and records the
// previous one as its parent.
struct Lineage {
  Uuid log = {};            // the log's UUID; all zeros if not assigned yet
  Uuid parent = {};         // the log's UUID before the promotion
  EntryId parent_end = {};  // last entry in common with the parent log
  friend bool operator==(const Lineage&, const Lineage&) = default;
};

// The leadership record, stored in the coordinator: the leader and the replicas eligible to lead.
struct Leadership {
  // The coordinator's compare-and-set version of the record, or 0 if no record exists. It is not
  // part of the encoding.
  int64_t version = 0;
  int64_t epoch = 0;
  ReplicaId leader = 0;
  // The in-sync replicas (ISR), sorted by ID. Each has all committed entries.
  std::vector<ReplicaId> members = {};
  Lineage lineage = {};
  std::string address = {};  // the leader's advertised address
  friend bool operator==(const Leadership&, const Leadership&) = default;
};

// A follower's fetch request for the next entries. It also acknowledges the entries that the
// follower has fsynced.
struct Pull {
  ReplicaId replica = 0;
  EntryId synced = {};     // the follower has fsynced all entries up to this one
  EntryId committed = {};  // newest entry that the follower knows is committed
  // For each epoch, the follower's last entry. Covers only the entries after `committed`.
  std::vector<EntryId> ends = {};
  EntryId part = {};        // a large entry that the follower has received in part
  uint64_t part_bytes = 0;  // bytes of `part` received so far
  Uuid log = {};            // UUID of the follower's log (Lineage::log)
  bool leaves = false;      // the follower is closing; commits must not wait for it
  friend bool operator==(const Pull&, const Pull&) = default;
};

// The leader's instruction to a follower.
enum class Verdict : uint8_t {
  kFollow,  // append the entries in the response
  // Make a full copy of the log: the leader no longer has any of the follower's entries, so it
  // cannot continue from one.
  kCopy,
  kOtherLog,  // stop: the follower has committed entries that the leader's log lacks
};

// The leader's response to a fetch. An entry too large for one response is sent alone, in parts.
struct PullResponse {
  int64_t epoch = 0;       // the leader's epoch
  EntryId committed = {};  // the newest entry that the leader knows to be committed
  EntryId after = {};      // predecessor of the first entry in the response
  std::vector<ReplicatedEntry> entries = {};
  uint64_t part_begin = 0;  // bytes of the first entry that were sent earlier
  uint64_t part_left = 0;   // bytes of the first entry that remain to be sent
  Verdict verdict = Verdict::kFollow;
  Lineage lineage = {};
  friend bool operator==(const PullResponse&, const PullResponse&) = default;
};

// Requests the next part of a full copy. A follower first fetches the log's description (its
// catalog and checkpoint), and then the records of each partition.
struct CopyRequest {
  // CopyResponse::copy of the description that the follower is using. EntryId() starts a new copy.
  EntryId copy = {};
  int32_t topic_id = -1;  // -1 requests the log's catalog and checkpoint
  int32_t partition = 0;
  int64_t offset = 0;     // offset of the first record
  uint64_t position = 0;  // bytes of the description or records already received
  friend bool operator==(const CopyRequest&, const CopyRequest&) = default;
};

struct CopyResponse {
  EntryId copy = {};  // the copy contains the changes of all entries up to this one
  // The copy contains no change of an entry after this one. Set only in responses that carry the
  // description or `deleted_below`.
  EntryId upto = {};
  uint64_t size = 0;  // total size of the data of which `bytes` is one part
  std::string bytes = {};
  // If positive, the requested records were deleted up to this offset, and `bytes` is empty.
  int64_t deleted_below = 0;
  friend bool operator==(const CopyResponse&, const CopyResponse&) = default;
};

std::string Encode(const Leadership& leadership);
std::string Encode(const Pull& pull);
std::string Encode(const PullResponse& response);
std::string Encode(const CopyRequest& request);
std::string Encode(const CopyResponse& response);
// The decoders fail with DataLoss (kCorruptData) or, if another release has encoded the message
// differently, with Unimplemented (kNewerFormat).
absl::StatusOr<Leadership> DecodeLeadership(std::string_view bytes);
absl::StatusOr<Pull> DecodePull(std::string_view bytes);
absl::StatusOr<PullResponse> DecodePullResponse(std::string_view bytes);
absl::StatusOr<CopyRequest> DecodeCopyRequest(std::string_view bytes);
absl::StatusOr<CopyResponse> DecodeCopyResponse(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
