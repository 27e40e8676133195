#include "event_store/store_identity.h"

#include <algorithm>
#include <charconv>

#include "event_store/validation.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::string_view kImportConfig = "kafka.eventlog.import";  // "<head>:<ID>"
constexpr std::size_t kMaxStoreIdBytes = 64;

}  // namespace

absl::StatusOr<StoreIdentity> IdentityOf(Store* store) {
  EVENTLOG_RETURN_IF_ERROR(store->topic().EndOffset());  // fails if the store was deleted
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, store->log().DescribeTopic(store->name()));
  StoreIdentity identity = {.id = store->id()};
  for (const auto& [key, value] : topic.options.configs) {
    const std::size_t colon = value.find(':');
    if (key != kImportConfig || colon == std::string::npos) continue;
    std::from_chars(value.data(), value.data() + colon, identity.imported_head);
    identity.has_unknown_origin = colon + 1 == value.size();
    if (!identity.has_unknown_origin) identity.id = value.substr(colon + 1);
  }
  return identity;
}

absl::Status CheckStoreId(std::string_view id) {
  const bool is_text =
      std::ranges::all_of(id, [](char c) { return c > ' ' && c <= '~' && c != ':'; });
  if (is_text && id.size() <= kMaxStoreIdBytes) return absl::OkStatus();
  return Invalid(
      fmt::format("{} is not the ID of a store", Quoted(id.substr(0, kMaxStoreIdBytes))));
}

absl::Status RecordImport(Store* store, std::string_view id, int64_t head) {
  return store->log().AlterTopic(
      store->name(), {.configs = {{std::string(kImportConfig), fmt::format("{}:{}", head, id)}}});
}

}  // namespace eventlog::inline v1::event_store_internal
