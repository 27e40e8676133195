// Input: a flag byte and a catalog. Flag bit 0 fixes the checksums, and bit 1 makes the length in
// the header match the body. With bit 2, the rest is not a file but a list of catalog changes, each
// preceded by a length byte.
#include <algorithm>
#include <string>

#include "base/checksum.h"
#include "catalog/topic_config.h"
#include "format/catalog_file.h"
#include "format/growth_history.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

void MakeGood(std::string* file, bool lengths) {
  if (file->size() < internal::kCatalogHeaderBytes) return;
  if (lengths) {
    const std::size_t body_bytes = file->size() - internal::kCatalogHeaderBytes;
    internal::StoreLe(file->data() + 32, static_cast<uint32_t>(body_bytes));
  }
  FixChecksums(file, internal::kCatalogFormat, 0, 40);
}

// Returns a catalog of two topics, followed by these changes with valid checksums.
std::string WithChanges(std::string_view input) {
  internal::CatalogRoom room;
  const internal::CatalogFile catalog = {
      .next_topic_id = 3, .topics = {{.id = 1, .name = "a"}, {.id = 2, .name = "b"}}};
  std::string file =
      EncodeCatalogWithRoom(catalog, static_cast<uint32_t>(13 * input.size()), &room);
  while (!input.empty()) {
    const std::size_t size = std::min<std::size_t>(Take<uint8_t>(&input), input.size());
    std::string change;
    internal::AppendString(&change, input.substr(0, size));
    input.remove_prefix(std::min(size, input.size()));
    room.last_hash = internal::Hash64(change, room.last_hash);
    internal::AppendLe(&change, room.last_hash);
    file.replace(static_cast<std::size_t>(room.next), change.size(), change);
    room.next += std::ssize(change);
  }
  return file;
}

// Checks that configs which parse successfully survive a round trip through their stored form.
void CheckConfigs(const internal::CatalogTopic& topic) {
  for (const auto& [key, text] : topic.configs) {  // any value can serve as a growth history
    internal::CatalogTopic grown = {.configs = {{std::string(internal::kGrowthHistoryKey), text}}};
    const auto history = GrowthHistoryOf(grown);
    SetGrowthHistory(history, &grown);
    EVENTLOG_ASSERT(history.empty() || GrowthHistoryOf(grown).back() == history.back());
  }
  const auto config = internal::FromConfigPairs(topic.partitions, topic.configs);
  if (!config.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(config.status()));
    return;
  }
  const auto again = internal::FromConfigPairs(config->partitions, ToConfigPairs(*config));
  EVENTLOG_ASSERT(again.ok() && *again == *config);
}

}  // namespace

FUZZ_TARGET(catalog) {
  const auto how = Take<uint8_t>(&input);
  std::string file = (how & 4) != 0 ? WithChanges(input) : std::string(input);
  if ((how & 5) == 1) MakeGood(&file, (how & 2) != 0);
  const auto catalog = WithBudget(16 * file.size(), [&] { return internal::DecodeCatalog(file); });
  if (!catalog.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(catalog.status()));
    return Outcome::kRejected;
  }
  const std::string again = EncodeCatalog(*catalog);
  const bool has_room = internal::LoadLe<uint16_t>(file.data() + 4) == 3;
  EVENTLOG_ASSERT(has_room ? internal::DecodeCatalog(again).value() == *catalog : again == file);
  for (const internal::CatalogTopic& topic : catalog->topics) {
    EVENTLOG_ASSERT(topic.id >= 0 && topic.id < catalog->next_topic_id && topic.partitions > 0);
    CheckConfigs(topic);
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
