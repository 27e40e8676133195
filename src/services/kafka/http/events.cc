#include "kafka/http/events.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "kafka/http/json.h"
#include "kafka/http/topic_requests.h"
#include "kafka/security/digest.h"
#include "kafka/topics/topic_access.h"
#include "text/json_text.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr absl::string_view kLines = "application/x-ndjson";
// Maximum size of a request body. It fits a record of the default maximum size, even if every byte
// is escaped in JSON.
constexpr std::size_t kMaxEventsBodyBytes = 8 << 20;

// The key and headers that the query parameters request for each record.
struct RecordOptions {
  std::string_view key = {};  // JSON pointer into the value; empty for no key
  Headers headers = {};
};

absl::StatusOr<RecordOptions> ParseRecordOptions(const net::HttpRequest& request) {
  RecordOptions record_options;
  for (const auto& [name, value] : request.parameters) {
    if (name == "key") {
      if (!value.starts_with('/')) {
        return absl::InvalidArgumentError(
            "the parameter 'key' must be a JSON pointer such as /customer/id, not " + value);
      }
      record_options.key = value;
    } else if (name == "header") {
      const std::string header = absl::AsciiStrToLower(value);
      if (header == "authorization") {
        return absl::InvalidArgumentError(
            "the Authorization header cannot be copied into a record");
      }
      const std::string* const found = request.Header(header);
      if (found != nullptr) record_options.headers.Add(value, *found);
    } else {
      return absl::InvalidArgumentError("unknown parameter '" + name +
                                        "': expected 'key' or 'header'");
    }
  }
  return record_options;
}

// Splits the body into JSON values: one per line for NDJSON, otherwise the whole body.
std::vector<std::string_view> SplitValues(const net::HttpRequest& request) {
  const std::string* const type = request.Header("content-type");
  if (type == nullptr || !absl::StartsWithIgnoreCase(*type, kLines)) return {request.body};
  std::vector<std::string_view> lines;
  std::string_view left = request.body;
  while (!left.empty() && lines.size() <= kMaxRequestRecords) {
    const std::size_t end = std::min(left.find('\n'), left.size());
    const std::string_view line = text::WithoutBlanks(left.substr(0, end));
    if (!line.empty()) lines.push_back(line);
    left.remove_prefix(std::min(end + 1, left.size()));
  }
  return lines;
}

absl::StatusOr<std::string> FindKey(std::string_view value, std::string_view pointer) {
  const auto part = text::JsonAt(value, pointer);
  if (part.has_value() && part->starts_with('"')) return text::StringOf(*part);
  if (part.has_value() && part->find_first_of("{[n") != 0) return std::string(*part);
  return absl::InvalidArgumentError(
      absl::StrCat("cannot find the record key in the event: expected a string or a number at ",
                   internal::ToAbsl(pointer)));
}

net::HttpResponse AppendEvents(const net::HttpRequest& request,
                               const std::shared_ptr<internal::Engine>& engine,
                               const std::string& name, const TopicOptions& defaults) {
  if (request.Header("content-encoding") != nullptr) {
    return Refuse(415, "the body is compressed; send it without Content-Encoding");
  }
  const absl::StatusOr<RecordOptions> record_options = ParseRecordOptions(request);
  if (!record_options.ok()) return Refuse(record_options.status());
  const std::vector<std::string_view> values = SplitValues(request);
  if (values.size() > kMaxRequestRecords) {
    return Refuse(413, absl::StrCat("the request has more than ", kMaxRequestRecords, " lines"));
  }
  std::vector<std::string> keys(values.size());
  std::vector<ProducerRecord> records;  // these point into `values` and `keys`
  for (std::size_t i = 0; i < values.size(); ++i) {
    const absl::Status good = text::CheckJson("the event is not a single JSON value", values[i]);
    if (!good.ok() && values.size() == 1) {
      return Refuse(
          400, absl::StrCat(good.message(), " (JSON Lines requires Content-Type: ", kLines, ")"));
    }
    if (!good.ok()) return Refuse(AtRecord(i, values.size(), good));
    ProducerRecord record = {.value = values[i], .headers = record_options->headers.view()};
    if (!record_options->key.empty()) {
      absl::StatusOr<std::string> key = FindKey(values[i], record_options->key);
      if (!key.ok()) return Refuse(AtRecord(i, values.size(), key.status()));
      keys[i] = *std::move(key);
      record.key = keys[i];
    }
    records.push_back(record);
  }
  const absl::StatusOr<Topic> topic = OpenToAppend(engine, name, defaults);
  return topic.ok() ? AppendAll(records, *topic) : Refuse(topic.status());
}

