// Lets a test wait until a topic has a given number of records.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "engine/engine.h"
#include "test_broker/control/waits.h"

namespace eventlog::inline v1::kafka {

// The topic has at least `count` committed records. The message on timeout has a sample of the
// records that exist. Requires a memory log.
WaitCondition RecordCountCondition(const std::shared_ptr<internal::Engine>& engine,
                                   const std::string& topic, int64_t count);

}  // namespace eventlog::inline v1::kafka
