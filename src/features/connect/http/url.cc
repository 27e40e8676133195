#include "connect/http/url.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "curl/curl_call.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

using CurlText = std::unique_ptr<char, decltype(&curl_free)>;

// Returns "" if the URL is invalid or lacks this part.
std::string PartOf(const std::string& url, CURLUPart part) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  char* text = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_NON_SUPPORT_SCHEME) ==
      CURLUE_OK) {
    curl_url_get(parsed.get(), part, &text, 0);
  }
  const CurlText owned(text, &curl_free);
  return text == nullptr ? "" : text;
}

}  // namespace

std::string OriginOf(const std::string& url) {
  const std::string scheme = PartOf(url, CURLUPART_SCHEME);
  if (scheme != "http" && scheme != "https") return "";
  const std::string port = PartOf(url, CURLUPART_PORT);
  return fmt::format("{}://{}{}{}", scheme, PartOf(url, CURLUPART_HOST), port.empty() ? "" : ":",
                     port);
}

std::string WithoutWordsOf(std::string_view secret, std::string text) {
  constexpr std::size_t kMinSecretBytes = 4;
  const CurlText decoded(curl_easy_unescape(nullptr, std::string(secret).c_str(), 0, nullptr),
                         &curl_free);
  std::vector<std::pair<absl::string_view, absl::string_view>> replacements;
  for (const absl::string_view form : {ToAbsl(secret), absl::string_view(decoded.get())}) {
    for (const absl::string_view word : absl::StrSplit(form, absl::ByAnyChar("/?&=#:@ \n"))) {
      if (word.size() >= kMinSecretBytes) replacements.emplace_back(word, "[hidden]");
    }
  }
  absl::StrReplaceAll(replacements, &text);
  return text;
}

std::string WithoutSlashes(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  return url;
}

void CheckServer(std::string_view option, const std::string& url, ValidationErrors* errors) {
  errors->Require(
      !OriginOf(url).empty() && PartOf(url, CURLUPART_USER).empty() &&
          url.find_first_of("?#") == std::string::npos,
      fmt::format("{} must be an address such as https://10.0.0.1:9200, without credentials",
                  option));
}

void CheckRoute(const TlsOptions& tls, const std::string& proxy, ValidationErrors* errors) {
  errors->Require(tls.certificate_file.empty() == tls.private_key_file.empty(),
                  "certificate_file and private_key_file must be set together");
  errors->Require(proxy.empty() || !PartOf(proxy, CURLUPART_HOST).empty(),
                  "proxy must be a URL such as http://10.0.0.1:3128");
}

}  // namespace eventlog::inline v1::internal
