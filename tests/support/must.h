// Fails the test with the status of a call that it expects to succeed.
#pragma once

#include <utility>

#include "absl/status/statusor.h"
#include "support/catch.h"

namespace eventlog::test {

inline void Must(const absl::Status& status) { REQUIRE(status == absl::OkStatus()); }

template <typename T>
T Must(absl::StatusOr<T> result) {
  Must(result.status());
  return *std::move(result);
}

}  // namespace eventlog::test
