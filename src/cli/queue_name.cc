#include "cli/queue_name.h"

#include <utility>

#include "base/did_you_mean.h"
#include "base/error.h"
#include "cli/table.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::cli {
namespace {

absl::StatusOr<inspect::StoredLog::Queues> ReadAllQueues(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::Read(FileSystem::Posix(), directory));
  return log.ReadQueues();
}

}  // namespace

absl::StatusOr<std::string> GroupOfQueue(const std::string& directory, const std::string& name) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, ReadAllQueues(directory));
  for (const std::string& group : {name, name + ".workers", "django." + name + ".workers"}) {
    if (queues.contains(group)) return group;
  }
  return name;
}

absl::StatusOr<std::vector<inspect::StoredLog::QueueState>> ReadQueue(const std::string& directory,
                                                                      const std::string& group,
                                                                      std::string_view hint) {
  EVENTLOG_ASSIGN_OR_RETURN(auto queues, ReadAllQueues(directory));
  if (const auto found = queues.find(group); found != queues.end()) return std::move(found->second);
  return internal::MakeError(ErrorReason::kUnknownGroup,
                             fmt::format("unknown queue {}{}{}", group, hint,
                                         internal::DidYouMean(group, NamesOf(queues))));
}

}  // namespace eventlog::inline v1::cli
