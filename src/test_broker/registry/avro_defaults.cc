#include "test_broker/registry/avro_defaults.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

class DefaultChecker {
 public:
  explicit DefaultChecker(const std::vector<AvroType>& types) : types_(types) {}

  // Results are cached, because nested unions of records would otherwise take exponential time.
  bool Check(std::size_t type, const nlohmann::json& value) {
    const auto [known, is_new] = results_.try_emplace({type, &value});
    if (is_new) known->second = CheckUncached(types_[type], value);
    return known->second;
  }

 private:
  bool CheckUncached(const AvroType& type, const nlohmann::json& value) {
    if (type.kind == "null") return value.is_null();
    if (type.kind == "boolean") return value.is_boolean();
    if (type.kind == "int") return Fits<int32_t>(value);
    if (type.kind == "long") return Fits<int64_t>(value);
    if (type.kind == "float" || type.kind == "double") return value.is_number();
    if (type.kind == "union") {
      return std::any_of(type.parts.begin(), type.parts.end(),
                         [&](std::size_t branch) { return Check(branch, value); });
    }
    if (type.kind == "array" || type.kind == "map") {
      return (type.kind == "array" ? value.is_array() : value.is_object()) &&
             std::all_of(value.begin(), value.end(),
                         [&](const nlohmann::json& each) { return Check(type.parts[0], each); });
    }
    if (type.kind != "record") return value.is_string();
    return value.is_object() &&
           std::all_of(type.fields.begin(), type.fields.end(), [&](const AvroType::Field& field) {
             const auto found = value.find(field.name);
             return found == value.end() ? field.has_default : Check(field.type, *found);
           });
  }

  const std::vector<AvroType>& types_;
  std::map<std::pair<std::size_t, const nlohmann::json*>, bool> results_;
};

}  // namespace

bool IsValidDefault(const std::vector<AvroType>& types, std::size_t type,
                    const nlohmann::json& value) {
  // JSON has no literal for NaN or infinity, so floating-point defaults can be strings.
  if (value.is_string() && (types[type].kind == "float" || types[type].kind == "double")) {
    double number = 0;
    return absl::SimpleAtod(value.get<std::string>(), &number);
  }
  return DefaultChecker(types).Check(type, value);
}

}  // namespace eventlog::inline v1::kafka
