// Interprets the responses of AWS services.
#pragma once

#include <atomic>
#include <pugixml.hpp>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "connect/http/http_client.h"

namespace eventlog::inline v1::internal {

class XmlResponse {
 public:
  explicit XmlResponse(std::string_view xml);

  // The root element. Null if the document is malformed or truncated.
  pugi::xml_node root() const { return document_.document_element(); }
  // Returns the text of the first element with this name, at any depth, or "".
  std::string Text(std::string_view name) const;

 private:
  pugi::xml_document document_;
};

struct AwsError {
  std::string code = {};
  std::string message = {};

  std::string Text() const {
    return code + (code.empty() || message.empty() ? "" : ": ") + message;
  }
};
// Returns an empty error for a successful response. Reads only the code and the message of XML,
// because other elements can echo a session token.
AwsError AwsErrorIn(const HttpResult& result);
// Whether the AWS SDKs retry a request after this response.
bool IsAwsTransient(const HttpResult& result);

// The time according to AWS, which rejects a signature whose time is wrong by minutes. Thread-safe.
class AwsClock {
 public:
  absl::Time Now() const;
  // Calls `send` with the time to sign with. If the service rejects the request, and its clock
  // differs from this one, corrects this clock and calls `send` once more.
  absl::StatusOr<HttpResult> Send(
      absl::FunctionRef<absl::StatusOr<HttpResult>(absl::Time now)> send);

 private:
  std::atomic<int64_t> skew_seconds_ = 0;
};

}  // namespace eventlog::inline v1::internal
