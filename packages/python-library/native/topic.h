// Appends to a topic, at once or through a producer, and lookups by key.
#pragma once

#include "calls.h"

namespace eventlog::python {

void BindTopic(nb::module_& module);

}  // namespace eventlog::python
