// Input: a message for a LogServer. Unless it is one, it is a call in a session that has a consumer
// and a job, or the result of a poll.
#include <future>
#include <memory>
#include <string>

#include "eventlog/remote.h"
#include "remote/client/session_keeper.h"
#include "support/direct_network.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

class FuzzedServer {
 public:
  FuzzedServer() : log_(*Log::Open({.memory = true})) {
    const auto topic = log_.OpenTopic("t", {.partitions = 2, .key_index = true});
    EVENTLOG_ASSERT(topic->Append({.key = "k", .value = "v"}).ok());
    server_ = *LogServer::Start(log_, {&network_, "log"});
    session_ = Ask(remote::Open{1, 0, absl::Hours(1)}).session;
    Prepare<remote::calls::NewConsumer>(remote::ConsumerImage{1, {.group = "g", .topics = {"t"}}});
    Prepare<remote::calls::NewWorker>(2, ShareConsumerOptions{"w", {"t"}});
    Prepare<remote::calls::TakeJobs>(2);
  }
  ~FuzzedServer() {
    Ask(remote::Leave{session_, true});
    EVENTLOG_ASSERT(log_.CheckWritable().ok());
  }
  FuzzedServer(const FuzzedServer&) = delete;
  FuzzedServer& operator=(const FuzzedServer&) = delete;

  // Does not wait for the response, which a Watch may delay.
  void Send(remote::Request request) {
    if (auto* const open = std::get_if<remote::Open>(&request)) open->client = 1;
    if (auto* const piece = std::get_if<remote::Piece>(&request)) piece->session = session_;
    if (auto* const watch = std::get_if<remote::Watch>(&request)) watch->session = session_;
    network_.Call("log", remote::EncodeMessage(request), [](const auto& /*answer*/) {});
  }
  // Returns whether the call has succeeded.
  bool Call(std::string_view call) {
    const std::string result =
        Ask(remote::Piece{session_, 0, ++sequence_, call.size(), 0, call}).bytes;
    return result.starts_with('\0');
  }

 private:
  template <auto kCall, typename... Arguments>
  void Prepare(const Arguments&... arguments) {
    std::string call = remote::BeginCall({});
    remote::CallTraits<kCall>::Encode(&call, arguments...);
    EVENTLOG_ASSERT(Call(call));
  }
  remote::Response Ask(const remote::Request& request) {
    const auto answered = std::make_shared<std::promise<std::string>>();
    network_.Call("log", remote::EncodeMessage(request),
                  [answered](const auto& answer) { answered->set_value(*answer); });
    remote::Response response;
    EVENTLOG_ASSERT(remote::DecodeMessage(answered->get_future().get(), &response).ok());
    return response;
  }

  DirectNetwork network_;
  Log log_;
  LogServer server_;
  remote::SessionId session_ = 0;
  int64_t sequence_ = 0;
};

}  // namespace

FUZZ_TARGET(remote_message) {
  if (remote::Request request; remote::DecodeMessage(input, &request).ok()) {
    FuzzedServer().Send(std::move(request));
    return Outcome::kDecoded;
  }
  if (auto runs = remote::DecodeResult<absl::StatusOr<remote::RecordRuns>>(input); runs.ok()) {
    ConsumerRecords records;
    remote::Fill(*std::move(runs), &records).IgnoreError();
    for (const RecordView& record : records) record.ToOwned();
  }
  return FuzzedServer().Call(input) ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
