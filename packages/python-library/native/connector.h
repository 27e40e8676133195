// The calls with which the outbox and the inbox hold a name, and store and resume a position.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindConnector(nb::module_& module);

}  // namespace eventlog::python
