// The messages between replicas and the leadership record in the coordinator, with their encoders
// and decoders. The decoders validate every byte, because the input is untrusted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "engine/replicas/replicas.h"
#include "replication/entry.h"
#include "replication/roster.h"

namespace eventlog::inline v1::internal {

// Identifies a replicated log. A manual or forced promotion gives the log a new UUID, and records
// the previous one as its parent.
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
  ReplicaId leader = 0;  // 0: any ISR member may claim the leadership at once
  // The in-sync replicas (ISR), sorted by ID. Each has all committed entries.
  std::vector<ReplicaId> members = {};
  Lineage lineage = {};
  std::string address = {};  // the leader's advertised address
  Roster roster = {};

  // Whether the leader of `epoch` asks for a successor, but leads until there is one.
  bool is_offer() const { return leader == 0 && !address.empty(); }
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
  bool leaves = false;      // the follower is closing or out of order; do not wait for it
  bool may_lead = true;     // false: the follower could not replace the leader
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
  bool are_all_in_sync = false;  // the ISR is the whole roster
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

// What a replica tells the others about itself. The response is the receiver's own Hello.
struct Hello {
  struct Lag {
    ReplicaId replica = 0;
    int64_t ms = 0;
    friend bool operator==(const Lag&, const Lag&) = default;
  };

  ReplicaId replica = 0;
  Lineage lineage = {};
  std::string address = {};
  std::vector<std::string> kafka_addresses = {};
  EntryId last = {};  // its newest entry, or EntryId() if its copy of the log is incomplete
  EntryId committed = {};
  int64_t erased = 0;          // it has executed the erasure requests below this offset
  int64_t erasure_failed = 0;  // its last attempt to execute those below this offset has failed
  std::string error = {};
  bool takes_changes = false;
  // Set if it considers itself the leader.
  std::optional<Leadership> record = {};
  std::vector<Lag> lags = {};
  friend bool operator==(const Hello&, const Hello&) = default;
};

// The methods of Replica with which an operator changes the set.
struct OperatorCommand {
  enum class Kind : uint8_t { kStepDown, kSetMinInSync, kRemoveMember, kForceLeadership };
  Kind kind = Kind::kStepDown;
  int32_t count = 0;      // for kSetMinInSync
  std::string name = {};  // for kRemoveMember
  friend bool operator==(const OperatorCommand&, const OperatorCommand&) = default;
};

// The response to an OperatorCommand or a ForwardedRequest.
struct RequestResult {
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string bytes = {};   // the error message, or else the response frame
  std::string leader = {};  // if set, the command must be sent to this address instead
  friend bool operator==(const RequestResult&, const RequestResult&) = default;
};

using ReplicaRequest = std::variant<Pull, CopyRequest, Hello, OperatorCommand, ForwardedRequest>;

std::string Encode(const Leadership& leadership);
std::string Encode(const Pull& pull);
std::string Encode(const PullResponse& response);
std::string Encode(const CopyRequest& request);
std::string Encode(const CopyResponse& response);
std::string Encode(const Hello& hello);
std::string Encode(const OperatorCommand& command);
std::string Encode(const ForwardedRequest& request);
std::string Encode(const RequestResult& result);
// The decoders fail with DataLoss (kCorruptData) or, if another release has encoded the message
// differently, with Unimplemented (kNewerFormat).
absl::StatusOr<Leadership> DecodeLeadership(std::string_view bytes);
absl::StatusOr<ReplicaRequest> DecodeRequest(std::string_view bytes);
absl::StatusOr<Pull> DecodePull(std::string_view bytes);
absl::StatusOr<PullResponse> DecodePullResponse(std::string_view bytes);
absl::StatusOr<CopyRequest> DecodeCopyRequest(std::string_view bytes);
absl::StatusOr<CopyResponse> DecodeCopyResponse(std::string_view bytes);
absl::StatusOr<Hello> DecodeHello(std::string_view bytes);
absl::StatusOr<RequestResult> DecodeRequestResult(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
