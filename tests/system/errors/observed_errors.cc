#include "system/errors/observed_errors.h"

#include <cctype>

#include "support/catch.h"

namespace eventlog::test {
namespace {

// Converts "NOT_FOUND" to "NotFound".
std::string CamelCase(std::string_view words) {
  std::string name;
  bool capital = true;
  for (const char c : words) {
    if (c != '_') {
      const auto byte = static_cast<unsigned char>(c);
      name += static_cast<char>(capital ? std::toupper(byte) : std::tolower(byte));
    }
    capital = c == '_';
  }
  return name;
}

std::string CodeName(const absl::Status& status) {
  return CamelCase(absl::StatusCodeToString(status.code()));
}

std::string ReasonNameOf(const absl::Status& status) {
  return "k" + CamelCase(ErrorReasonName(ReasonOf(status)));
}

}  // namespace

void ObservedErrors::Expect(const std::string& method, ErrorReason reason,
                            const absl::Status& status) {
  INFO(method << " should return " << ErrorReasonName(reason) << ", and returned " << status);
  CHECK(ReasonOf(status) == reason);
  given_[method].insert(CodeName(status));
  given_[method].insert(ReasonNameOf(status));
}

void ObservedErrors::Expect(const std::string& method, absl::StatusCode code,
                            const absl::Status& status) {
  INFO(method << " should return " << absl::StatusCodeToString(code) << ", and returned "
              << status);
  CHECK(status.code() == code);
  given_[method].insert(CodeName(status));
  if (ReasonOf(status) != ErrorReason::kNone) given_[method].insert(ReasonNameOf(status));
}

void ObservedErrors::Note(const std::string& method, const std::string& code,
                          const std::string& reason) {
  given_[method].insert(code);
  if (!reason.empty()) given_[method].insert(reason);
}

}  // namespace eventlog::test
