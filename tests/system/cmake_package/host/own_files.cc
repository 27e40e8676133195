// A program with its own FileSystem, whose class may have no type information.
#include "eventlog/eventlog.h"
#include "support/forwarding_files.h"

int main() {
  eventlog::test::ForwardingFiles files(eventlog::FileSystem::Posix());
  auto log = eventlog::Log::Open({.directory = "data", .file_system = &files});
  if (!log.ok()) return 1;
  const auto topic = log->OpenTopic("t");
  return topic.ok() && topic->Append({.value = "x"}).ok() && log->Backup("copy").ok() ? 0 : 2;
}
