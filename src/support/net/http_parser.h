// Parses HTTP/1.1 requests from untrusted input. Ambiguous requests are rejected, because a proxy
// in front of this server might interpret them differently (request smuggling).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "net/http_message.h"

namespace eventlog::inline v1::net {

constexpr std::size_t kMaxHttpHeadBytes = 64 << 10;

// The request line and the headers.
struct HttpHead {
  HttpRequest request = {};
  uint64_t body_bytes = 0;
  bool is_chunked = false;       // the body is chunked, so its length is unknown
  bool wants_continue = false;   // the client waits for 100 Continue
  bool keeps_connection = true;  // the client may send more requests
  bool is_old = false;           // HTTP/1.0, which has no chunked encoding

  bool has_body() const { return is_chunked || body_bytes > 0; }
};

// Incrementally finds the end of a request's head, which is the request line and the headers.
class HttpHeadEnd {
 public:
  // `bytes` is all input received so far. Returns the length of the head including its empty line,
  // 0 if the head is incomplete, or nullopt if it is malformed.
  std::optional<std::size_t> Find(std::string_view bytes);

 private:
  std::size_t line_ = 0;  // offset at which the current line starts
  std::size_t seen_ = 0;
};
// Parses a complete head. Returns 200, or the HTTP status with which to reject the request.
int ParseHttpHead(std::string_view head, HttpHead* to);

// Incrementally decodes a chunked body.
class HttpChunks {
 public:
  enum class State { kIncomplete, kDone, kDamaged };

  // Consumes input from the front of `*bytes` and appends the data to `*body`. Stops at the end of
  // the body.
  State Read(std::string_view* bytes, std::string* body);

 private:
  enum class Part { kSize, kData, kDataEnd, kTrailer };

  State EndLine();

  Part part_ = Part::kSize;
  uint64_t left_ = 0;  // bytes remaining in the current chunk
  std::string line_;   // incomplete chunk-size line or trailer line
  std::size_t trailer_bytes_ = 0;
};

// Decodes "a%20b" to "a b". Returns nullopt if an escape is malformed.
std::optional<std::string> DecodePercent(std::string_view text);

}  // namespace eventlog::inline v1::net
