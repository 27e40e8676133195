// The input: a byte for the kind, and a message between the processes of a shared log. The owner of
// a log then gets the requests, and what a guest says of its consumers.
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "client/handle_access.h"
#include "engine/call.h"
#include "eventlog/testing/manual_clock.h"
#include "fuzz/allocations.h"
#include "fuzz/target.h"
#include "shared/errands.h"
#include "shared/round.h"
#include "shared/served_guest.h"

namespace eventlog::test {
namespace {

namespace shared = internal::shared;

// It has the topic "t" with a record.
class FuzzedOwner {
 public:
  FuzzedOwner() : log_(*Log::Open({.memory = true, .clock = &clock_})) {
    const auto topic = log_.OpenTopic("t", {.partitions = 2, .key_index = true});
    EVENTLOG_ASSERT(topic->Append({.key = "k", .value = "v"}).ok());
  }

  void Take(shared::Request request) {
    if (IsTooMuch(request)) return;
    std::optional<internal::OwnedDescriptor> descriptor;
    const internal::ReceiptPage page(
        *internal::SharedMemory::Create(internal::ReceiptPage::BytesFor(4), &descriptor));
    int answers = 0;
    const auto respond = [&](const shared::Answer&) { ++answers; };
    const internal::Call call(engine());
    shared::Round round(engine());
    if (auto* const append = std::get_if<shared::AppendRecords>(&request)) {
      round.Add(append, page, respond);
    } else if (const auto* const write = std::get_if<shared::WriteElements>(&request)) {
      round.Add(*write, page, respond);
    } else {
      respond(RunErrand(request, std::make_shared<internal::Receipt>(page).get(), engine()));
    }
    round.Finish();
    EVENTLOG_ASSERT(answers == 1 && log_.CheckWritable().ok());
  }

  void Take(shared::Hello hello, shared::Report report) {
    internal::Event wake;
    shared::ServedGuest guest(engine(), &wake, std::move(hello), /*keeps_partitions=*/true);
    guest.Take(std::move(report));
    guest.TakeNews();
    guest.TakeJobs({.seat = 1, .number = 1});
  }

 private:
  // Thousands of partitions only take time, and a Reopen waits for the call around it.
  static bool IsTooMuch(const shared::Request& request) {
    const auto* const open = std::get_if<shared::OpenTopic>(&request);
    const auto* const alter = std::get_if<shared::AlterTopic>(&request);
    return (open != nullptr && open->options.partitions > 64) ||
           (alter != nullptr && alter->options.partitions > 64) ||
           std::holds_alternative<shared::ReopenLog>(request);
  }
  internal::Engine* engine() { return internal::HandleAccess::State(log_).get(); }

  ManualClock clock_;
  Log log_;
};

void TellOwner(const shared::Request& request) { FuzzedOwner().Take(request); }
void TellOwner(const shared::Report& report) { FuzzedOwner().Take({}, report); }
void TellOwner(const shared::FirstMessage& first) {
  if (const auto* const hello = std::get_if<shared::Hello>(&first)) FuzzedOwner().Take(*hello, {});
}
template <typename ForGuest>
void TellOwner(const ForGuest&) {}

template <typename Message>
Outcome Try(std::string_view bytes) {
  Message message;
  // A few bytes can stand for an element of some hundred.
  if (!WithBudget(512 * bytes.size(), [&] { return shared::Decode(bytes, &message); })) {
    return Outcome::kRefused;
  }
  std::string encoded;
  shared::Encode(message, &encoded);
  Message again;
  EVENTLOG_ASSERT(shared::Decode(encoded, &again));
  TellOwner(message);
  return Outcome::kDecoded;
}

}  // namespace

FUZZ_TARGET(shared_message) {
  constexpr Outcome (*kKinds[])(std::string_view) = {
      Try<shared::Request>, Try<shared::FirstMessage>, Try<shared::Report>, Try<shared::Greeting>,
      Try<shared::Welcome>, Try<shared::News>,         Try<shared::Answer>};
  if (input.empty()) return Outcome::kRefused;
  return kKinds[static_cast<uint8_t>(input[0]) % std::size(kKinds)](input.substr(1));
}

}  // namespace eventlog::test
