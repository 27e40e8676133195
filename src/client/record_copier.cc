#include "client/record_copier.h"

#include <algorithm>
#include <memory>
#include <string_view>

#include "engine/topics/topic_state.h"
#include "format/records_access.h"

namespace eventlog::inline v1::internal {

void RecordCopier::Add(int32_t partition, const KeyedRecord& found) {
  constexpr std::size_t kLargestBlockBytes = 32 << 10;
  RecordPins* const pins = ConsumerRecordsAccess::pins(to_);
  const int32_t epoch = found.batch.header.leader_epoch;
  if (source_ == nullptr || source_->partition != partition || source_->leader_epoch != epoch) {
    source_ = pins->AddSource({topic_.name(), partition, epoch});
  }
  const std::string_view bytes = found.batch.records;
  if (room_.size() < bytes.size()) {
    block_bytes_ = std::max(bytes.size(), std::min(4 * block_bytes_, kLargestBlockBytes));
    const auto block = std::make_shared_for_overwrite<char[]>(block_bytes_);
    room_ = {block.get(), block_bytes_};
    pins->Pin(block);
  }
  std::copy(bytes.begin(), bytes.end(), room_.begin());
  EncodedRecord copy = found.record;
  for (const char** field : {&copy.key, &copy.value, &copy.headers_with_count}) {
    if (*field != nullptr) *field = room_.data() + (*field - bytes.data());
  }
  room_.remove_prefix(bytes.size());
  ConsumerRecordsAccess::records(to_)->push_back(
      RecordsAccess::MakeView(source_, copy, found.offset(), found.timestamp_ms()));
}

}  // namespace eventlog::inline v1::internal
