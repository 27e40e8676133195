#include "net/tcp_link.h"

#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <system_error>
#include <utility>
#include <vector>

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
    stream_.Read(BufferOf(to), Handler{std::move(done)}, Noter{std::move(progress)});
  }
  void ReadSome(absl::Span<char> to, Done done) override {
    if (has_ended_) return stream_.tcp().async_read_some(BufferOf(to), Handler{std::move(done)});
    stream_.ReadSome(BufferOf(to), Handler{std::move(done)});
  }
  void Write(Pieces pieces, Done done, Progress progress) override {
    stream_.Write(BuffersOf(pieces), Handler{std::move(done)}, Noter{std::move(progress)});
  }
  std::size_t TryRead(absl::Span<char> to) override { return stream_.TryRead(BufferOf(to)); }
  std::size_t TryWrite(Pieces pieces) override { return stream_.TryWrite(BuffersOf(pieces)); }
  void EndWriting() override {
    has_ended_ = true;
    stream_.EndWriting();
  }
  void Close() override {
    is_open_ = false;
    stream_.Close();
  }

 private:
  struct Handler {
    Done done;
    void operator()(const std::error_code& error, std::size_t bytes) { done(!error, bytes); }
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

  Stream stream_;
  bool is_open_ = true;
  bool has_ended_ = false;  // TLS reads nothing behind its end
};

}  // namespace

std::unique_ptr<Link> MakeTcpLink(asio::ip::tcp::socket socket,
                                  std::shared_ptr<asio::ssl::context> tls) {
  return std::make_unique<TcpLink>(std::move(socket), std::move(tls));
}

}  // namespace eventlog::inline v1::net
