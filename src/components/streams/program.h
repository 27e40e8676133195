// What all tasks of a program share. It does not change while one runs.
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
