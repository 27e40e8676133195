#include "streams/store_shape.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Separator between the three fields of a store's description: entry kind, key type and value type.
constexpr char kBetween[] = ", ";
// The type name that is compatible with every type. It is used for types whose encoding may change
// between application versions, which must then still read the old encoding.
constexpr std::string_view kAnyType = "any";

// Describes the kind of entries in the store, such as "5m windows". The text is short because every
// offset commit includes it.
std::string KindOf(const StoreSpec& store) {
  const std::string size = absl::FormatDuration(store.size);
  switch (store.kind) {
    case StoreKind::kTable:
    case StoreKind::kKeyValue:
      break;
    case StoreKind::kWindow:
      if (store.size == absl::ZeroDuration()) return "windows";
      if (store.advance == absl::ZeroDuration()) return size + " sliding windows";
      if (store.advance == store.size) return size + " windows" + store.origin;
      return fmt::format("{} windows every {}{}", size, absl::FormatDuration(store.advance),
                         store.origin);
    case StoreKind::kSession:
      return size + " sessions";
    case StoreKind::kJoin:
      return "records";
    case StoreKind::kHeldKeys:
    case StoreKind::kHeldRecords:
      return "held";
  }
  return "entries";
}

}  // namespace

std::string ShapeOf(const StoreSpec& store) {
  const auto name = [](std::string_view type) { return type.empty() ? kAnyType : type; };
  return absl::StrCat(KindOf(store), kBetween, internal::ToAbsl(name(store.types.key)), kBetween,
                      internal::ToAbsl(name(store.types.value)));
}

bool AreCompatible(std::string_view shape, std::string_view other) {
  const std::vector<std::string> parts = absl::StrSplit(internal::ToAbsl(shape), kBetween);
  const std::vector<std::string> others = absl::StrSplit(internal::ToAbsl(other), kBetween);
  return std::equal(parts.begin(), parts.end(), others.begin(), others.end(),
                    [](const std::string& one, const std::string& two) {
                      return one == two || one == kAnyType || two == kAnyType;
                    });
}

}  // namespace eventlog::inline v1::streams_internal
