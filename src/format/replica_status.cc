#include "format/replica_status.h"

#include <algorithm>
#include <charconv>

#include "fmt/format.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {
namespace {

int64_t ToNumber(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string OnOneLine(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

}  // namespace

std::string ReplicaStatusPath(const std::string& log_directory) {
  return ReplicaDirectory(log_directory) + "/status";
}

std::string ToText(const ReplicaStatus& status) {
  return fmt::format(
      "leads {:d}\nleader {}\nepoch {}\nin_sync {}\nlag_ms {}\nwritten_ms {}\nproblem {}\n"
      "last_error {}\ninterval_ms {}\n",
      status.leads, status.leader, status.epoch, status.in_sync, status.lag_ms, status.written_ms,
      OnOneLine(status.problem), OnOneLine(status.last_error), status.interval_ms);
}

ReplicaStatus ParseReplicaStatus(std::string_view text) {
  ReplicaStatus status;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const std::size_t space = std::min(line.find(' '), line.size());
    const std::string_view name = line.substr(0, space);
    const std::string_view value = line.substr(std::min(space + 1, line.size()));
    if (name == "leads") status.leads = value == "1";
    if (name == "leader") status.leader = value;
    if (name == "epoch") status.epoch = ToNumber(value);
    if (name == "in_sync") status.in_sync = ToNumber(value);
    if (name == "lag_ms") status.lag_ms = ToNumber(value);
    if (name == "written_ms") status.written_ms = ToNumber(value);
    if (name == "interval_ms") status.interval_ms = ToNumber(value);
    if (name == "problem") status.problem = value;
    if (name == "last_error") status.last_error = value;
  }
  return status;
}

}  // namespace eventlog::inline v1::internal
