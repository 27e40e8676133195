#include "engine/append/write_kind.h"

#include <algorithm>
#include <string>

#include "eventlog/dead_letter.h"
#include "format/catalog_file.h"
#include "format/record.h"
#include "group/offset_store.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

SpaceNeed SpaceNeedOf(absl::Span<const WritePart> parts) {
  const auto is_dead_letter = [](const ProducerRecord& record) {
    return record.headers.Last(DeadLetter::kTopic).has_value();
  };
  bool acknowledges_jobs = false;
  bool has_new_records = false;
  int64_t bytes = 0;
  for (const WritePart& part : parts) {
    const std::string& topic = part.partition->name().topic;
    acknowledges_jobs = acknowledges_jobs || topic == kShareStateTopic;
    if (topic == kShareStateTopic || topic == kConsumerOffsetsTopic) continue;
    bytes += static_cast<int64_t>(MaxEncodedBytes(part.records));
    const bool is_outcome = IsReservedTopic(topic) ||
                            std::all_of(part.records.begin(), part.records.end(), is_dead_letter);
    has_new_records = has_new_records || !is_outcome;
  }
  if (has_new_records && !acknowledges_jobs) return {WriteKind::kRecords};
  return {bytes == 0 ? WriteKind::kProgress : WriteKind::kOutcome, bytes};
}

}  // namespace eventlog::inline v1::internal
