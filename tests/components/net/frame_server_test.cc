// Tests the memory use of a FrameServer's connections and of the buffer pool.
#include "net/frame_server.h"

#include <malloc.h>

#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "net/buffer_pool.h"
#include "support/catch.h"
#include "support/socket.h"

namespace eventlog::net {
namespace {

// Echoes each frame, sending its second half without copying.
void EchoFrame(const Peer& /*peer*/, const PinnedBytes& frame, FrameServer::Reply reply) {
  const std::size_t half = frame.bytes.size() / 2;
  Answer response(std::string(frame.bytes.substr(0, half)));
  response.inserts.push_back({half, {frame.bytes.substr(half), frame.pin}});
  reply(std::move(response));
}

class EchoPort {
 public:
  explicit EchoPort(FrameServer::Handler handler = EchoFrame) {
    FrameServerOptions options = {.host = "127.0.0.1"};
    options.max_frame_bytes = options.max_memory_bytes = 8 << 20;
    frames_ = *FrameServer::Listen(&loop_, options, std::move(handler));
    thread_ = std::thread([this] { loop_.Run(); });
  }
  ~EchoPort() {
    loop_.Stop();
    thread_.join();
  }
  EchoPort(const EchoPort&) = delete;
  EchoPort& operator=(const EchoPort&) = delete;

  std::unique_ptr<test::Socket> Connect() {
    return std::make_unique<test::Socket>("127.0.0.1:" + std::to_string(frames_->port()));
  }
  // Returns the process's heap usage once the loop has finished its pending tasks.
  int64_t AllocatedBytes() {
    std::promise<int64_t> bytes;
    loop_.Post([&bytes] {
      const struct mallinfo2 all = mallinfo2();
      bytes.set_value(static_cast<int64_t>(all.uordblks + all.hblkhd));
    });
    return bytes.get_future().get();
  }

 private:
  Loop loop_;
  std::unique_ptr<FrameServer> frames_;
  std::thread thread_;
};

std::string Framed(const std::string& text) {
  const uint32_t length = __builtin_bswap32(static_cast<uint32_t>(text.size()));
  return std::string(reinterpret_cast<const char*>(&length), sizeof length) + text;
}

}  // namespace

TEST_CASE("FrameServer sends a response intact when it mixes copied and zero-copy buffers",
          "[net]") {
  EchoPort port;
  const auto client = port.Connect();
  for (const std::size_t size : {1U, 1000U, 3'000'000U}) {
    std::string frame;
    while (frame.size() < size) frame += std::to_string(frame.size()) + " ";
    std::thread writer([&] { client->Write(Framed(frame)); });
    const std::string response = client->Read(4 + frame.size());
    writer.join();
    CHECK(response == Framed(frame));
  }
}

TEST_CASE("FrameServer releases borrowed bytes although the client does not read them", "[net]") {
  constexpr std::size_t kPieces = 1000;  // more than one system call sends
  // The larger response exceeds the socket's buffers.
  const std::size_t piece_bytes = GENERATE(as<std::size_t>(), 10, 32'000);
  auto text = std::make_shared<std::string>();
  for (std::size_t i = 0; i < kPieces; ++i) text->append(piece_bytes, static_cast<char>(i));
  const std::string expected = Framed("<" + std::string(text->rbegin(), text->rend()) + ">");
  std::promise<bool> is_released;
  const auto respond = [&](const Peer&, const PinnedBytes&, FrameServer::Reply reply) {
    Answer response("<>");
    for (std::size_t i = kPieces; i-- > 0;) {
      const auto piece = std::string_view(*text).substr(i * piece_bytes, piece_bytes);
      response.inserts.push_back({1, {piece, text, /*is_borrowed=*/true}});
    }
    reply(std::move(response));
    is_released.set_value(text.use_count() == 1);
  };
  std::future<bool> released = is_released.get_future();
  EchoPort port(respond);
  const auto client = port.Connect();
  client->Write(Framed("?"));
  REQUIRE(released.get());
  std::fill(text->begin(), text->end(), '!');
  CHECK((client->Read(expected.size()) == expected));
}

TEST_CASE("an idle FrameServer connection holds no request or response buffers", "[net]") {
  constexpr int kConnections = 100;
  constexpr int64_t kMaxBytes = 4096;  // per connection
  EchoPort port;
  std::vector<std::unique_ptr<test::Socket>> clients;
  clients.reserve(kConnections + 1);
  const std::string frame = Framed(std::string(200'000, 'x'));
  int64_t before = 0;
  for (int i = 0; i <= kConnections; ++i) {
    clients.push_back(port.Connect());
    clients.back()->Write(frame);
    REQUIRE(clients.back()->Read(frame.size()).size() == frame.size());
    if (i == 0) before = port.AllocatedBytes();  // the baseline includes the pooled buffers
  }
  CHECK(port.AllocatedBytes() - before < kConnections * kMaxBytes);
}

TEST_CASE("pipelined frames of all sizes receive their responses in order", "[net]") {
  EchoPort port;
  const auto client = port.Connect();
  std::string frames;
  for (std::size_t i = 1; i < 2000; ++i) {
    const std::size_t size = i % 100 == 0 ? 8100 + i / 10 : i % 700 + 1;
    frames += Framed(std::string(size, static_cast<char>('a' + i % 26)));
  }
  std::thread writer([&] { client->Write(frames); });
  const std::string responses = client->Read(frames.size());
  writer.join();
  CHECK((responses == frames));
}

TEST_CASE("BufferPool reuses a large buffer", "[net]") {
  constexpr std::size_t kBytes = 1 << 20;
  BufferPool pool;
  const char* const first = pool.Take(kBytes).get();
  CHECK(pool.idle_bytes() == kBytes);
  const std::shared_ptr<char[]> again = pool.Take(kBytes - 1000);
  CHECK(again.get() == first);
  CHECK(pool.idle_bytes() == 0);
  CHECK(pool.Take(kBytes).get() != first);
}

TEST_CASE("BufferPool does not reuse a buffer that is much larger than requested", "[net]") {
  constexpr std::size_t kBytes = 1 << 20;
  BufferPool pool;
  pool.Take(kBytes);
  const std::shared_ptr<char[]> small = pool.Take(kBytes / 4);
  CHECK(pool.idle_bytes() == kBytes);
}

TEST_CASE("BufferPool limits its idle buffers and frees the unused ones", "[net]") {
  constexpr std::size_t kBytes = 1 << 20;
  std::shared_ptr<char[]> longest;
  {
    BufferPool pool;
    longest = pool.Take(kBytes);
    std::vector<std::shared_ptr<char[]>> many(20);
    for (auto& each : many) each = pool.Take(kBytes);
    many.clear();
    CHECK(pool.idle_bytes() == BufferPool::kMaxIdleBytes);
    pool.FreeUnused();
    pool.Take(kBytes);
    pool.FreeUnused();
    CHECK(pool.idle_bytes() == kBytes);
    pool.FreeUnused();
    CHECK(pool.idle_bytes() == 0);
  }
  longest[kBytes - 1] = 'x';  // the buffer outlives the pool
}

}  // namespace eventlog::net
