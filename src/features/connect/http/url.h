// Validates HTTP URLs, and keeps their secrets out of messages.
#pragma once

#include <string>
#include <string_view>

#include "base/validation_errors.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::internal {

// Returns "scheme://host:port", the only part of a URL that a message may show. Returns "" unless
// `url` is a valid http or https URL.
std::string OriginOf(const std::string& url);
// Replaces the words of `secret` in `text`, which is a response that may echo its request.
std::string WithoutWordsOf(std::string_view secret, std::string text);
// Returns `url` without trailing slashes.
std::string WithoutSlashes(std::string url);

// Each of these adds an error for each problem, which does not show the option's value.
// For a server's URL, to which paths are appended.
void CheckServer(std::string_view option, const std::string& url, ValidationErrors* errors);
// For the way to a server. `proxy` may be empty.
void CheckRoute(const TlsOptions& tls, const std::string& proxy, ValidationErrors* errors);

}  // namespace eventlog::inline v1::internal
