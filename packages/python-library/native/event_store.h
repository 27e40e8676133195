// Binds EventStore and its commands.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindEventStore(nb::module_& module);

}  // namespace eventlog::python
