// Validates the default values of Avro record fields.
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <vector>

#include "test_broker/registry/avro_schema.h"

namespace eventlog::inline v1::kafka {

// Whether Java's Avro 1.12 accepts `value` as the default of a field of type `types[type]`. It is
// less strict than the specification: any string is accepted for an enum or a fixed.
bool IsValidDefault(const std::vector<AvroType>& types, std::size_t type,
                    const nlohmann::json& value);

}  // namespace eventlog::inline v1::kafka
