// Input: a message between replicas or to their coordinator, without its checksum. A decoded
// message is then delivered to a leader or a follower. The input is also decoded as a replica's
// notes and as an erasure request.
#include <string>
#include <variant>

#include "format/erasure_request.h"
#include "replication/messages.h"
#include "replication/replica_notes.h"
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

std::string Encode(const internal::ReplicaNotes& notes) { return EncodeNotes(notes); }
std::string Encode(const internal::ErasureRequest& request) {
  return EncodeErasureRequest(request);
}
std::string Encode(const internal::ReplicaRequest& request) {
  return std::visit([](const auto& each) { return internal::Encode(each); }, request);
}

// Whether no other bytes decode to this message. A leadership record of version 1 is encoded as
// version 2, and notes may have bytes after their last field.
template <typename Message>
bool IsCanonical(const Message&, std::string_view) {
  return true;
}
bool IsCanonical(const internal::Leadership&, std::string_view bytes) { return bytes[0] != 1; }
bool IsCanonical(const internal::ReplicaNotes&, std::string_view) { return false; }
bool IsCanonical(const internal::ReplicaRequest& request, std::string_view) {
  const auto* const hello = std::get_if<internal::Hello>(&request);
  return hello == nullptr || !hello->record.has_value();
}

template <typename Message>
bool Decodes(std::string_view bytes, absl::StatusOr<Message> (*decode)(std::string_view)) {
  const auto message = WithBudget(16 * bytes.size(), [&] { return decode(bytes); });
  if (!message.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(message.status()));
    return false;
  }
  const std::string again = Encode(*message);
  EVENTLOG_ASSERT(again == bytes || !IsCanonical(*message, bytes));
  const auto decoded_again = decode(again);
  EVENTLOG_ASSERT(decoded_again.ok() && *decoded_again == *message);
  Deliver(*message);
  return true;
}

}  // namespace

FUZZ_TARGET(replica_message) {
  std::string bytes(input);
  internal::AppendLe(&bytes, internal::Hash64(input));
  const bool is_message =
      Decodes(bytes, internal::DecodeLeadership) || Decodes(bytes, internal::DecodePull) ||
      Decodes(bytes, internal::DecodePullResponse) || Decodes(bytes, internal::DecodeRequest) ||
      Decodes(bytes, internal::DecodeCopyResponse) || Decodes(bytes, internal::DecodeRequestResult);
  const bool is_notes = Decodes(input, internal::DecodeNotes);
  const bool is_erasure = Decodes(input, internal::DecodeErasureRequest);
  return is_message || is_notes || is_erasure ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
