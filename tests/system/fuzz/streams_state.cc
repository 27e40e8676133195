// Input: a selector (u8) and bytes that a streams application reads from a log: a changelog key for
// each StoreKind, the metadata of a committed offset, a struct, the state of an operator, or a
// block of staged records.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include "eventlog/serde.h"
#include "eventlog/streams/internal/grouped_table.h"
#include "streams/changelog_key.h"
#include "streams/commit_metadata.h"
#include "streams/operator_state.h"
#include "streams/staged_block.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

using streams_internal::StoreKind;

struct Sale {
  std::string shop = {};
  int64_t cents = 0;
  bool paid = false;
};

constexpr StoreKind kStoreKinds[] = {StoreKind::kTable, StoreKind::kKeyValue, StoreKind::kWindow,
                                     StoreKind::kSession, StoreKind::kJoin};

Outcome ReadKey(StoreKind kind, std::string_view key) {
  const auto found = WithBudget(4 * key.size() + 100,
                                [&] { return streams_internal::FromChangelogKey(kind, key); });
  if (!found.has_value()) return Outcome::kRejected;
  // Window entries always get the sequence number 0, whatever the changelog key contains.
  const std::size_t kept = kind == StoreKind::kWindow ? key.size() - sizeof(int32_t) : key.size();
  EVENTLOG_ASSERT(ToChangelogKey(kind, *found).substr(0, kept) == key.substr(0, kept));
  if (kind == StoreKind::kJoin) return Outcome::kDecoded;
  EVENTLOG_ASSERT(FromTableKey(kind, ToTableKey(kind, *found)) == *found);
  return Outcome::kDecoded;
}

Outcome ReadMetadata(std::string_view text) {
  const auto metadata = WithBudget(40 * text.size() + 1000,
                                   [&] { return streams_internal::DecodeCommitMetadata(text); });
  const auto again = streams_internal::DecodeCommitMetadata(EncodeCommitMetadata(metadata));
  EVENTLOG_ASSERT(again.stream_time == metadata.stream_time && again.times == metadata.times &&
                  again.shapes == metadata.shapes);
  const bool is_empty = metadata.times.empty() && metadata.shapes.empty();
  return is_empty ? Outcome::kRejected : Outcome::kDecoded;
}

// Checks that any decoded state survives a round trip.
Outcome ReadOperatorState(std::size_t what, std::string_view bytes) {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  const std::size_t budget = 40 * bytes.size() + 1000;
  if (what == 0) {
    const auto item = WithBudget(budget, [&] { return DecodeHeld(bytes); });
    if (!item.ok()) return Outcome::kRejected;
    const auto again = DecodeHeld(EncodeHeld(item->held, item->headers.view()));
    EVENTLOG_ASSERT(again.ok() && again->held.value == item->held.value &&
                    again->headers.view().size() == item->headers.view().size());
  } else if (what == 1) {
    const auto values = WithBudget(budget, [&] { return DecodeUnjoined(bytes); });
    if (!values.ok()) return Outcome::kRejected;
    EVENTLOG_ASSERT(*DecodeUnjoined(EncodeUnjoined(true, *values)) == *values);
  } else if (what == 2) {
    using Changed = Serde<streams_internal::Change<std::string>>;
    const auto change = WithBudget(budget, [&] { return Changed::Deserialize(bytes); });
    if (!change.ok()) return Outcome::kRejected;
    const auto again = Changed::Deserialize(ToBytes(*change));
    EVENTLOG_ASSERT(again.ok() && again->added == change->added &&
                    again->removed == change->removed);
  } else {
    return ReadKey(StoreKind::kHeldRecords, bytes);
  }
  return Outcome::kDecoded;
}

Outcome ReadStagedBlock(std::string_view bytes) {
  const auto block = WithBudget(60 * bytes.size() + 1000,
                                [&] { return streams_internal::DecodeStagedBlock(bytes); });
  if (!block.ok()) return Outcome::kRejected;
  std::string again = streams_internal::BeginStagedBlock(block->topic, block->topic_id);
  for (const Record& record : block->records) streams_internal::AppendToStagedBlock(record, &again);
  EVENTLOG_ASSERT(again.size() == bytes.size());
  return Outcome::kDecoded;
}

}  // namespace
}  // namespace eventlog::test

template <>
struct eventlog::Serde<eventlog::test::Sale>
    : eventlog::MembersSerde<&eventlog::test::Sale::shop, &eventlog::test::Sale::cents,
                             &eventlog::test::Sale::paid> {};

namespace eventlog::test {

FUZZ_TARGET(streams_state) {
  const std::size_t what = Take<uint8_t>(&input);
  if (what < std::size(kStoreKinds)) return ReadKey(kStoreKinds[what], input);
  if (what == std::size(kStoreKinds)) return ReadMetadata(input);
  constexpr std::size_t kStruct = std::size(kStoreKinds) + 1;
  if (what > kStruct && what <= kStruct + 4) return ReadOperatorState(what - kStruct - 1, input);
  if (what == kStruct + 5) return ReadStagedBlock(input);
  const auto sale =
      WithBudget(4 * input.size() + 1000, [&] { return Serde<Sale>::Deserialize(input); });
  if (!sale.ok()) return Outcome::kRejected;
  const auto again = Serde<Sale>::Deserialize(ToBytes(*sale));
  EVENTLOG_ASSERT(again.ok() && again->shop == sale->shop && again->cents == sale->cents &&
                  again->paid == sale->paid);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
