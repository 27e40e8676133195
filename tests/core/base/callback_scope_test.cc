#include "base/callback_scope.h"

#include <thread>

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("CallbackScope stays active until the outermost scope ends", "[base]") {
  CHECK_FALSE(CallbackScope::Active());
  {
    const CallbackScope outer;
    {
      const CallbackScope inner;
      CHECK(CallbackScope::Active());
    }
    CHECK(CallbackScope::Active());
  }
  CHECK_FALSE(CallbackScope::Active());
}

TEST_CASE("CallbackScope affects only its own thread", "[base]") {
  const CallbackScope here;
  bool there = true;
  std::thread other([&] { there = CallbackScope::Active(); });
  other.join();
  CHECK_FALSE(there);
}

TEST_CASE("CheckNotInCallback fails only inside a callback", "[base]") {
  CHECK(CheckNotInCallback("Log::Close").ok());
  const CallbackScope scope;
  const absl::Status refused = CheckNotInCallback("Log::Close");
  CHECK(ReasonOf(refused) == ErrorReason::kInCallback);
  CHECK(refused.message().find("Log::Close") != absl::string_view::npos);
}

}  // namespace
}  // namespace eventlog::internal