// Returns whether the request has the token, either as a bearer token or as the password of Basic
// authentication. The latter is for senders that can be configured only with a URL:
// https://events:TOKEN@shop.example/topics/clicks.
bool HasValidToken(const net::HttpRequest& head, const std::string& token) {
  constexpr absl::string_view kBearer = "bearer ";
  const std::string* const given = head.Header("authorization");
  if (given == nullptr) return false;
  if (const auto login = net::ParseBasic(*given)) return IsSameSecret(login->second, token);
  return absl::StartsWithIgnoreCase(*given, kBearer) &&
         IsSameSecret(given->substr(kBearer.size()), token);
}

// Makes the last route in `routes` require the token, and allows cross-origin requests to it.
// Cross-origin requests are safe because, unlike a cookie, a browser never sends the token
// automatically.
void RequireToken(const std::string& token, std::vector<net::HttpRoute>* routes) {
  net::HttpRoute& post = routes->back();
  post.headers = {{"Access-Control-Allow-Origin", "*"}};
  post.refuse = [token](const net::HttpRequest& head) -> std::optional<net::HttpResponse> {
    if (HasValidToken(head, token)) return std::nullopt;
    net::HttpResponse refusal =
        Refuse(401, "this topic requires a token: send Authorization: Bearer TOKEN");
    refusal.headers = {{"WWW-Authenticate", "Bearer"}};
    return refusal;
  };
  // The CORS preflight request, which asks whether a page may send these headers.
  net::HttpRoute ask = {
      "OPTIONS", post.path,
      [](const net::HttpRequest& /*request*/, net::HttpReply reply) { reply(Done()); }};
  ask.max_body_bytes = 0;
  ask.refuse = [](const net::HttpRequest& /*head*/) { return std::nullopt; };
  ask.headers = {{"Access-Control-Allow-Origin", "*"},
                 {"Access-Control-Allow-Headers", "Authorization, Content-Type"},
                 {"Access-Control-Max-Age", "7200"}};
  routes->push_back(std::move(ask));
}

}  // namespace

std::vector<net::HttpRoute> EventRoutes(const std::map<std::string, std::string>& tokens,
                                        const std::shared_ptr<internal::Engine>& engine,
                                        const TopicOptions& defaults, const Acls* acls,
                                        net::Loop* loop) {
  std::vector<net::HttpRoute> routes;
  for (const auto& [topic, token] : tokens) {
    const bool has_token = !token.empty();
    const auto append = [=, name = topic](net::HttpRequest request, net::HttpReply reply) {
      const Principal who = {request.user, request.host};
      if (!has_token && !acls->Allow(who, AclOperation::kWrite, AclResource::kTopic, name)) {
        return reply(Refuse(403, "this user lacks the Write permission on topic " + name));
      }
      loop->RunBlocking([=, request = std::move(request), reply = std::move(reply)]() mutable {
        reply(AppendEvents(request, engine, name, defaults));
      });
    };
    routes.push_back({"POST", "/topics/" + topic, append, kMaxEventsBodyBytes});
    if (has_token) RequireToken(token, &routes);
  }
  return routes;
}

}  // namespace eventlog::inline v1::kafka
