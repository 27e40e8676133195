// Input: a byte that selects the kind, and a message between the processes of a shared log. Decoded
// requests and a guest's consumer reports are then delivered to an owner.
#include <optional>
#include <string>
#include <variant>

#include "client/handle_access.h"
#include "engine/call.h"
#include "eventlog/testing/manual_clock.h"
#include "multiprocess/owner/admin_requests.h"
#include "multiprocess/owner/commit_batch.h"
#include "multiprocess/owner/served_guest.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

namespace multiprocess = internal::multiprocess;

// An owner whose log has the topic "t" with one record.
class FuzzedOwner {
 public:
  FuzzedOwner() : log_(*Log::Open({.memory = true, .clock = &clock_})) {
    const auto topic = log_.OpenTopic("t", {.partitions = 2, .key_index = true});
    EVENTLOG_ASSERT(topic->Append({.key = "k", .value = "v"}).ok());
  }

  void Take(multiprocess::Request request) {
    if (IsTooMuch(request)) return;
    std::optional<internal::OwnedDescriptor> descriptor;
    const internal::ReceiptPage page(
        *internal::SharedMemory::Create(internal::ReceiptPage::BytesFor(4), &descriptor));
    int answers = 0;
    const auto respond = [&](const multiprocess::Response&) { ++answers; };
    const internal::Call call(engine());
    multiprocess::CommitBatch round(engine());
    if (auto* const append = std::get_if<multiprocess::AppendRecords>(&request)) {
      round.Add(append, page, respond);
    } else if (const auto* const write = std::get_if<multiprocess::WriteElements>(&request)) {
      round.Add(*write, page, respond);
    } else {
      respond(RunAdminRequest(request, page, engine()));
    }
    round.Finish();
    EVENTLOG_ASSERT(answers == 1 && log_.CheckWritable().ok());
  }

  void Take(multiprocess::Hello hello, multiprocess::Report report) {
    internal::Event wake;
    multiprocess::JobDispatcher jobs(engine(), &wake);
    multiprocess::ServedGuest guest({engine(), &wake, &jobs, [] {}}, std::move(hello),
                                    /*keeps_partitions=*/true);
    guest.Take(std::move(report));
    jobs.Dispatch(absl::ZeroDuration());
    guest.TakeNotification();
    internal::LocalShareConsumer* const worker = guest.FindWorker(1);
    if (worker == nullptr) return;
    ConsumerRecords records;
    const absl::Status polled = worker->PollOnce(&records, internal::DeadLetters::kWrite);
    guest.DeliverJobs({.consumer = 1, .number = 1}, polled, records);
  }

 private:
  // Requests to skip: thousands of partitions are merely slow, and Reopen would wait for the
  // enclosing call.
  static bool IsTooMuch(const multiprocess::Request& request) {
    const auto* const open = std::get_if<multiprocess::OpenTopic>(&request);
    const auto* const alter = std::get_if<multiprocess::AlterTopic>(&request);
    return (open != nullptr && open->options.partitions > 64) ||
           (alter != nullptr && alter->options.partitions > 64) ||
           std::holds_alternative<multiprocess::ReopenLog>(request);
  }
  internal::Engine* engine() { return internal::HandleAccess::State(log_).get(); }

  ManualClock clock_;
  Log log_;
};

void DeliverToOwner(const multiprocess::Request& request) { FuzzedOwner().Take(request); }
void DeliverToOwner(const multiprocess::Report& report) { FuzzedOwner().Take({}, report); }
void DeliverToOwner(const multiprocess::FirstMessage& first) {
  if (const auto* const hello = std::get_if<multiprocess::Hello>(&first))
    FuzzedOwner().Take(*hello, {});
}
template <typename ForGuest>
void DeliverToOwner(const ForGuest&) {}

template <typename Message>
Outcome Try(std::string_view bytes) {
  Message message;
  // A few input bytes can decode to an element of several hundred bytes.
  if (!WithBudget(512 * bytes.size(), [&] { return multiprocess::Decode(bytes, &message); })) {
    return Outcome::kRejected;
  }
  std::string encoded;
  multiprocess::Encode(message, &encoded);
  Message again;
  EVENTLOG_ASSERT(multiprocess::Decode(encoded, &again));
  DeliverToOwner(message);
  return Outcome::kDecoded;
}

}  // namespace

FUZZ_TARGET(shared_message) {
  constexpr Outcome (*kKinds[])(std::string_view) = {
      Try<multiprocess::Request>,  Try<multiprocess::FirstMessage>, Try<multiprocess::Report>,
      Try<multiprocess::Greeting>, Try<multiprocess::Welcome>,      Try<multiprocess::Notification>,
      Try<multiprocess::Response>};
  if (input.empty()) return Outcome::kRejected;
  return kKinds[static_cast<uint8_t>(input[0]) % std::size(kKinds)](input.substr(1));
}

}  // namespace eventlog::test
