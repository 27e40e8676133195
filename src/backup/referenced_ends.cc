#include "backup/referenced_ends.h"

#include <algorithm>

#include "base/error.h"
#include "format/offset_commit.h"
#include "format/record.h"
#include "format/share_state.h"
#include "format/transactions.h"
#include "group/offset_store.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {
namespace {

class ReferenceReader {
 public:
  explicit ReferenceReader(const CatalogFile& catalog) {
    for (const CatalogTopic& topic : catalog.topics) topic_ids_[topic.name] = topic.id;
  }

  absl::Status ReadCommit(std::string_view key, std::string_view value) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto partition, DecodeOffsetCommitKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(const auto commit, DecodeOffsetCommitValue(value));
    Add(partition.topic, partition.partition, commit.offset);
    return absl::OkStatus();
  }
  absl::Status ReadQueueState(std::string_view key, std::string_view value) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto partition, DecodeShareStateKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(const auto ranges, DecodeShareRanges(value));
    for (const ShareRange& range : ranges)
      Add({partition.topic_id, partition.partition}, range.end);
    return absl::OkStatus();
  }
  absl::Status ReadTransaction(std::string_view, std::string_view value) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto written, DecodeTransactionEnds(value));
    for (const TransactionEnd& end : written) Add(end.topic, end.partition, end.offset);
    return absl::OkStatus();
  }

  const std::map<PartitionKey, int64_t>& ends() const { return ends_; }

 private:
  void Add(const PartitionKey& key, int64_t end) { ends_[key] = std::max(ends_[key], end); }
  // Ignores a topic that is not in the catalog. It was deleted, or it belongs to an external
  // system.
  void Add(std::string_view topic, int32_t partition, int64_t end) {
    const auto id = topic_ids_.find(topic);
    if (id != topic_ids_.end()) Add({id->second, partition}, end);
  }

  std::map<std::string_view, int32_t> topic_ids_;
  std::map<PartitionKey, int64_t> ends_;
};

}  // namespace

int32_t FindTopicId(const CatalogFile& catalog, std::string_view name) {
  const auto topic = std::find_if(catalog.topics.begin(), catalog.topics.end(),
                                  [name](const CatalogTopic& each) { return each.name == name; });
  return topic == catalog.topics.end() ? -1 : topic->id;
}

absl::StatusOr<std::map<PartitionKey, int64_t>> FindReferencedEnds(
    const CatalogFile& catalog, absl::Span<const JournalFrame> frames) {
  using Read = absl::Status (ReferenceReader::*)(std::string_view, std::string_view);
  const std::map<int32_t, Read> reads = {
      {FindTopicId(catalog, kConsumerOffsetsTopic), &ReferenceReader::ReadCommit},
      {FindTopicId(catalog, kShareStateTopic), &ReferenceReader::ReadQueueState},
      {FindTopicId(catalog, kTransactionStateTopic), &ReferenceReader::ReadTransaction}};
  ReferenceReader reader(catalog);
  for (const JournalFrame& frame : frames) {
    const auto read = reads.find(frame.topic_id);
    if (read == reads.end()) continue;
    for (std::string_view left = frame.records; !left.empty();) {
      EncodedRecord record;
      EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &record));
      if (record.key == nullptr || record.value == nullptr) continue;
      EVENTLOG_RETURN_IF_ERROR(
          (reader.*read->second)({record.key, record.key_size}, {record.value, record.value_size}));
    }
  }
  return reader.ends();
}

}  // namespace eventlog::inline v1::internal
