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

// Removes the text up to the next space, and returns it.
std::string_view TakeWord(std::string_view* text) {
  const std::string_view word = text->substr(0, text->find(' '));
  text->remove_prefix(std::min(text->size(), word.size() + 1));
  return word;
}

ReplicaStatus::Member ParseMember(std::string_view text) {
  return {TakeWord(&text) == "1", TakeWord(&text) == "1", ToNumber(TakeWord(&text)),
          std::string(text)};
}

}  // namespace

std::string ReplicaStatusPath(const std::string& log_directory) {
  return ReplicaDirectory(log_directory) + "/status";
}

std::string ToText(const ReplicaStatus& status) {
  std::string text = fmt::format(
      "leads {:d}\nleader {}\nepoch {}\nin_sync {}\nlag_ms {}\nwritten_ms {}\nproblem {}\n"
      "last_error {}\ninterval_ms {}\nmin_in_sync {}\ndegraded {}\n",
      status.leads, status.leader, status.epoch, status.in_sync, status.lag_ms, status.written_ms,
      OnOneLine(status.problem), OnOneLine(status.last_error), status.interval_ms,
      status.min_in_sync, OnOneLine(status.degraded));
  for (const ReplicaStatus::Member& member : status.members) {
    text += fmt::format("member {:d} {:d} {} {}\n", member.is_leader, member.is_in_sync,
                        member.lag_ms, OnOneLine(member.name));
  }
  return text;
}

ReplicaStatus ParseReplicaStatus(std::string_view text) {
  ReplicaStatus status;
  while (!text.empty()) {
    std::string_view value = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), value.size() + 1));
    const std::string_view name = TakeWord(&value);
    if (name == "leads") status.leads = value == "1";
    if (name == "leader") status.leader = value;
    if (name == "epoch") status.epoch = ToNumber(value);
    if (name == "in_sync") status.in_sync = ToNumber(value);
    if (name == "lag_ms") status.lag_ms = ToNumber(value);
    if (name == "written_ms") status.written_ms = ToNumber(value);
    if (name == "interval_ms") status.interval_ms = ToNumber(value);
    if (name == "problem") status.problem = value;
    if (name == "last_error") status.last_error = value;
    if (name == "min_in_sync") status.min_in_sync = ToNumber(value);
    if (name == "degraded") status.degraded = value;
    if (name == "member") status.members.push_back(ParseMember(value));
  }
  return status;
}

}  // namespace eventlog::inline v1::internal
