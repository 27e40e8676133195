// The error codes of the Confluent Schema Registry API.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace eventlog::inline v1::kafka {

// The "error_code" sent to clients. Its first three digits are the HTTP status.
enum class RegistryCode : int32_t {
  kBadRequest = 400,
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectDeleted = 40404,
  kSubjectNotDeleted = 40405,
  kVersionDeleted = 40406,
  kVersionNotDeleted = 40407,
  kNoLevel = 40408,
  kNoMode = 40409,
  kIncompatible = 409,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidLevel = 42203,
  kNotPermitted = 42205,
  kReferenced = 42206,
  kInvalidSubject = 42208,
};
absl::Status RegistryError(RegistryCode code, const std::string& why);
// Returns the code of a RegistryError, or kInvalidSchema for any other error.
RegistryCode RegistryCodeOf(const absl::Status& error);

}  // namespace eventlog::inline v1::kafka
