// Checks that a call returns either an I/O error or the correct result, and can be retried.
#pragma once

#include <functional>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"

namespace eventlog::test {

// The part of a call's result that is compared.
using Number = absl::StatusOr<int64_t>;

inline Number Done(const absl::Status& status) { return status.ok() ? Number(0) : status; }
template <typename T>
Number SizeOf(const absl::StatusOr<T>& list) {
  return list.ok() ? Number(std::ssize(*list)) : list.status();
}
template <typename T, typename Field>
Number FieldOf(const absl::StatusOr<T>& result, Field T::* field) {
  return result.ok() ? Number(static_cast<int64_t>(*result.*field)) : result.status();
}

template <typename World>
struct NamedCall {
  const char* code;
  std::function<Number(World&)> run;
};

// Fails each file system call of `call` in turn. A World is constructed from the mode, and has
// the members `files`, `log` and `State()`.
template <typename World>
void FailEachFileCall(const NamedCall<World>& call, OpenMode mode) {
  CAPTURE(call.code, mode);
  World reference(mode);
  reference.files.ResetCounts();
  const Number expected = call.run(reference);
  REQUIRE(expected.status() == absl::OkStatus());
  const int64_t calls = reference.files.Count();
  const std::string state = reference.State();
  for (int64_t failing = 1; failing <= calls; ++failing) {
    World world(mode);
    world.files.ResetCounts();
    world.files.Intercept([=](const FaultFileSystem::Call& made) {
      if (made.number != failing) return absl::OkStatus();
      return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, made);
    });
    const Number result = call.run(world);
    world.files.Heal();
    CAPTURE(failing, result.status());
    if (result.ok()) {
      CHECK(*result == *expected);
    } else {
      CHECK((absl::IsInternal(result.status()) ||
             ReasonOf(result.status()) == ErrorReason::kPoisoned));
    }
    if (mode == OpenMode::kReadOnly) continue;
    REQUIRE(world.log.Reopen().ok());
    if (!result.ok() && world.State() != state) CHECK(call.run(world).status() == absl::OkStatus());
    CHECK(world.State() == state);
  }
}

}  // namespace eventlog::test
