// Collects the validation errors in the options of a call, so that one Status lists all of them.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

class ValidationErrors {
 public:
  void Add(std::string_view text) {
    if (!text_.empty()) text_ += "; ";
    text_ += text;
  }
  // Adds the text if the condition does not hold.
  void Require(bool condition, std::string_view text) {
    if (!condition) Add(text);
  }
  // Returns OK if there are no errors. Otherwise returns InvalidArgument (kInvalidOption), with a
  // message such as "LogOptions: first error; second error".
  absl::Status Check(std::string_view options_name) const {
    if (text_.empty()) return absl::OkStatus();
    return MakeError(ErrorReason::kInvalidOption, fmt::format("{}: {}", options_name, text_));
  }

 private:
  std::string text_;
};

}  // namespace eventlog::inline v1::internal
