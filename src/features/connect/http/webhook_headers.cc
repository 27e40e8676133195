#include "connect/http/webhook_headers.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "connect/http/aws_signature.h"
#include "connect/http/secret_text.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxHeaderValueBytes = 512;

std::string NameOf(const std::string& header) {
  return absl::AsciiStrToLower(header.substr(0, header.find(':')));
}

absl::StatusOr<std::vector<std::string>> ReadCustomHeaders(const std::string& file) {
  std::vector<std::string> headers;
  if (file.empty()) return headers;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string text, ReadSecretText(file));
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    const std::string& header = headers.emplace_back(absl::StripAsciiWhitespace(line));
    const std::string name = NameOf(header);
    if (name.empty() || name.size() + 1 >= header.size() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos ||
        !std::all_of(header.begin(), header.end(), absl::ascii_isprint)) {
      return absl::FailedPreconditionError(
          fmt::format("{}: header {} must be \"Name: value\" in ASCII", file, headers.size()));
    }
    if (name.starts_with("webhook-") || name == "content-length" || name == "transfer-encoding") {
      return absl::FailedPreconditionError(
          fmt::format("{}: only the sink can set the header {}", file, name));
    }
  }
  return headers;
}

absl::StatusOr<std::vector<std::string>> ReadSigningKeys(const std::string& file) {
  std::vector<std::string> keys;
  if (file.empty()) return keys;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string text, ReadSecretText(file));
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    line = absl::StripAsciiWhitespace(line);
    std::string& key = keys.emplace_back();
    if (!absl::ConsumePrefix(&line, "whsec_") || !absl::Base64Unescape(line, &key) || key.empty()) {
      return absl::FailedPreconditionError(
          fmt::format("{}: secret {} must be \"whsec_\" followed by Base64", file, keys.size()));
    }
  }
  if (keys.empty()) return absl::FailedPreconditionError(file + " contains no secret");
  return keys;
}

// Returns the value of the record's header, or an empty string if an HTTP header cannot hold it.
std::string_view SafeHeader(const Record& record, std::string_view name) {
  const std::string_view value = record.headers.view().Last(name).value_or("");
  const bool is_safe = value.size() <= kMaxHeaderValueBytes &&
                       std::all_of(value.begin(), value.end(), absl::ascii_isprint);
  return is_safe ? value : "";
}

std::string WebhookId(const Record& record) {
  const std::string_view safe = SafeHeader(record, "id");
  // A period separates the parts of the signed text, and HTTP strips spaces.
  if (!safe.empty() && safe.find_first_of(". ") == safe.npos) return std::string(safe);
  // A restore reuses offsets, so the hash also covers the contents.
  const std::string_view id = record.headers.view().Last("id").value_or("");
  const std::string text = !id.empty()
                               ? std::string(id)
                               : fmt::format("{} {} {} {} {} {}", record.topic, record.partition,
                                             record.offset, absl::ToUnixMillis(record.timestamp),
                                             record.key.value_or(""), record.value.value_or(""));
  return "msg_" + absl::BytesToHexString(Sha256(text).substr(0, 16));
}

}  // namespace

absl::StatusOr<WebhookHeaders> WebhookHeaders::Read(const WebhookSinkOptions& options) {
  WebhookHeaders headers;
  EVENTLOG_ASSIGN_OR_RETURN(headers.keys_, ReadSigningKeys(options.secret_file));
  EVENTLOG_ASSIGN_OR_RETURN(headers.custom_, ReadCustomHeaders(options.headers_file));
  return headers;
}

std::vector<std::string> WebhookHeaders::For(const Record& record, std::string_view body) const {
  const std::string id = WebhookId(record);
  const int64_t now = absl::ToUnixSeconds(Clock::System()->Now());
  const std::string_view type = SafeHeader(record, "content-type");
  std::vector<std::string> headers = {
      fmt::format("Content-Type: {}", type.empty() ? "application/json" : type),
      "User-Agent: eventlog", "webhook-id: " + id, fmt::format("webhook-timestamp: {}", now),
      "eventlog-topic: " + EncodeAwsParameter(record.topic)};
  if (record.key.has_value() && record.key->size() <= kMaxHeaderValueBytes) {
    headers.push_back("eventlog-key: " + EncodeAwsParameter(*record.key));
  }
  for (const std::string_view name : {"traceparent", "tracestate"}) {
    const std::string_view value = SafeHeader(record, name);
    if (!value.empty()) headers.push_back(fmt::format("{}: {}", name, value));
  }
  for (const std::string& custom : custom_) {
    std::erase_if(headers, [&](const std::string& own) { return NameOf(own) == NameOf(custom); });
  }
  headers.insert(headers.end(), custom_.begin(), custom_.end());
  if (keys_.empty()) return headers;
  const std::string signed_text = fmt::format("{}.{}.{}", id, now, body);
  std::string& signatures = headers.emplace_back("webhook-signature:");
  for (const std::string& key : keys_) {
    absl::StrAppend(&signatures, " v1,", absl::Base64Escape(HmacSha256(key, signed_text)));
  }
  return headers;
}

std::string WebhookHeaders::CustomValues() const {
  std::string values;
  for (const std::string& header : custom_) values += header.substr(header.find(':')) + '\n';
  return values;
}

}  // namespace eventlog::inline v1::internal
