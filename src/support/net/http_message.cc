#include "net/http_message.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "net/http_parser.h"

namespace eventlog::inline v1::net {
namespace {

// Matches the path against the route, and stores the segment for each * in the request's `names`.
bool Matches(const HttpRoute& candidate, HttpRequest* request) {
  std::string_view route = candidate.path;
  std::string_view path = request->path;
  if (candidate.allows_trailing_slash && path.ends_with('/')) path.remove_suffix(1);
  request->names.clear();
  for (std::size_t star = 0; (star = route.find('*')) != std::string_view::npos;) {
    if (!path.starts_with(route.substr(0, star))) return false;
    path.remove_prefix(star);
    route.remove_prefix(star + 1);
    const std::string_view name = path.substr(0, path.find('/'));
    path.remove_prefix(name.size());
    auto decoded = DecodePercent(name);
    if (name.empty() || !decoded.has_value()) return false;
    request->names.push_back(*std::move(decoded));
  }
  return path == route;
}

}  // namespace

const std::string* HttpRequest::Header(std::string_view header) const {
  const auto found = std::find_if(headers.begin(), headers.end(),
                                  [header](const auto& each) { return each.first == header; });
  return found == headers.end() ? nullptr : &found->second;
}

HttpResponse HttpError(int status, std::string_view why) {
  return {status, absl::StrCat(R"({"error":")", internal::ToAbsl(why), R"("})")};
}

std::optional<std::pair<std::string, std::string>> ParseBasic(std::string_view authorization) {
  constexpr std::string_view kBasic = "basic ";
  std::string decoded;
  if (!absl::StartsWithIgnoreCase(internal::ToAbsl(authorization), internal::ToAbsl(kBasic)) ||
      !absl::Base64Unescape(internal::ToAbsl(authorization.substr(kBasic.size())), &decoded)) {
    return std::nullopt;
  }
  const std::size_t colon = decoded.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return std::pair(decoded.substr(0, colon), decoded.substr(colon + 1));
}

HttpErrorFormat FindErrorFormat(const std::vector<HttpRoute>& routes, std::string_view path) {
  const auto first_segment = [](std::string_view of) { return of.substr(0, of.find('/', 1)); };
  for (const HttpRoute& route : routes) {
    if (first_segment(route.path) == first_segment(path)) return route.error_format;
  }
  return HttpError;
}

const HttpRoute* FindRoute(const std::vector<HttpRoute>& routes, HttpRequest* request,
                           HttpResponse* refusal) {
  const std::string method = request->method == "HEAD" ? "GET" : request->method;
  std::vector<std::string> methods;  // methods allowed for this path
  std::vector<std::string> all;
  for (const HttpRoute& route : routes) {
    if (route.method.empty()) continue;
    all.push_back(route.method + " " + route.path);
    if (!Matches(route, request)) continue;
    if (route.method == method) return &route;
    methods.push_back(route.method);
    if (route.method == "GET") methods.emplace_back("HEAD");
  }
  const HttpErrorFormat error = FindErrorFormat(routes, request->path);
  if (methods.empty()) {
    *refusal = error(404, "no such path; the available routes are " + absl::StrJoin(all, ", "));
    return nullptr;
  }
  const std::string allowed = absl::StrJoin(methods, ", ");
  *refusal = error(405, "method not allowed; this path accepts " + allowed);
  refusal->headers = {{"Allow", allowed}};
  return nullptr;
}

}  // namespace eventlog::inline v1::net
