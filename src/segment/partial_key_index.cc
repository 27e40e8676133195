#include "segment/partial_key_index.h"

#include <optional>
#include <utility>

#include "segment/read_array.h"
#include "segment/segment_end.h"

namespace eventlog::inline v1::internal {
namespace {

KeyIndexPlace PartialPlaceOf(const Segment& segment) {
  KeyIndexPlace place = segment.PlaceOfKeys();
  place.index_path = place.partial_path();
  return place;
}

}  // namespace

std::shared_ptr<const PartialKeyIndex> OpenPartialKeyIndex(
    const std::shared_ptr<Segment>& segment) {
  FileCache* const files = segment->files();
  KeyIndexPlace place = PartialPlaceOf(*segment);
  files->Forget(place.index_path);  // another process may have replaced it
  const std::shared_ptr<File> file = files->Open(place.index_path).value_or(nullptr);
  char bytes[kKeyIndexHeaderBytes];
  if (file == nullptr || !ReadArray(file.get(), 0, absl::MakeSpan(bytes)).ok()) return nullptr;
  const auto header = DecodeKeyIndexHeader({bytes, sizeof bytes}, place.identity_seed);
  if (!header.ok() || header->segment_bytes > place.segment_bytes) return nullptr;
  place.segment_bytes = header->segment_bytes;
  auto keys = std::make_shared<KeyIndex>(files, std::move(place), /*may_build=*/false);
  // The mark is the end of the last batch header that the index covers.
  const int64_t last_batch =
      header->mark_position + int64_t{sizeof header->mark} - int64_t{kBatchHeaderBytes};
  const std::shared_ptr<File> data = files->Open(segment->path()).value_or(nullptr);
  if (data == nullptr || last_batch < 0 || keys->Header().value_or(KeyIndexHeader()) != *header) {
    return nullptr;
  }
  const std::optional<int64_t> end_offset =
      ReadEndOffset(data.get(), segment->seed(), last_batch, header->segment_bytes);
  if (!end_offset.has_value()) return nullptr;
  return std::make_shared<const PartialKeyIndex>(
      PartialKeyIndex{segment, std::move(keys), *header, *end_offset});
}

bool UpdatePartialKeyIndex(const std::shared_ptr<Segment>& segment, int64_t end_offset) {
  const KeyIndexPlace place = PartialPlaceOf(*segment);
  if (!IsWorthIndexing(end_offset - place.base_offset, place.segment_bytes)) return false;
  if (const auto old = OpenPartialKeyIndex(segment);
      old != nullptr && !IsWorthIndexing(end_offset - old->end_offset,
                                         place.segment_bytes - old->header.segment_bytes)) {
    return false;
  }
  return BuildKeyIndex(segment->files(), place).ok();  // lookups can read the records instead
}

}  // namespace eventlog::inline v1::internal
