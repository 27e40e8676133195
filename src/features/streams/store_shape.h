// The shape of a state store is a text description of its kind, key type and value type. It is
// saved in the metadata of each offset commit. A modified application can then detect that it would
// misinterpret the stored entries.
#pragma once

#include <string>
#include <string_view>

#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

std::string ShapeOf(const StoreSpec& store);
// Returns whether a store that was written with `shape` can be read by an application that expects
// the shape `other`.
bool AreCompatible(std::string_view shape, std::string_view other);

}  // namespace eventlog::inline v1::streams_internal
