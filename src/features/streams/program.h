// The state that all tasks of an application share. It does not change while a task is running.
#pragma once

#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/global_tables.h"
#include "streams/plan.h"

namespace eventlog::inline v1::streams_internal {

struct Program {
  const Topology& topology;
  const StreamsOptions& options;
  Log* const log;
  const LogOptions& log_options;
  Plan plan = {};
  GlobalTables globals = {};
};

}  // namespace eventlog::inline v1::streams_internal
