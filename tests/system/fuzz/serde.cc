// Input: the encoding of a value that nests all standard types.
#include "eventlog/serde.h"

#include <map>
#include <vector>

#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(serde) {
  using Leaf = std::variant<std::string, uint16_t, absl::Time, std::vector<uint8_t>, std::monostate,
                            std::chrono::sys_seconds, std::array<bool, 2>>;
  using Value = std::map<std::string, std::vector<std::optional<Leaf>>>;
  const absl::StatusOr<Value> value = SerdeFor<Value>::Deserialize(input);
  EVENTLOG_ASSERT(value.ok() ? SerdeFor<Value>::Deserialize(ToBytes(*value)).ok()
                             : absl::IsInvalidArgument(value.status()));
  return value.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
