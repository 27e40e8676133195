// The test broker as a module of WebAssembly: the functions that its host calls. The host listens,
// names its ports, and calls `start`. Then it passes on what clients do, and calls `run` after that
// and whenever the last `run` has asked for it.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/topics/topic_texts.h"
#include "wasm/host.h"
#include "wasm/host_links.h"
#include "wasm/host_loop.h"

namespace eventlog::inline v1::wasm {
namespace {

struct Module {
  std::string room;
  std::vector<std::string> topics;
  std::unique_ptr<TestBroker> broker;
};

Module& TheModule() {
  static auto* const module = new Module;
  return *module;
}

[[noreturn]] void EndWithoutMemory() {
  std::fputs("the broker has no memory left: WebAssembly has at most 4 GB\n", stderr);
  std::abort();
}

absl::Status StartBroker(int32_t brokers) {
  EVENTLOG_ASSIGN_OR_RETURN(auto topics, kafka::ParseTopics(TheModule().topics));
  EVENTLOG_ASSIGN_OR_RETURN(TheModule().broker, TestBroker::Start({}, std::move(topics), brokers));
  return absl::OkStatus();
}

}  // namespace

// Where the host puts so many bytes for its next call.
EVENTLOG_EXPORT(room) char* Room(uint32_t size) {
  std::string& room = TheModule().room;
  if (room.size() < size) room.resize(size);
  return room.data();
}

// The port of the next broker, on 127.0.0.1.
EVENTLOG_EXPORT(add_port) void AddPort(uint32_t port) { OfferPort(static_cast<uint16_t>(port)); }

// A topic that is there from the beginning. The room has its text: "orders:4".
EVENTLOG_EXPORT(add_topic) void AddTopic(uint32_t size) {
  TheModule().topics.push_back(TheModule().room.substr(0, size));
}

// Returns null, or what is wrong as a text of C.
EVENTLOG_EXPORT(start) const char* Start(int32_t brokers) {
  std::set_new_handler(EndWithoutMemory);
  const absl::Status started = StartBroker(brokers);
  TheModule().room = std::string(started.message());
  return started.ok() ? nullptr : TheModule().room.c_str();
}

// A client has come to this port. Returns the number of its connection.
EVENTLOG_EXPORT(connect) uint32_t Connect(uint32_t port) {
  return AcceptLink(static_cast<uint16_t>(port));
}

// It has sent what is in the room. 0 bytes: nothing more comes; what it has sent is still served.
EVENTLOG_EXPORT(receive) void Receive(uint32_t connection, uint32_t size) {
  GiveToLink(connection, std::string_view(TheModule().room).substr(0, size));
}

// Does what can be done now. Returns in how many milliseconds there is more.
EVENTLOG_EXPORT(run) int32_t Run() {
  Log& log = TheModule().broker->log();
  if (log.UntilMaintenance() <= absl::ZeroDuration()) {
    log.RunMaintenance(absl::Milliseconds(10)).IgnoreError();  // only a closed log returns one
  }
  const absl::Duration until_timer = RunLoop();
  FlushLinks();
  const absl::Duration next = std::clamp(std::min(until_timer, log.UntilMaintenance()),
                                         absl::ZeroDuration(), absl::Minutes(1));
  return static_cast<int32_t>(absl::ToInt64Milliseconds(absl::Ceil(next, absl::Milliseconds(1))));
}

}  // namespace eventlog::inline v1::wasm
