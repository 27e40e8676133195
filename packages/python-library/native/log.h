// An open log. What is made of it keeps its Python object alive, and so the clock.
#pragma once

#include <memory>

#include "calls.h"
#include "eventlog/log.h"
#include "eventlog/testing/manual_clock.h"

namespace eventlog::python {

struct OpenLog {
  std::unique_ptr<ManualClock> clock;  // null: the system's
  Log log;
};

void BindLog(nb::module_& module);

}  // namespace eventlog::python
