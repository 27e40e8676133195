// An open log. Objects created from it keep its Python object alive, and with it the clock.
#pragma once

#include <memory>

#include "calls.h"
#include "eventlog/log.h"
#include "eventlog/testing/manual_clock.h"

namespace eventlog::python {

struct OpenLog {
  std::unique_ptr<ManualClock> clock;  // null: the system clock
  Log log;
};

void BindLog(nb::module_& module);

}  // namespace eventlog::python
