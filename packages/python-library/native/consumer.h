// Reads records, and commits those that are done. _consumer.py lets in one call at a time.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindConsumer(nb::module_& module);

}  // namespace eventlog::python
