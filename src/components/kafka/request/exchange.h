// One request of a client and its answer.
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

class Exchange {
 public:
  Exchange(const net::Peer& peer, net::PinnedBytes frame, net::FrameServer::Reply reply)
      : frame_(std::move(frame)), peer_(peer), reply_(std::move(reply)) {}

  // Reads the header. False: this version of this request is not served, or the header is damaged.
  bool Open();
  const Api& api() const { return api_; }
  int16_t version() const { return version_; }
  const ClientIdentity& client() const { return client_; }
  std::string_view body() const { return body_; }
  // Where the client has reached this server.
  const net::Peer& peer() const { return peer_; }

  // Reads the request, whose views are valid as long as this object. False: it is damaged.
  template <typename Request>
  bool Decode(Request* request) const {
    Decoder decoder(body_, version_, is_flexible());
    decoder.Field(*request);
    return decoder.ok();
  }
  // The same. A damaged request closes the connection, as in Kafka.
  template <typename Request>
  bool Read(Request* request) {
    const bool is_good = Decode(request);
    if (!is_good) Close();
    return is_good;
  }
  template <typename Response>
  void Answer(Response response) {
    if (change_answer_) change_answer_(&response);
    if (error_ != ErrorCode::kNone) PutError(&response);
    net::Answer answer(AnswerHeader());
    Encoder encoder(&answer, version_, is_flexible());
    encoder.Field(response);
    reply_(std::move(answer));
  }
  // Asks for something else in the place of this request.
  template <typename Request>
  void Replace(Request request) {
    std::string body;
    Encoder(&body, version_, is_flexible()).Field(request);
    frame_ = net::Pinned(std::move(body));
    body_ = frame_.bytes;
  }
  // Calls `change` with the answer before it is sent. It must be a Response.
  template <typename Response>
  void ChangeAnswer(absl::AnyInvocable<void(Response*)> change) {
    change_answer_ = [change = std::move(change)](std::any answer) mutable {
      change(std::any_cast<Response*>(answer));
    };
  }
  // What the request is read from, for those who need its bytes longer.
  const std::shared_ptr<const void>& pin() const { return frame_.pin; }
  // Old clients log in by frames and answers without a header: these two are for them.
  std::string_view frame() const { return frame_.bytes; }
  void Send(std::string bytes) { reply_(std::move(bytes)); }
  // For a request that wants no answer.
  void Finish() { reply_(std::string()); }
  void Close() { reply_(std::nullopt); }
  // Puts this error in all places of the answer that have room for one.
  void SetError(ErrorCode code) { error_ = code; }
  // Calls `change` with the way in which the answer is sent, and sends it in the way that it
  // returns.
  void ChangeReply(absl::FunctionRef<net::FrameServer::Reply(net::FrameServer::Reply)> change) {
    reply_ = change(std::move(reply_));
  }
  // Answers a request for versions in the oldest form, which every client understands.
  void UseOldestVersion() { version_ = 0; }

 private:
  template <typename Response>
  void PutError(Response* response) const {
    ErrorSetter(version_, error_).Field(*response);
    if constexpr (requires { response->error_code, response->topics; }) {
      // Kafka says it of each partition. Clients would not look there after an error of the whole.
      constexpr bool kHasRecords = requires { response->topics[0].partitions[0].records; };
      const bool is_of_partitions =
          error_ == ErrorCode::kNotLeaderOrFollower || (kHasRecords && !IsAboutSession(error_));
      if (is_of_partitions && !response->topics.empty()) response->error_code = ErrorCode::kNone;
    }
  }

  bool is_flexible() const { return version_ >= api_.flexible_from; }
  std::string AnswerHeader() const;

  net::PinnedBytes frame_;
  std::string_view body_;
  net::Peer peer_;
  net::FrameServer::Reply reply_;
  Api api_;
  int16_t version_ = 0;
  int32_t correlation_id_ = 0;
  ClientIdentity client_;
  ErrorCode error_ = ErrorCode::kNone;
  absl::AnyInvocable<void(std::any)> change_answer_;
};

}  // namespace eventlog::inline v1::kafka
