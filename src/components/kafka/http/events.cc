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

// What the sender wants besides the values.
struct Wishes {
  std::string_view key = {};  // where it is in a value, as a JSON pointer. Empty: there is none
  Headers headers = {};
};

absl::StatusOr<Wishes> ReadWishes(const net::HttpRequest& request) {
  Wishes wishes;
  for (const auto& [name, value] : request.parameters) {
    if (name == "key") {
      if (!value.starts_with('/')) {
        return absl::InvalidArgumentError("key is no JSON pointer such as /customer/id: " + value);
      }
      wishes.key = value;
    } else if (name == "header") {
      const std::string header = absl::AsciiStrToLower(value);
      if (header == "authorization") {
        return absl::InvalidArgumentError("the header Authorization never gets into a record");
      }
      const std::string* const found = request.Header(header);
      if (found != nullptr) wishes.headers.Add(value, *found);
    } else {
      return absl::InvalidArgumentError("there is no parameter " + name + " (key, header)");
    }
  }
  return wishes;
}

// The parts of the body that have a JSON value each.
std::vector<std::string_view> SplitValues(const net::HttpRequest& request) {
  const std::string* const type = request.Header("content-type");
  if (type == nullptr || !absl::StartsWithIgnoreCase(*type, kLines)) return {request.body};
  std::vector<std::string_view> lines;
  std::string_view left = request.body;
  while (!left.empty() && lines.size() <= kMostRecords) {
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
      absl::StrCat("there is neither a string nor a number at ", internal::ToAbsl(pointer)));
}

net::HttpAnswer AppendEvents(const net::HttpRequest& request,
                             const std::shared_ptr<internal::Engine>& engine,
                             const std::string& name, int32_t num_partitions) {
  if (request.Header("content-encoding") != nullptr) {
    return Refuse(415, "the body is compressed; send it without Content-Encoding");
  }
  const absl::StatusOr<Wishes> wishes = ReadWishes(request);
  if (!wishes.ok()) return Refuse(wishes.status());
  const std::vector<std::string_view> values = SplitValues(request);
  if (values.size() > kMostRecords) {
    return Refuse(413, absl::StrCat("there are more than ", kMostRecords, " lines"));
  }
  std::vector<std::string> keys(values.size());
  std::vector<ProducerRecord> records;  // views
  for (std::size_t i = 0; i < values.size(); ++i) {
    const absl::Status good = text::CheckJson("this is not one JSON value", values[i]);
    if (!good.ok() && values.size() == 1) {
      return Refuse(
          400, absl::StrCat(good.message(), " (lines of JSON need Content-Type: ", kLines, ")"));
    }
    if (!good.ok()) return Refuse(AtRecord(i, values.size(), good));
    ProducerRecord record = {.value = values[i], .headers = wishes->headers.view()};
    if (!wishes->key.empty()) {
      absl::StatusOr<std::string> key = FindKey(values[i], wishes->key);
      if (!key.ok()) return Refuse(AtRecord(i, values.size(), key.status()));
      keys[i] = *std::move(key);
      record.key = keys[i];
    }
    records.push_back(record);
  }
  const absl::StatusOr<Topic> topic = OpenToAppend(engine, name, num_partitions);
  return topic.ok() ? AppendAll(records, *topic) : Refuse(topic.status());
}

// A sender that can be told nothing but an address has the token in it, as a password:
// https://events:TOKEN@shop.example/topics/clicks.
bool KnowsToken(const net::HttpRequest& head, const std::string& token) {
  constexpr absl::string_view kBearer = "bearer ";
  const std::string* const given = head.Header("authorization");
  if (given == nullptr) return false;
  if (const auto login = net::ParseBasic(*given)) return IsSameSecret(login->second, token);
  return absl::StartsWithIgnoreCase(*given, kBearer) &&
         IsSameSecret(given->substr(kBearer.size()), token);
}

// Lets in who knows the token, also from web pages of other servers: their browser does not know it
// unless they do.
void Guard(const std::string& token, std::vector<net::HttpRoute>* routes) {
  net::HttpRoute& post = routes->back();
  post.headers = {{"Access-Control-Allow-Origin", "*"}};
  post.refuse = [token](const net::HttpRequest& head) -> std::optional<net::HttpAnswer> {
    if (KnowsToken(head, token)) return std::nullopt;
    net::HttpAnswer refusal =
        Refuse(401, "this topic needs its token: Authorization: Bearer TOKEN");
    refusal.headers = {{"WWW-Authenticate", "Bearer"}};
    return refusal;
  };
  // A browser asks first whether a page may send these headers.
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
                                        int32_t num_partitions, const Acls* acls, net::Loop* loop) {
  std::vector<net::HttpRoute> routes;
  for (const auto& [topic, token] : tokens) {
    const bool has_token = !token.empty();
    const auto append = [=, name = topic](net::HttpRequest request, net::HttpReply reply) {
      const Principal who = {request.user, request.host};
      if (!has_token && !acls->Allow(who, AclOperation::kWrite, AclResource::kTopic, name)) {
        return reply(Refuse(403, "this user may not Write to topic " + name));
      }
      loop->RunBlocking([=, request = std::move(request), reply = std::move(reply)]() mutable {
        reply(AppendEvents(request, engine, name, num_partitions));
      });
    };
    routes.push_back({"POST", "/topics/" + topic, append, kMaxAppendBytes});
    if (has_token) Guard(token, &routes);
  }
  return routes;
}

}  // namespace eventlog::inline v1::kafka
