// Bindings that read and commit records. _consumer.py serializes the calls.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindConsumer(nb::module_& module);

}  // namespace eventlog::python
