#include "kafka/request/exchange.h"

#include <algorithm>
#include <iterator>

#include "kafka/protocol/requests.h"

namespace eventlog::inline v1::kafka {
namespace {

struct RequestHeader {
  int16_t api_key = 0;
  int16_t version = 0;
  int32_t correlation_id = 0;
  void Fields(FieldVisitor& fields) { fields(api_key, version, correlation_id); }
};

// An empty struct, which is decoded to skip the request header's tagged fields. The header's client
// id is decoded separately, because it never uses the flexible encoding.
struct NoFields {
  void Fields(FieldVisitor&) {}
};

}  // namespace

bool IsProduceRequest(std::string_view frame) {
  Decoder decoder(frame, 0, false);
  RequestHeader header;
  decoder(header);
  return decoder.ok() && header.api_key == api::kProduce.key;
}

bool Exchange::Open() {
  Decoder decoder(frame_.bytes, 0, false);
  RequestHeader header;
  std::optional<std::string> client_id;
  decoder(header, client_id);
  const auto api = std::find_if(std::begin(kApis), std::end(kApis),
                                [&](const Api& known) { return known.key == header.api_key; });
  if (!decoder.ok() || api == std::end(kApis)) return false;
  api_ = *api;
  version_ = header.version;
  correlation_id_ = header.correlation_id;
  client_ = {client_id.value_or(""), "/" + peer_.host};
  body_ = decoder.left();
  if (is_flexible()) {
    Decoder tags(body_, 0, true);
    NoFields none;
    tags.Field(none);
    if (!tags.ok()) return false;
    body_ = tags.left();
  }
  return version_ >= api_.min_version && version_ <= api_.max_version;
}

std::string Exchange::ResponseHeader() const {
  std::string header;
  Encoder encoder(&header, 0, false);
  int32_t correlation_id = correlation_id_;
  encoder(correlation_id);
  // ApiVersions responses always use the old header, because no version is negotiated yet.
  if (is_flexible() && api_.key != api::kApiVersions.key) header.push_back(0);
  return header;
}

}  // namespace eventlog::inline v1::kafka
