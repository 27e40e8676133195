// compiles
#include <type_traits>
#include <vector>

#include "eventlog/serde.h"

// An application's own encoding for every type, such as JSON, replaces the defaults.
template <typename T>
struct eventlog::Serde {
  static void Serialize(const T& value, std::string* out);
  static absl::StatusOr<T> Deserialize(std::string_view bytes);
};

using List = std::vector<int>;
static_assert(eventlog::Serializable<int*>);
static_assert(std::is_same_v<eventlog::SerdeFor<List>, eventlog::Serde<List>>);
