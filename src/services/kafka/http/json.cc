#include "kafka/http/json.h"

#include "eventlog/errors.h"

namespace eventlog::inline v1::kafka {
namespace {

using AnyJson = nlohmann::json;

// Serializes the JSON. Invalid UTF-8, which may come from clients, becomes replacement characters.
std::string ToText(const AnyJson& json) {
  return json.dump(-1, ' ', false, AnyJson::error_handler_t::replace);
}

int HttpStatusOf(const absl::Status& error) {
  if (ReasonOf(error) == ErrorReason::kRecordTooLarge) return 413;
  if (ReasonOf(error) == ErrorReason::kGroupActive) return 409;
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument:
      return 400;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kAlreadyExists:
      return 409;
    default:
      return 503;
  }
}

}  // namespace

net::HttpResponse Done(const AnyJson& answer) { return {200, ToText(answer)}; }

net::HttpResponse Refuse(int status, const std::string& why) {
  return {status, ToText({{"error", why}})};
}

net::HttpResponse Refuse(const absl::Status& error) {
  return Refuse(HttpStatusOf(error), std::string(error.message()));
}

}  // namespace eventlog::inline v1::kafka
