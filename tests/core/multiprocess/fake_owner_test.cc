// Tests in which a fake plays the other side of the protocol, usually the owner.
#include <future>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "client/handle_access.h"
#include "core/multiprocess/processes.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/sync_proof.h"
#include "multiprocess/owner/acceptor.h"
#include "multiprocess/owner/commit_batch.h"

namespace eventlog::test {
namespace {

namespace multiprocess = internal::multiprocess;

// A fake owner. An unshared log holds the lock and the files, and this object serves the socket.
class FakeOwner {
 public:
  explicit FakeOwner(const SharedLogDir& place)
      : log_(OpenLog({.directory = place.directory()})),
        socket_(Must(internal::SocketEndpoint::Find(internal::SocketPath(place.directory())))),
        proof_(Must(internal::SharedMemory::Create(sizeof(internal::SyncProof), &of_proof_))) {
    Must(log_.OpenTopic("t"));
  }

  const internal::SocketEndpoint& place() const { return socket_; }

  // Simulates the owner's exit and the start of the next owner.
  void Replace() {
    acceptor_.reset();
    connections_.clear();
    acceptor_ =
        Must(multiprocess::Acceptor::Open({.place = &socket_, .owner = ++owners_, .wake = &wake_}));
  }
  int64_t owners() const { return owners_; }

  // Executes the request that is being served if it is an append, without responding.
  bool ExecuteAppend() {
    multiprocess::Request request;
    REQUIRE(multiprocess::Decode(request_, &request));
    auto* const append = std::get_if<multiprocess::AppendRecords>(&request);
    if (append == nullptr) return false;
    multiprocess::CommitBatch commit_batch(internal::HandleAccess::State(log_).get());
    commit_batch.Add(append, *serving_->page, [](const multiprocess::Response&) {});
    commit_batch.Finish();
    return true;
  }

  // Admits guests until `call` finishes. Marks each request as started, then passes it to `serve`.
  template <typename Call, typename Serve>
  auto While(Call call, Serve serve) {
    auto done = std::async(std::launch::async, call);
    while (done.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) {
      for (multiprocess::Channel& channel : acceptor_->TakeConnections())
        connections_.emplace_back(std::move(channel));
      if (multiprocess::Channel* const asking = Listen()) serve(asking);
    }
    return done.get();
  }

 private:
  struct Connection {
    explicit Connection(multiprocess::Channel its) : channel(std::move(its)) {}
    multiprocess::Channel channel;
    bool has_said_hello = false;
    std::optional<internal::ReceiptPage> page;
  };

  multiprocess::Channel* Listen() {
    for (Connection& conn : connections_) {
      conn.channel.Receive();
      const std::optional<std::string_view> message = conn.channel.Take();
      if (!message.has_value()) continue;
      request_ = *message;
      serving_ = &conn;
      if (conn.page.has_value() && conn.page->Begin()) return &conn.channel;
      if (std::exchange(conn.has_said_hello, true)) continue;
      if (const auto descriptor = conn.channel.TakeDescriptor()) {
        conn.page.emplace(Must(internal::SharedMemory::Map(*descriptor, 1, 1 << 20)));
        conn.channel.Send(multiprocess::Response());
      } else {
        conn.channel.Send(multiprocess::Welcome(), of_proof_->get());
      }
    }
    return nullptr;
  }

