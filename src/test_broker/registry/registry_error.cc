#include "test_broker/registry/registry_error.h"

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr char kCodePayload[] = "eventlog/registry_code";

}  // namespace

absl::Status RegistryError(RegistryCode code, const std::string& why) {
  absl::Status error = absl::FailedPreconditionError(why);
  error.SetPayload(kCodePayload, absl::Cord(std::to_string(static_cast<int32_t>(code))));
  return error;
}

RegistryCode RegistryCodeOf(const absl::Status& error) {
  const std::string payload(error.GetPayload(kCodePayload).value_or(absl::Cord()));
  int32_t code = 0;
  return absl::SimpleAtoi(payload, &code) ? RegistryCode{code} : RegistryCode::kInvalidSchema;
}

}  // namespace eventlog::inline v1::kafka
