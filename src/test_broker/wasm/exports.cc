// The exported functions of the WebAssembly test broker. The host program opens the listening
// sockets, registers their ports, and calls `start`. It then forwards each new connection and all
// received data. It must call `run` after each such event, and whenever the delay that the last
// `run` returned has elapsed.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/topics/argument_texts.h"
#include "test_broker/clients/faults.h"
#include "test_broker/wasm/host.h"
#include "test_broker/wasm/host_links.h"
#include "test_broker/wasm/host_loop.h"
#include "test_broker/wasm/memory_use.h"

namespace eventlog::inline v1::wasm {
namespace {

struct Module {
  std::string room;
  std::map<std::string, std::vector<std::string>> lists;  // the values of each repeatable option
  KafkaServerOptions options;
  kafka::MemoryLimit memory_limit = {.used_bytes = AllocatedBytes};
  std::unique_ptr<TestBroker> broker;
};

Module& TheModule() {
  static auto* const module = new Module;
  return *module;
}

[[noreturn]] void AbortOutOfMemory() {
  const std::string& message = TheModule().memory_limit.message;
  std::fprintf(stderr, "the broker is out of memory: %s\n",
               message.empty() ? "WebAssembly is limited to 4 GB" : message.c_str());
  std::abort();
}

absl::Status StartBroker(int32_t brokers) {
  auto& lists = TheModule().lists;
  EVENTLOG_ASSIGN_OR_RETURN(auto topics, kafka::ParseTopics(lists["--topic"]));
  BrokerSetup setup = {.acls = lists["--acl"]};
  EVENTLOG_ASSIGN_OR_RETURN(setup.settings, kafka::ParseSettings(lists["--config"]));
  EVENTLOG_ASSIGN_OR_RETURN(setup.users, kafka::ParseUsers(lists["--user"]));
  EVENTLOG_ASSIGN_OR_RETURN(
      TheModule().broker,
      TestBroker::Start(TheModule().options, std::move(topics), brokers, setup));
  return absl::OkStatus();
}

}  // namespace

// Returns the input buffer, with room for `size` bytes. The host writes the data for its next call
// of `add_option`, `limit_memory` or `receive` into it.
EVENTLOG_EXPORT(room) char* Room(uint32_t size) {
  std::string& room = TheModule().room;
  if (room.size() < size) room.resize(size);
  return room.data();
}

// Registers a port on 127.0.0.1. The first is the broker's address. Register one for each broker,
// and one more before those if there are several.
EVENTLOG_EXPORT(add_port) void AddPort(uint32_t port) { OfferPort(static_cast<uint16_t>(port)); }

// Adds a --topic, --config, --user or --acl option of `eventlog serve`, before `start`. The first
// `size` bytes of the input buffer hold it, such as "--topic=orders:4".
EVENTLOG_EXPORT(add_option) void AddOption(uint32_t size) {
  const std::string option = TheModule().room.substr(0, size);
  const std::size_t equals = option.find('=');
  TheModule().lists[option.substr(0, equals)].push_back(option.substr(equals + 1));
}

// Sets num.partitions, the partition count of automatically created topics. Optional, before
// `start`. Default 1.
EVENTLOG_EXPORT(set_num_partitions) void SetNumPartitions(int32_t count) {
  TheModule().options.num_partitions = count;
}

// Keeps Kafka clients from creating a topic by using it. Optional, before `start`.
EVENTLOG_EXPORT(disable_auto_create) void DisableAutoCreate() {
  TheModule().options.auto_create_topics = false;
}

// Makes the broker reject Produce requests that would raise `used_memory` above `bytes`. The first
// `size` bytes of the input buffer hold the error message. Optional, at any time. Default: no
// limit.
EVENTLOG_EXPORT(limit_memory) void LimitMemory(uint32_t bytes, uint32_t size) {
  kafka::MemoryLimit& limit = TheModule().memory_limit;
  limit.max_bytes = bytes;
  limit.message = TheModule().room.substr(0, size);
  kafka::Faults::SetMemoryLimit(&limit);
}

// Returns the number of bytes that the broker has allocated and not yet freed.
EVENTLOG_EXPORT(used_memory) uint32_t UsedMemory() {
  return static_cast<uint32_t>(AllocatedBytes());
}

// Returns the number of requests that `limit_memory` has rejected since the previous call.
EVENTLOG_EXPORT(take_rejections) uint32_t TakeRejections() {
  return std::exchange(TheModule().memory_limit.rejections, 0);
}

// Starts the brokers. Returns null on success, or an error message as a C string.
EVENTLOG_EXPORT(start) const char* Start(int32_t brokers) {
  std::set_new_handler(AbortOutOfMemory);
  const absl::Status started = StartBroker(brokers);
  TheModule().room = std::string(started.message());
  return started.ok() ? nullptr : TheModule().room.c_str();
}

// Reports a new client connection on this port. Returns the connection's id.
EVENTLOG_EXPORT(connect) uint32_t Connect(uint32_t port) {
  return AcceptLink(static_cast<uint16_t>(port));
}

// Passes the first `size` bytes of the input buffer to the broker, as data received on the
// connection. A size of 0 means that the client has finished sending; its earlier requests are
// still served.
EVENTLOG_EXPORT(receive) void Receive(uint32_t connection, uint32_t size) {
  DeliverToLink(connection, std::string_view(TheModule().room).substr(0, size));
}

// Runs all work that is due. Returns the number of milliseconds after which the host must call it
// again.
EVENTLOG_EXPORT(run) int32_t Run() {
  Log& log = TheModule().broker->log();
  if (log.UntilMaintenance() <= absl::ZeroDuration()) {
    log.RunMaintenance(absl::Milliseconds(10)).IgnoreError();  // fails only if the log is closed
  }
  const absl::Duration until_timer = RunLoop();
  FlushLinks();
  const absl::Duration next = std::clamp(std::min(until_timer, log.UntilMaintenance()),
                                         absl::ZeroDuration(), absl::Minutes(1));
  return static_cast<int32_t>(absl::ToInt64Milliseconds(absl::Ceil(next, absl::Milliseconds(1))));
}

}  // namespace eventlog::inline v1::wasm
