// Tests that child processes do not inherit this process's sockets.
#include "net/socket.h"

#include <array>
#include <cstdio>
#include <future>
#include <string>
#include <thread>

#include "net/frame_client.h"
#include "net/frame_server.h"
#include "support/catch.h"

namespace eventlog::net {
namespace {

// Returns the number of sockets that a child process inherits.
int CountInherited() {
  FILE* const listing = popen("ls -l /proc/self/fd", "r");
  REQUIRE(listing != nullptr);
  std::array<char, 4096> line = {};
  int count = 0;
  while (fgets(line.data(), line.size(), listing) != nullptr) {
    if (std::string_view(line.data()).find("socket:") != std::string_view::npos) ++count;
  }
  pclose(listing);
  return count;
}

}  // namespace

TEST_CASE("child processes inherit neither the listening socket nor its connections", "[net]") {
  const int before = CountInherited();
  Loop loop;
  FrameServerOptions options = {.host = "localhost"};
  options.max_frame_bytes = options.max_memory_bytes = 1000;
  const auto server = *FrameServer::Listen(
      &loop, options, [](const Peer& /*peer*/, const PinnedBytes& frame, FrameServer::Reply reply) {
        reply(Answer(std::string(frame.bytes)));
      });
  auto client = *FrameClient::Create(&loop, {}, 1000, absl::Minutes(1));
  std::thread thread([&loop] { loop.Run(); });
  std::promise<absl::StatusOr<std::string>> response;
  loop.Post([&] {
    client->Call({"localhost", server->port()}, "hello",
                 [&](absl::StatusOr<std::string> got) { response.set_value(std::move(got)); });
  });
  CHECK(response.get_future().get().value() == "hello");
  CHECK(CountInherited() == before);
  loop.Stop();
  thread.join();
  client.reset();
}

}  // namespace eventlog::net
