// The HTTP sinks link with all their dependencies. Without a bucket no request is sent.
#include "eventlog/eventlog.h"
#include "eventlog/s3_sink.h"

int main() {
  auto log = eventlog::Log::Open({.memory = true});
  if (!log.ok()) return 1;
  const auto archive =
      eventlog::Connector::Start(*log, eventlog::S3Sink({}), {.name = "a", .topics = {"t"}});
  return absl::IsInvalidArgument(archive.status()) ? 0 : 1;
}
