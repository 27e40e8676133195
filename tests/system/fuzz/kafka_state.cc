// Input: a byte that selects the kind, and a value that the Kafka server stores internally: the
// state of a transactional ID, an ACL, or a user's name or credential.
#include <string>

#include "engine/transactions/transactional_id.h"
#include "eventlog/status_macros.h"
#include "format/transactions.h"
#include "kafka/security/acls.h"
#include "kafka/security/users.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

// Decodes the value and encodes it again, or returns the decoding error.
absl::StatusOr<std::string> Recode(uint8_t kind, std::string_view bytes) {
  switch (kind % 4) {
    case 0: {
      EVENTLOG_ASSIGN_OR_RETURN(const auto id, internal::TransactionalId::Decode(bytes));
      return id.Encode();
    }
    case 1: {
      EVENTLOG_ASSIGN_OR_RETURN(const auto acl, kafka::DecodeAcl(bytes));
      return kafka::EncodeAcl(acl);
    }
    case 2: {
      EVENTLOG_ASSIGN_OR_RETURN(const auto key, kafka::DecodeScramKey(bytes));
      return kafka::EncodeScramKey(key);
    }
    default: {
      EVENTLOG_ASSIGN_OR_RETURN(const auto credential, kafka::DecodeScramCredential(bytes));
      return kafka::EncodeScramCredential(credential);
    }
  }
}

}  // namespace

FUZZ_TARGET(kafka_state) {
  const auto kind = Take<uint8_t>(&input);
  const auto again = WithBudget(64 * input.size(), [&] { return Recode(kind, input); });
  if (!again.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(again.status()));
    return Outcome::kRejected;
  }
  // Encoding may reorder the partitions of a transaction.
  EVENTLOG_ASSERT(kind % 4 == 0 || *again == input);
  EVENTLOG_ASSERT(Recode(kind, *again).value() == *again);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
