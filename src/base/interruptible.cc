#include "eventlog/interruptible.h"

#include <utility>

#include "base/callback_scope.h"

namespace eventlog::inline v1 {
namespace {

thread_local const Interruptible* newest_interruptible = nullptr;

}  // namespace

Interruptible::Interruptible(absl::AnyInvocable<bool()> gives_up)
    : gives_up_(std::move(gives_up)), outer_(std::exchange(newest_interruptible, this)) {}

Interruptible::~Interruptible() { newest_interruptible = outer_; }

bool internal::IsInterrupted() {
  // Unregister the Interruptible while its callback runs, so that eventlog calls made by the
  // callback do not invoke it recursively.
  const Interruptible* const asked = std::exchange(newest_interruptible, nullptr);
  if (asked == nullptr) return false;
  const CallbackScope scope;
  asked->has_given_up_ = asked->has_given_up_ || asked->gives_up_();
  newest_interruptible = asked;
  return asked->has_given_up_;
}

}  // namespace eventlog::inline v1
