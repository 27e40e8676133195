// The test plays the other side: mostly the owner that a guest meets.
#include <future>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "client/handle_access.h"
#include "eventlog/testing/fault_file_system.h"
#include "format/file_names.h"
#include "journal/sync_proof.h"
#include "shared/door.h"
#include "shared/processes.h"
#include "shared/round.h"

namespace eventlog::test {
namespace {

namespace shared = internal::shared;

// A log that does not share has the lock and the files, and this has the socket.
class StandIn {
 public:
  explicit StandIn(const SharedPlace& place)
      : log_(OpenLog({.directory = place.directory()})),
        socket_(Must(internal::SocketPlace::Find(internal::SocketPath(place.directory())))),
        proof_(Must(internal::SharedMemory::Create(sizeof(internal::SyncProof), &of_proof_))) {
    Must(log_.OpenTopic("t"));
  }

  const internal::SocketPlace& place() const { return socket_; }

  // It ends, and the next owner listens.
  void Replace() {
    door_.reset();
    visitors_.clear();
    door_ = Must(shared::Door::Open(&socket_, ++owners_, &wake_));
  }
  int64_t owners() const { return owners_; }

  // Lets guests in until `call` is done, and begins each request before it gives it to `serve`.
  template <typename Call, typename Serve>
  auto While(Call call, Serve serve) {
    auto done = std::async(std::launch::async, call);
    while (done.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) {
      for (shared::Channel& channel : door_->TakeVisitors())
        visitors_.emplace_back(std::move(channel));
      if (shared::Channel* const asking = Listen()) serve(asking);
    }
    return done.get();
  }

 private:
  struct Visitor {
    explicit Visitor(shared::Channel its) : channel(std::move(its)) {}
    shared::Channel channel;
    bool has_said_hello = false;
    std::optional<internal::ReceiptPage> page;
  };

  shared::Channel* Listen() {
    for (Visitor& visitor : visitors_) {
      visitor.channel.Receive();
      if (!visitor.channel.Take().has_value()) continue;
      if (visitor.page.has_value() && visitor.page->Begin()) return &visitor.channel;
      if (std::exchange(visitor.has_said_hello, true)) continue;
      if (const auto descriptor = visitor.channel.TakeDescriptor()) {
        visitor.page.emplace(Must(internal::SharedMemory::Map(*descriptor, 1, 1 << 20)));
        visitor.channel.Send(shared::Answer());
      } else {
        visitor.channel.Send(shared::Welcome(), of_proof_->get());
      }
    }
    return nullptr;
  }

  Log log_;
  internal::SocketPlace socket_;
  std::optional<internal::OwnedDescriptor> of_proof_;
  std::shared_ptr<internal::SharedMemory> proof_;
  internal::Event wake_;
  int64_t owners_ = 0;
  std::unique_ptr<shared::Door> door_;
  std::list<Visitor> visitors_;
};

TEST_CASE("a request that ends three owners is given to no fourth", "[shared]") {
  const SharedPlace place;
  StandIn stand_in(place);
  stand_in.Replace();
  const auto end = [&](shared::Channel*) { stand_in.Replace(); };
  Log guest = Must(stand_in.While([&] { return Log::Open(place.options()); }, end));
  const Topic topic = Must(guest.OpenTopic("t"));
  const bool is_append = GENERATE(true, false);
  const absl::Status deadly = stand_in.While(
      [&] { return is_append ? topic.Append({.value = "v"}).status() : topic.Compact(); }, end);
  CHECK(absl::IsInternal(deadly));
  CHECK_THAT(deadly.ToString(), Catch::Contains("3 owners of the log have ended"));
  CHECK(stand_in.owners() == 4);
}

TEST_CASE("a guest takes no answer for granted", "[shared]") {
  const SharedPlace place;
  StandIn stand_in(place);
  stand_in.Replace();
  Log guest = Must(stand_in.While([&] { return Log::Open(place.options()); }, [](auto) {}));
  const Topic topic = Must(guest.OpenTopic("t"));
  const auto append_and_hear = [&](const auto& message) {
    const auto append = [&] { return topic.Append({.value = "v"}).status().ToString(); };
    return stand_in.While(append, [&](shared::Channel* line) { line->Send(message); });
  };
  CHECK_THAT(append_and_hear(shared::Welcome{77}), Catch::Contains("no answer"));
  CHECK_THAT(append_and_hear(shared::Answer{.parts = {absl::OkStatus()}}),
             Catch::Contains("has left records out"));
}

TEST_CASE("a receipt does not have offsets that a full disk has given to others", "[shared]") {
  MemoryFileSystem disk;
  FaultFileSystem files(&disk);
  Log log = OpenLog({.directory = "log", .background_thread = false, .file_system = &files});
  Must(Must(log.OpenTopic("t")).Append({.value = "first"}));
  std::optional<internal::OwnedDescriptor> descriptor;
  internal::ReceiptPage page(Must(internal::SharedMemory::Create(4096, &descriptor)));
  const std::string value(900'000, 'v');  // it needs new space each time
  const auto records_in_receipt = [&] {
    page.Prepare();
    shared::AppendRecords request = {.parts = {{{"t", 1}, 0, {{.value = value}}}}};
    shared::Round round(internal::HandleAccess::State(log).get());
    round.Add(&request, page, [](const shared::Answer&) {});
    round.Finish();
    return page.Read().at(0).records;
  };
  CHECK(records_in_receipt() == 1);
  files.FailAll("Allocate", FaultFileSystem::Fault::kDiskFull);
  CHECK(records_in_receipt() == 0);
}

TEST_CASE("an owner of another protocol is named with both protocols", "[shared]") {
  const SharedPlace place;
  const StandIn stand_in(place);
  internal::LocalSocket listener = Must(stand_in.place().Listen());
  auto opened = std::async(std::launch::async, [&] { return Log::Open(place.options()).status(); });
  pollfd knock = {listener.fd(), POLLIN, 0};
  internal::WaitForAny({&knock, 1}, kLong);
  shared::Channel(Must(listener.Accept())).Send(shared::Greeting{.protocol = 99, .owner = 1});
  CheckError(opened.get(), ErrorReason::kLocked,
             "speaks protocol 99, and this version of eventlog protocol 1");
}

}  // namespace
}  // namespace eventlog::test
