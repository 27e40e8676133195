// A TCP connection, optionally with TLS.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "net/asio.h"

namespace eventlog::inline v1::net {

// Not thread-safe. Handlers are Asio completion handlers.
class Stream {
 public:
  struct NoProgress {
    void operator()() const {}
  };

  // `tls` is null for a plaintext connection.
  Stream(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls)
      : context_(std::move(tls)), socket_(std::move(socket)) {
    if (context_ != nullptr) tls_.emplace(socket_, *context_);
  }
  // Creates a stream that is not connected yet.
  Stream(asio::io_context& context, std::shared_ptr<asio::ssl::context> tls)
      : context_(std::move(tls)), socket_(context) {
    if (context_ != nullptr) tls_.emplace(socket_, *context_);
  }

  asio::ip::tcp::socket& tcp() { return socket_; }
  bool has_tls() const { return tls_.has_value(); }
  // Requires the server's certificate to match `host`. If `host` is a name and not an IP address,
  // also sends it in the TLS SNI extension. Only for TLS clients; call it before the handshake.
  void ExpectHost(const std::string& host) {
    std::error_code is_name;
    asio::ip::make_address(host, is_name);
    if (is_name) {  // SSL_set_tlsext_host_name, expanded to avoid a cast warning
      SSL_ctrl(tls_->native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
               const_cast<char*>(host.c_str()));
    }
    tls_->set_verify_callback(asio::ssl::host_name_verification(host), is_name);
  }
  template <typename Handler>
  void Handshake(asio::ssl::stream_base::handshake_type side, Handler handler) {
    tls_->async_handshake(side, std::move(handler));
  }
  // Reads until the buffers are full. Calls `progress` whenever some bytes have been received.
  template <typename Buffers, typename Handler, typename Progress = NoProgress>
  void Read(const Buffers& buffers, Handler handler, const Progress& progress = {}) {
    tls_.has_value() ? asio::async_read(*tls_, buffers, Noting(progress), std::move(handler))
                     : asio::async_read(socket_, buffers, Noting(progress), std::move(handler));
  }
  // TryRead and TryWrite transfer as much as possible without blocking, and return the byte count,
  // which is always 0 with TLS. Errors are reported by the next Read or Write. The socket must be
  // non-blocking.
  template <typename Buffers>
  std::size_t TryRead(const Buffers& buffers) {
    std::error_code ignored;
    return tls_.has_value() ? 0 : socket_.read_some(buffers, ignored);
  }
  template <typename Buffers>
  std::size_t TryWrite(const Buffers& buffers) {
    std::error_code ignored;
    return tls_.has_value() ? 0 : socket_.write_some(buffers, ignored);
  }
  // Waits until at least one byte can be read, and reads the bytes that are available.
  template <typename Buffers, typename Handler>
  void ReadSome(const Buffers& buffers, Handler handler) {
    tls_.has_value() ? tls_->async_read_some(buffers, std::move(handler))
                     : socket_.async_read_some(buffers, std::move(handler));
  }
  // Sends the buffers. Calls `progress` whenever some bytes have been sent.
  template <typename Buffers, typename Handler, typename Progress = NoProgress>
  void Write(const Buffers& buffers, Handler handler, const Progress& progress = {}) {
    tls_.has_value() ? asio::async_write(*tls_, buffers, Noting(progress), std::move(handler))
                     : asio::async_write(socket_, buffers, Noting(progress), std::move(handler));
  }
  // Shuts down the sending direction. With TLS, first sends close_notify; otherwise the peer would
  // treat the end of the stream as a truncation attack.
  void EndWriting() {
    std::error_code ignored;
    if (tls_.has_value()) {
      socket_.non_blocking(true, ignored);  // do not wait for the peer's close_notify
      tls_->shutdown(ignored);
    }
    socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  }
  void Close() {
    if (!socket_.is_open()) return;
    EndWriting();
    std::error_code ignored;
    socket_.close(ignored);
  }

 private:
  // Returns an Asio completion condition that calls `progress`, and allows 1 MiB per system call.
  // Asio's default of 64 KiB is slower, because Asio polls all sockets after each system call.
  template <typename Progress>
  static auto Noting(const Progress& progress) {
    return [progress](const std::error_code& error, std::size_t moved) -> std::size_t {
      constexpr std::size_t kAtOnceBytes = 1 << 20;
      if (moved > 0) progress();
      return error ? 0 : kAtOnceBytes;
    };
  }

  const std::shared_ptr<asio::ssl::context> context_;
  asio::ip::tcp::socket socket_;
  std::optional<asio::ssl::stream<asio::ip::tcp::socket&>> tls_;
};

}  // namespace eventlog::inline v1::net
