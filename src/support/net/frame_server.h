// TCP server for length-prefixed frames: a 32-bit big-endian length, followed by that many bytes.
// Each connection is served sequentially: the response is sent before the next frame is read,
// unless the handler calls FrameReader::ReadAhead. Responses are always sent in the order of the
// frames.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/tls_options.h"
#include "net/http_server.h"
#include "net/loop.h"
#include "net/pinned_bytes.h"

namespace eventlog::inline v1::net {

// Per-connection state that the handler keeps for a client.
class Session {
 public:
  enum class Trust {
    kUnauthenticated,  // not authenticated yet; limited to small frames
    kTrusted,
    kRefused,  // authentication failed; disconnect after the next response
  };
  virtual ~Session() = default;
  virtual Trust trust() const = 0;
};

// Reads the frames of one connection.
class FrameReader {
 public:
  // Reads the next frame although the last one has no response yet. It is passed to the handler at
  // once if FrameServerOptions::may_overlap allows that, and otherwise after all responses. Call it
  // on the loop thread, before replying to the last frame. At most 64 frames are unanswered.
  virtual void ReadAhead() = 0;

 protected:
  ~FrameReader() = default;
};

// The numeric addresses of both ends of a connection.
struct Peer {
  std::string host = {};
  std::string local_host = {};
  uint16_t local_port = 0;
  // The address that accepted the connection: 0 for that of Listen, 1 for the first AlsoListen, and
  // so on.
  std::size_t listener = 0;
  uint64_t connection = 0;                // unique connection ID
  std::shared_ptr<Session> session = {};  // null if all clients are trusted
  std::weak_ptr<FrameReader> reader = {};
  LocalAccess access = LocalAccess::kOther;
};

struct FrameServerOptions {
  std::string host = {};            // a host name listens on all its IP addresses
  uint16_t port = 0;                // 0 picks a free port
  std::size_t max_frame_bytes = 0;  // a longer frame closes its connection
  // Memory limit for the request frames of all connections. A frame that would exceed it is not
  // read until memory is free. The same limit applies separately to responses that clients have not
  // read yet.
  std::size_t max_memory_bytes = 0;
  absl::Duration max_idle = absl::InfiniteDuration();  // a connection idle for this long is closed
  TlsOptions tls = {};
  // Creates the Session of each connection. If set, clients authenticate through the protocol, and
  // need a TLS client certificate only if `tls` has a ca_file. If null, connections have no
  // session.
  std::function<std::shared_ptr<Session>()> new_session = {};
  absl::Duration max_login = absl::InfiniteDuration();  // authentication timeout
  // The directory of the log, or "" if it is unknown. On a loopback address without TLS or
  // sessions, only its owner, this process's user and root are served. If nullopt, everyone is.
  std::optional<std::string> private_to = "";
  // Returns the response to another user's frame, which is at most 64 KiB. If it is null or returns
  // nullopt, the connection is closed.
  std::function<std::optional<Answer>(std::string_view frame)> refuse_stranger = {};
  // If set, HTTP connections to the same port are passed to this server. They are recognized by
  // their first four bytes: an HTTP method, read as a frame length, would be about a gigabyte. Must
  // outlive the FrameServer. If null, only frames are served.
  HttpServer* http = nullptr;
  // Whether a frame may be handled while earlier ones are unanswered. If null, none may.
  std::function<bool(std::string_view frame)> may_overlap = {};
  // Called when a connection has closed. May be null.
  std::function<void(uint64_t connection)> on_close = {};
};

// All methods must be called on the loop thread.
class FrameServer {
 public:
  // Sends the response as a frame. If the response is empty, nothing is sent, unless the client is
  // unauthenticated: then an empty frame is sent. Passing nullopt closes the connection. Call once,
  // on the loop thread.
  using Reply = absl::AnyInvocable<void(std::optional<Answer> response)>;
  // Called for each frame. May reply asynchronously.
  using Handler = std::function<void(const Peer& peer, PinnedBytes frame, Reply reply)>;

  // Fails with FailedPrecondition if the address is in use or not local, and with InvalidArgument
  // if `tls` is invalid or `private_to` cannot be enforced. `loop` must outlive the server.
  static absl::StatusOr<std::unique_ptr<FrameServer>> Listen(Loop* loop,
                                                             const FrameServerOptions& options,
                                                             Handler handler);
  // Closes all connections. Reply callbacks that are called afterwards do nothing.
  ~FrameServer();

  // Listens on an additional address and sets *port to the bound port. Fails like Listen.
  absl::Status AlsoListen(const std::string& host, uint16_t* port);
  // While the server refuses frames, it resets each connection that has sent or sends one. It still
  // serves HTTP.
  void RefuseFrames(bool refuses);
  uint16_t port() const;  // port of the first address

  struct State;  // shared with the connections, which may outlive this object

 private:
  explicit FrameServer(std::shared_ptr<State> state) : state_(std::move(state)) {}

  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::net
