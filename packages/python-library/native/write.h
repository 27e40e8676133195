// Bindings for atomic writes of records, offset commits and job acknowledgements.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "calls.h"
#include "eventlog/log.h"
#include "records.h"

namespace eventlog::python {

// The expected version of a key that a Write depends on.
struct Expectation {
  Expectation(const Topic& its_topic, nb::handle its_key, nb::handle its_version)
      : topic(its_topic), key(its_key, "a key"), version(ToVersion(its_version)) {}

  Topic topic;
  Bytes key;
  int64_t version;
};

using Appends = std::vector<std::pair<const Topic*, const Draft*>>;
using Expectations = std::vector<const Expectation*>;
// Copies them into the batch. Needs no GIL.
void AddTo(WriteBatch* batch, const Appends& appends, const Expectations& expectations);

void BindWrite(nb::module_& module);

}  // namespace eventlog::python
