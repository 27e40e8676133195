// eventlog's driver. All options are the defaults, except those that define a row.
#include "operations.h"

namespace eventlog::logs {
namespace {

// Called after the operation, because only an append reveals whether the arena is usable.
void CheckSettings(const Job& job, const Log& log) {
  const TopicDescription topic = Must(log.DescribeTopic(kTopic));
  Require(topic.options.durability == (job.durable ? Durability::kDisk : Durability::kProcess),
          "the topic does not have the requested durability");
  if (!topic.no_arena.empty()) Fail("appends bypassed the arena: " + topic.no_arena);
}

// A new log's journal grows to its working size, and writes each new block twice until then. Each
// append uses one block.
void GrowJournal(Log& log) {
  const Topic topic = Must(log.OpenTopic("warm-up"));
  for (int64_t block = 0; block < LogTuning().journal_bytes / 4096; ++block)
    Must(topic.Append({.value = ""}));
}

void RunOnTopic(const Job& job, Log& log) {
  const Durability durability = job.durable ? Durability::kDisk : Durability::kProcess;
  const Topic topic = Must(log.OpenTopic(kTopic, {.durability = durability}));
  if (job.operation == "append" || job.operation == "fill") {
    if (job.durable) GrowJournal(log);
    AppendRecords(job, topic);
  } else if (job.operation == "replay") {
    Replay(job, log);
  } else if (job.operation == "send") {
    Require(log.is_owner(), "the sender must own the log");
    Send(job, topic);
  } else if (job.operation == "receive-blocking") {
    Receive(job, log, absl::ZeroDuration());
  } else if (job.operation == "receive-spinning") {
    Receive(job, log, absl::InfiniteDuration());
  } else {
    Fail("unknown operation: " + job.operation);
  }
}

void Run(const Job& job) {
  const bool shared = job.operation == "send" || job.operation.starts_with("receive-");
  Log log = Must(Log::Open({.directory = job.directory, .shared = shared}));
  if (job.operation == "commands") {
    ExecuteCommands(job, Must(EventStore::Open(log, kTopic)));
  } else {
    RunOnTopic(job, log);
  }
  CheckSettings(job, log);
  Must(log.Close());
}

}  // namespace
}  // namespace eventlog::logs

int main(int argc, char** argv) { eventlog::logs::Run(eventlog::logs::ParseJob(argc, argv)); }
