#include "format/erasure_request.h"

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint16_t kErasureRequestVersion = 1;

}  // namespace

std::string EncodeErasureRequest(const ErasureRequest& request) {
  std::string bytes;
  AppendLe(&bytes, kErasureRequestVersion);
  AppendLe(&bytes, static_cast<uint8_t>(request.kind));
  AppendLe(&bytes, request.topic_id);
  for (const int64_t offset : request.offsets) AppendLe(&bytes, offset);
  return bytes;
}

std::string ErasureRequestKey(const ErasureRequest& request) {
  std::string key = EncodeErasureRequest({request.kind, request.topic_id});
  if (request.kind == ErasureRequest::Kind::kRemove) {
    AppendLe(&key, Hash64(EncodeErasureRequest(request)));
  }
  return key;
}

absl::StatusOr<ErasureRequest> DecodeErasureRequest(std::string_view bytes) {
  constexpr std::string_view kName = "erasure request";
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kName, kErasureRequestVersion));
  ErasureRequest request;
  request.kind = static_cast<ErasureRequest::Kind>(reader.Read<uint8_t>());
  request.topic_id = reader.Read<int32_t>();
  while (reader.ok() && reader.remaining() > 0) {
    if (request.offsets.emplace_back(reader.Read<int64_t>()) < 0) {
      return Corrupt(kName, "an offset is negative");
    }
  }
  if (!reader.ok()) return Corrupt(kName, "it is truncated");
  if (request.kind > ErasureRequest::Kind::kRemove) return Corrupt(kName, "its kind is unknown");
  return request;
}

}  // namespace eventlog::inline v1::internal
