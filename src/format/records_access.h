// Gives the library access to the private members of the classes in eventlog/record.h. Code that
// creates a view of encoded bytes must have validated them with DecodeRecord, and must keep them
// alive.
#pragma once

#include <cstddef>
#include <cstdint>

#include "eventlog/record.h"
#include "format/addressed_key.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

struct RecordsAccess {
  // --- HeadersView, which refers either to an array of Header or to `count` headers in Kafka's
  // encoding. The encoded form excludes the leading header count.
  static HeadersView EncodedHeaders(const char* encoded, std::size_t count) {
    HeadersView view;
    view.encoded_ = encoded;
    view.count_ = count;
    return view;
  }
  static const Header* List(const HeadersView& view) { return view.list_; }  // null if encoded
  static const char* Encoded(const HeadersView& view) { return view.encoded_; }

  // --- RecordView
  static RecordView MakeView(const BatchSource* source, const EncodedRecord& record, int64_t offset,
                             int64_t timestamp_ms) {
    RecordView view;
    view.source_ = source;
    view.key_ = record.key;
    view.value_ = record.value;
    view.headers_ = record.headers_with_count;
    view.offset_ = offset;
    view.timestamp_ms_ = timestamp_ms;
    view.key_size_ = record.key_size;
    view.value_size_ = record.value_size;
    return view;
  }
  static void SetKey(RecordView* view, BytesView key) {
    view->key_ = key.is_null() ? nullptr : key.view().data();
    view->key_size_ = static_cast<uint32_t>(key.view().size());
  }
  // Only a quick test for the loop over all polled records. DecodeAddressedKey decides.
  static bool MayBeAddressed(const RecordView& view) {
    return view.key_size_ > kAddressMark.size() && view.key_[0] == kAddressMark.front();
  }
  static void SetSource(RecordView* view, const BatchSource* source) { view->source_ = source; }
  static const BatchSource* Source(const RecordView& view) { return view.source_; }
  static int64_t TimestampMs(const RecordView& view) { return view.timestamp_ms_; }
};

// Calls `visit` for each header. A HeadersView refers either to an array of Header or to encoded
// bytes. Its public iterators handle both forms in the same way.
template <typename Visit>
void ForEachHeader(const HeadersView& headers, Visit visit) {
  const char* at = RecordsAccess::Encoded(headers);
  for (std::size_t i = 0; i < headers.size(); ++i) {
    Header header;
    if (at == nullptr) {
      header = RecordsAccess::List(headers)[i];
    } else {
      at = DecodeHeader(at, &header);
    }
    visit(header);
  }
}

}  // namespace eventlog::inline v1::internal
