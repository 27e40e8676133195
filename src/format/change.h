// A change that is replicated to all replicas of a log. It begins with a u16 version and a u8 kind.
// The rest depends on the kind:
//
//      records        journal frames, as in a group
//      topic          the topic as a catalog with this one entry
//      deleted topic  topic_id i32
//      log starts     for each: topic_id i32, partition i32, offset i64
//      work queues    for each: key and unfinished ranges as in __share_group_state, as strings
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

struct DeletedTopic {
  int32_t id = 0;
  friend bool operator==(const DeletedTopic&, const DeletedTopic&) = default;
};

struct ChangedLogStart {
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t offset = 0;
  friend bool operator==(const ChangedLogStart&, const ChangedLogStart&) = default;
};

// The decoded frames point into the bytes that were passed to DecodeChange.
using Change = std::variant<std::vector<JournalFrame>, CatalogTopic, DeletedTopic,
                            std::vector<ChangedLogStart>, std::vector<ShareSnapshot>>;

// Encodes a change that appends records. `frames` is the result of GroupBuilder::frames().
std::string EncodeRecordsChange(std::string_view frames);
std::string EncodeChange(const CatalogTopic& topic);
std::string EncodeChange(const DeletedTopic& topic);
std::string EncodeChange(absl::Span<const ChangedLogStart> log_starts);
std::string EncodeChange(absl::Span<const ShareSnapshot> queues);
// The effect of applying a change a second time. After a crash, a replica may reapply an old
// change, and then all later ones. Until it has reapplied the later ones, the log may be in an
// outdated state.
enum class Repetition {
  kHarmless,    // no effect
  kOldConfigs,  // a topic temporarily reverts to its old configs
  kOldQueues,   // work queues permanently lose their progress since the change
};
Repetition RepetitionOf(std::string_view change);
// Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<Change> DecodeChange(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
