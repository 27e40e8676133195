#include "net/tcp_link.h"

#include <array>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "net/asio.h"
#include "net/stream.h"

namespace eventlog::inline v1::net {
namespace {

class TcpLink final : public Link {
 public:
  TcpLink(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls)
      : stream_(std::move(socket), std::move(tls)) {}

  bool is_open() const override { return is_open_; }
  void Greet(Done done) override {
    auto greeted = [done = std::move(done)](const std::error_code& refused = {}) mutable {
      done(!refused, 0);
    };
    if (!stream_.has_tls()) return asio::post(stream_.tcp().get_executor(), std::move(greeted));
    stream_.Handshake(asio::ssl::stream_base::server, std::move(greeted));
  }
  void Read(absl::Span<char> to, Done done, Progress progress) override {
    if (read_ahead_.empty() && to.size() < kReadAheadBytes) ReadAhead();
    const std::size_t taken = TakeReadAhead(to);
    if (taken == to.size()) return Complete(taken, std::move(done));
    stream_.Read(BufferOf(to.subspan(taken)), Handler{std::move(done), taken},
                 Noter{std::move(progress)});
  }
  void ReadSome(absl::Span<char> to, Done done) override {
    if (!read_ahead_.empty()) return Complete(TakeReadAhead(to), std::move(done));
    if (has_ended_) return stream_.tcp().async_read_some(BufferOf(to), Handler{std::move(done)});
    stream_.ReadSome(BufferOf(to), Handler{std::move(done)});
  }
  void Write(Pieces pieces, Done done, Progress progress) override {
    stream_.Write(BuffersOf(pieces), Handler{std::move(done)}, Noter{std::move(progress)});
  }
  std::size_t TryRead(absl::Span<char> to) override {
    const std::size_t taken = TakeReadAhead(to);
    return taken == to.size() ? taken : taken + stream_.TryRead(BufferOf(to.subspan(taken)));
  }
  std::size_t TryWrite(Pieces pieces) override { return stream_.TryWrite(BuffersOf(pieces)); }
  void EndWriting() override {
    has_ended_ = true;
    stream_.EndWriting();
  }
  void Close() override {
    is_open_ = false;
    stream_.Close();
  }
  void Reset() override {
    is_open_ = false;
    std::error_code ignored;
    stream_.tcp().set_option(asio::socket_base::linger(true, 0), ignored);
    stream_.tcp().close(ignored);
  }

 private:
  static constexpr std::size_t kReadAheadBytes = 8192;

  struct Handler {
    Done done;
    std::size_t earlier_bytes = 0;
    void operator()(const std::error_code& error, std::size_t bytes) {
      done(!error, earlier_bytes + bytes);
    }
  };
  struct Noter {
    Progress progress;
    void operator()() const {
      if (progress) progress();
    }
  };

  static asio::mutable_buffer BufferOf(absl::Span<char> bytes) {
    return {bytes.data(), bytes.size()};
  }
  static std::vector<asio::const_buffer> BuffersOf(Pieces pieces) {
    std::vector<asio::const_buffer> buffers;
    buffers.reserve(pieces.size());
    for (const std::string_view piece : pieces) buffers.emplace_back(piece.data(), piece.size());
    return buffers;
  }

  // Reads the available input into read_ahead_. One system call can then receive several small
  // pipelined requests and their length prefixes.
  void ReadAhead() {
    std::array<char, kReadAheadBytes> bytes;
    read_ahead_.assign(bytes.data(), stream_.TryRead(asio::buffer(bytes)));
  }
  std::size_t TakeReadAhead(absl::Span<char> to) {
    const std::size_t taken = read_ahead_.copy(to.data(), to.size());
    read_ahead_.erase(0, taken);
    if (read_ahead_.empty()) read_ahead_.shrink_to_fit();  // an idle connection holds no buffer
    return taken;
  }
  void Complete(std::size_t bytes, Done done) {
    asio::post(stream_.tcp().get_executor(),
               [this, bytes, done = std::move(done)]() mutable { done(is_open_, bytes); });
  }

  Stream stream_;
  std::string read_ahead_;  // received, but not yet returned by a read
  bool is_open_ = true;
  bool has_ended_ = false;  // after the TLS shutdown, reads bypass TLS
};

}  // namespace

std::unique_ptr<Link> MakeTcpLink(asio::ip::tcp::socket socket,
                                  std::shared_ptr<asio::ssl::context> tls) {
  return std::make_unique<TcpLink>(std::move(socket), std::move(tls));
}

}  // namespace eventlog::inline v1::net
