// The operations of eventlog's driver. benchmarks/logs/log_drivers.py describes them.
#pragma once

#include "absl/time/time.h"
#include "eventlog/event_store.h"
#include "eventlog/eventlog.h"
#include "job.h"

namespace eventlog::logs {

inline constexpr char kTopic[] = "records";

// throughput.cc
void AppendRecords(const Job& job, const Topic& topic);
void Replay(const Job& job, Log& log);

// latency.cc
void Send(const Job& job, const Topic& topic);
void Receive(const Job& job, Log& log, absl::Duration spin);

// commands.cc
void ExecuteCommands(const Job& job, const EventStore& store);

}  // namespace eventlog::logs
