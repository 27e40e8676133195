#include "multiprocess/protocol/mailbox.h"

#include <memory>
#include <string>

#include "support/catch.h"

namespace eventlog::internal::multiprocess {
namespace {

TEST_CASE("a mailbox accepts one small message while it is open", "[shared]") {
  const auto mailbox = std::make_unique<Mailbox>();
  std::string message;
  CHECK_FALSE(mailbox->Post("closed"));
  mailbox->Open();
  CHECK_FALSE(mailbox->Post(std::string(sizeof(Mailbox), 'x')));
  CHECK(mailbox->Post("first"));
  CHECK_FALSE(mailbox->Post("second"));
  CHECK(mailbox->Close(&message));
  CHECK(message == "first");
  CHECK_FALSE(mailbox->Close(&message));
}

TEST_CASE("each spin without a message doubles the number of skipped spins, up to 64", "[shared]") {
  SpinBackoff backoff;
  const auto skips_after = [&](bool got_message) {
    backoff.NoteSpin(got_message);
    int skips = 0;
    while (!backoff.ShouldSpin()) ++skips;
    return skips;
  };
  for (const int expected : {1, 2, 4, 8, 16, 32, 64, 64}) CHECK(skips_after(false) == expected);
  CHECK(skips_after(true) == 0);
}

}  // namespace
}  // namespace eventlog::internal::multiprocess
