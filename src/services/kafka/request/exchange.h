// One client request and its response.
#pragma once

#include <any>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "kafka/protocol/api.h"
#include "kafka/protocol/wire.h"
#include "net/frame_server.h"

namespace eventlog::inline v1::kafka {

struct ClientIdentity {
  std::string id = {};
  std::string host = {};
  friend bool operator==(const ClientIdentity&, const ClientIdentity&) = default;
};

// Sets all error codes of a message.
class ErrorSetter final : public FieldVisitor {
 public:
  ErrorSetter(int16_t version, ErrorCode code)
      : FieldVisitor(version, /*reads=*/false), code_(code) {}

 private:
  void OnErrorCode(ErrorCode* code) override { *code = code_; }
  void OnNumber(int64_t*, std::size_t) override {}
  void OnUuid(Uuid*) override {}
  void OnText(Text, bool, std::optional<std::string_view>*) override {}
  void OnArray(int64_t*, bool) override {}

  const ErrorCode code_;
};

bool IsProduceRequest(std::string_view frame);

class Exchange {
 public:
  Exchange(const net::Peer& peer, net::PinnedBytes frame, net::FrameServer::Reply reply)
      : frame_(std::move(frame)), peer_(peer), reply_(std::move(reply)) {}

  // Parses the header. Returns false if it is malformed, or the API or version is unsupported.
  bool Open();
  const Api& api() const { return api_; }
  int16_t version() const { return version_; }
  const ClientIdentity& client() const { return client_; }
  std::string_view body() const { return body_; }
  // The connection, including the local address that the client connected to.
  const net::Peer& peer() const { return peer_; }

  // Decodes the request. String views in the result are valid as long as this object. Returns false
  // if the request is malformed.
  template <typename Request>
  bool Decode(Request* request) const {
    Decoder decoder(body_, version_, is_flexible());
    decoder.Field(*request);
    return decoder.ok();
  }
  // Like Decode, but a malformed request closes the connection, as in Kafka.
  template <typename Request>
  bool Read(Request* request) {
    const bool is_good = Decode(request);
    if (!is_good) Close();
    return is_good;
  }
  template <typename Response>
  void Answer(Response response) {
    if (change_response_) change_response_(&response);
    if (error_ != ErrorCode::kNone) PutError(&response);
    net::Answer answer(ResponseHeader());
    Encoder encoder(&answer, version_, is_flexible());
    encoder.Field(response);
    reply_(std::move(answer));
  }
  // Replaces the request with another one.
  template <typename Request>
  void Replace(Request request) {
    std::string body;
    Encoder(&body, version_, is_flexible()).Field(request);
    frame_ = net::Pinned(std::move(body));
    body_ = frame_.bytes;
  }
  // Registers `change` to modify the response before it is sent, and before any earlier `change`
  // does. The response must have the type Response.
  template <typename Response>
  void ChangeResponse(absl::AnyInvocable<void(Response*)> change) {
    change_response_ = [change = std::move(change),
                        earlier = std::move(change_response_)](std::any answer) mutable {
      change(std::any_cast<Response*>(answer));
      if (earlier) earlier(answer);
    };
  }
  // Returns a reference that keeps the request's bytes alive, for callers that need them after this
  // object is destroyed.
  const std::shared_ptr<const void>& pin() const { return frame_.pin; }
  // Raw frame access for old clients, whose SASL exchange has no request or response headers.
  std::string_view frame() const { return frame_.bytes; }
  void Send(std::string bytes) { reply_(std::move(bytes)); }
  // Completes a request that expects no response.
  void Finish() { reply_(std::string()); }
  void Close() { reply_(std::nullopt); }
  // Lets the connection's next request begin before this one is answered, if that is a Produce.
  void ReadAhead() const {
    if (const auto reader = peer_.reader.lock()) reader->ReadAhead();
  }
  // Sets every error code field of the response to `code`.
  void SetError(ErrorCode code) { error_ = code; }
  // Wraps the reply callback: `change` receives the current callback and returns the one to use.
  // ReadAhead then does nothing, so that a delay or a disconnection also affects later requests.
  void ChangeReply(absl::FunctionRef<net::FrameServer::Reply(net::FrameServer::Reply)> change) {
    reply_ = change(std::move(reply_));
    peer_.reader.reset();
  }
  // Makes the exchange close the connection when the request has been handled.
  void CloseInsteadOfAnswer() {
    ChangeReply([](net::FrameServer::Reply reply) -> net::FrameServer::Reply {
      return [reply = std::move(reply)](const std::optional<net::Answer>&) mutable {
        reply(std::nullopt);
      };
    });
  }
  // Makes the ApiVersions response use version 0, which every client understands.
  void UseOldestVersion() { version_ = 0; }

 private:
  template <typename Response>
  void PutError(Response* response) const {
    ErrorSetter(version_, error_).Field(*response);
    if constexpr (requires { response->error_code, response->topics; }) {
      // Kafka reports these errors for each partition, not at the top level. Clear the top-level
      // code, because clients would otherwise ignore the partitions.
      constexpr bool kHasRecords = requires { response->topics[0].partitions[0].records; };
      const bool is_of_partitions =
          error_ == ErrorCode::kNotLeaderOrFollower || (kHasRecords && !IsAboutSession(error_));
      if (is_of_partitions && !response->topics.empty()) response->error_code = ErrorCode::kNone;
    }
  }

  bool is_flexible() const { return version_ >= api_.flexible_from; }
  std::string ResponseHeader() const;

  net::PinnedBytes frame_;
  std::string_view body_;
  net::Peer peer_;
  net::FrameServer::Reply reply_;
  Api api_;
  int16_t version_ = 0;
  int32_t correlation_id_ = 0;
  ClientIdentity client_;
  ErrorCode error_ = ErrorCode::kNone;
  absl::AnyInvocable<void(std::any)> change_response_;
};

}  // namespace eventlog::inline v1::kafka
