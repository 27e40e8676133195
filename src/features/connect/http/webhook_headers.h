// The HTTP headers of a webhook.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "eventlog/webhook_sink.h"

namespace eventlog::inline v1::internal {

class WebhookHeaders {
 public:
  // Reads the options' secret_file and headers_file. Errors never show their contents.
  static absl::StatusOr<WebhookHeaders> Read(const WebhookSinkOptions& options);

  // Returns the headers of a request that is sent now.
  std::vector<std::string> For(const Record& record, std::string_view body) const;
  // Returns the values in headers_file, one per line.
  std::string CustomValues() const;

 private:
  std::vector<std::string> keys_;
  std::vector<std::string> custom_;  // "Name: value"
};

}  // namespace eventlog::inline v1::internal
