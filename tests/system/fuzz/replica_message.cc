// Input: a message between replicas or to their coordinator, without its checksum. A decoded
// message is then delivered to a leader or a follower.
#include <string>

#include "replication/messages.h"
#include "replication/replica_protocol.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

using internal::Pull;
using internal::PullResponse;
using internal::ReplicaProtocol;

constexpr internal::ReplicaId kLeader = 1;
constexpr internal::ReplicaId kFollower = 2;

// Returns a leader in epoch 2 with three durable entries.
ReplicaProtocol Leader() {
  ReplicaProtocol leader(kLeader, internal::EntryChain(), {});
  leader.OnLeadership({.version = 1, .epoch = 2, .leader = kLeader, .members = {1, 2}});
  leader.OnSynced(1);
  leader.Append("first");
  leader.Append("second");
  leader.OnSynced(3);
  return leader;
}

void Deliver(const Pull& pull) {
  ReplicaProtocol leader = Leader();
  const auto answer = leader.OnPull(pull);
  EVENTLOG_ASSERT(answer.has_value() && internal::DecodePullResponse(Encode(*answer)).ok());
  EVENTLOG_ASSERT(leader.committed() <= leader.synced());
}

void Deliver(const PullResponse& answer) {
  ReplicaProtocol follower(kFollower, internal::EntryChain(), {});
  follower.OnResponse(*Leader().OnPull(follower.MakePull()));
  for (int i = 0; i < 2; ++i) {
    follower.OnResponse(answer);
    EVENTLOG_ASSERT(follower.chain().Has(follower.committed()));
    EVENTLOG_ASSERT(internal::DecodePull(Encode(follower.MakePull())).ok());
  }
}

template <typename Message>
void Deliver(const Message&) {}

template <typename Message>
bool Decodes(std::string_view bytes, absl::StatusOr<Message> (*decode)(std::string_view)) {
  const auto message = WithBudget(8 * bytes.size(), [&] { return decode(bytes); });
  if (!message.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(message.status()));
    return false;
  }
  EVENTLOG_ASSERT(Encode(*message) == bytes);
  Deliver(*message);
  return true;
}

}  // namespace

FUZZ_TARGET(replica_message) {
  std::string bytes(input);
  internal::AppendLe(&bytes, internal::Hash64(input));
  const bool is_decoded =
      Decodes(bytes, internal::DecodeLeadership) || Decodes(bytes, internal::DecodePull) ||
      Decodes(bytes, internal::DecodePullResponse) || Decodes(bytes, internal::DecodeCopyRequest) ||
      Decodes(bytes, internal::DecodeCopyResponse);
  return is_decoded ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