  Log log_;
  internal::SocketEndpoint socket_;
  std::optional<internal::OwnedDescriptor> of_proof_;
  std::shared_ptr<internal::SharedMemory> proof_;
  internal::Event wake_;
  int64_t owners_ = 0;
  std::unique_ptr<multiprocess::Acceptor> acceptor_;
  std::list<Connection> connections_;
  std::string request_;  // the last message, which `serving_` received
  Connection* serving_ = nullptr;
};

TEST_CASE("a request that crashes three owners is not sent to a fourth", "[shared]") {
  const SharedLogDir place;
  FakeOwner fake_owner(place);
  fake_owner.Replace();
  const auto end = [&](multiprocess::Channel*) { fake_owner.Replace(); };
  Log guest = Must(fake_owner.While([&] { return Log::Open(place.options()); }, end));
  const Topic topic = Must(guest.OpenTopic("t"));
  const bool is_append = GENERATE(true, false);
  const absl::Status deadly = fake_owner.While(
      [&] { return is_append ? topic.Append({.value = "v"}).status() : topic.Compact(); }, end);
  CHECK(absl::IsInternal(deadly));
  CHECK_THAT(deadly.ToString(), Catch::Contains("3 owners of the log exited"));
  CHECK(fake_owner.owners() == 4);
}

TEST_CASE("a guest does not resend an append that the owner stored before it exited", "[shared]") {
  const SharedLogDir place;
  FakeOwner fake_owner(place);
  fake_owner.Replace();
  Log guest = Must(fake_owner.While([&] { return Log::Open(place.options()); }, [](auto) {}));
  const Topic topic = Must(guest.OpenTopic("t"));
  int appends = 0;
  const auto exit_after_append = [&](multiprocess::Channel* channel) {
    if (fake_owner.ExecuteAppend()) {
      ++appends;
      fake_owner.Replace();
    } else {
      channel->Send(multiprocess::Response{.stored = {1}});
    }
  };
  const auto appended =
      fake_owner.While([&] { return topic.Append({.value = "v"}); }, exit_after_append);
  CHECK(appends == 1);
  CHECK(Must(appended).offset == 0);
}

TEST_CASE("a send error that leaves the socket open disconnects both sides", "[shared]") {
  const SharedLogDir place;
  const FakeOwner fake_owner(place);
  internal::LocalSocket listener = Must(fake_owner.place().Listen());
  multiprocess::Channel sender(Must(fake_owner.place().Connect()));
  multiprocess::Channel receiver(Must(listener.Accept()));
  constexpr int kClosedDescriptor = 1 << 20;
  sender.Send(multiprocess::Welcome(), kClosedDescriptor);
  for (multiprocess::Channel* const channel : {&sender, &receiver}) {
    channel->Receive();
    CHECK(channel->has_ended());
  }
}

TEST_CASE("a guest rejects malformed and incomplete responses from the owner", "[shared]") {
  const SharedLogDir place;
  FakeOwner fake_owner(place);
  fake_owner.Replace();
  Log guest = Must(fake_owner.While([&] { return Log::Open(place.options()); }, [](auto) {}));
  const Topic topic = Must(guest.OpenTopic("t"));
  const auto append_and_hear = [&](const auto& message) {
    const auto append = [&] { return topic.Append({.value = "v"}).status().ToString(); };
    return fake_owner.While(append, [&](multiprocess::Channel* line) { line->Send(message); });
  };
  CHECK_THAT(append_and_hear(multiprocess::Welcome{77}), Catch::Contains("malformed response"));
  CHECK_THAT(append_and_hear(multiprocess::Response{.parts = {absl::OkStatus()}}),
             Catch::Contains("does not cover all appended records"));
}

TEST_CASE("the owner does not report rolled-back records as stored in a guest's receipt",
          "[shared]") {
  MemoryFileSystem disk;
  FaultFileSystem files(&disk);
  Log log = OpenLog({.directory = "log", .background_thread = false, .file_system = &files});
  Must(Must(log.OpenTopic("t")).Append({.value = "first"}));
  std::optional<internal::OwnedDescriptor> descriptor;
  internal::ReceiptPage page(Must(internal::SharedMemory::Create(4096, &descriptor)));
  const std::string value(900'000, 'v');  // each append must allocate space
  const auto records_in_receipt = [&] {
    page.Prepare();
    multiprocess::AppendRecords request = {.parts = {{{"t", 1}, 0, {{.value = value}}}}};
    multiprocess::CommitBatch commit_batch(internal::HandleAccess::State(log).get());
    commit_batch.Add(&request, page, [](const multiprocess::Response&) {});
    commit_batch.Finish();
    return page.Read().at(0).records;
  };
  CHECK(records_in_receipt() == 1);
  files.FailAll("Allocate", FaultFileSystem::Fault::kDiskFull);
  CHECK(records_in_receipt() == 0);
}

TEST_CASE("a protocol mismatch with the owner is reported with both protocol versions",
          "[shared]") {
  const SharedLogDir place;
  const FakeOwner fake_owner(place);
  const int64_t protocol = multiprocess::kProtocol + GENERATE(-1, 1);
  internal::LocalSocket listener = Must(fake_owner.place().Listen());
  auto opened = std::async(std::launch::async, [&] { return Log::Open(place.options()).status(); });
  internal::Awaited incoming = {listener.fd()};
  internal::WaitForAny({&incoming, 1}, kLong);
  multiprocess::Channel(Must(listener.Accept()))
      .Send(multiprocess::Greeting{.protocol = protocol, .owner = 1});
  CheckError(
      opened.get(), ErrorReason::kLocked,
      fmt::format("uses protocol {}, but this version of eventlog uses protocol {}; stop all "
                  "processes of the log, then upgrade",
                  protocol, multiprocess::kProtocol));
}

// Otherwise a guest of another release could not name the owner's protocol.
TEST_CASE("the encoding of the greeting is the same in every protocol", "[shared]") {
  std::string bytes;
  multiprocess::Encode(multiprocess::Greeting{.protocol = 1, .owner = 5}, &bytes);
  CHECK(bytes == std::string_view("\x02\x0a\x00", 3));
}

}  // namespace
}  // namespace eventlog::test
