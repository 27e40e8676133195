#include "connect/mysql/payload.h"

#include <algorithm>

#include "connect/mysql/encodings.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::mysql {
namespace {

absl::Status BadPayload() {
  return absl::DataLossError("cannot decompress a transaction in the binlog");
}

}  // namespace

// Fields of a packed kind, a packed size and content precede the data, up to the kind 0. The only
// compression that servers use is zstd.
absl::Status Payload::Open(std::string_view body) {
  internal::ByteReader reader(body);
  while (ReadPacked(&reader) != 0) reader.ReadBytes(ReadPacked(&reader));
  if (!reader.ok()) return BadPayload();
  ZSTD_DCtx_reset(context_.get(), ZSTD_reset_session_only);
  input_ = {reader.position(), reader.remaining(), 0};
  return absl::OkStatus();
}

absl::Status Payload::Fill(std::size_t size) {
  constexpr std::size_t kStepBytes = 64 << 10;
  while (event_.size() < size) {
    const std::size_t had = event_.size();
    event_.resize(std::min(size, had + kStepBytes));
    ZSTD_outBuffer output = {event_.data(), event_.size(), had};
    const bool has_failed =
        ZSTD_isError(ZSTD_decompressStream(context_.get(), &output, &input_)) != 0;
    event_.resize(output.pos);
    if (has_failed) return BadPayload();
    if (output.pos == had && !has_unread_input()) break;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Event>> Payload::Next() {
  if (input_.src == nullptr) return std::nullopt;
  event_.clear();
  EVENTLOG_RETURN_IF_ERROR(Fill(Event::kHeaderBytes));
  if (event_.empty()) {
    input_ = {};
    return std::nullopt;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Event header, ParseEvent(event_));
  if (header.size > kMaxPacketBytes || header.kind == EventKind::kPayload) return BadPayload();
  EVENTLOG_RETURN_IF_ERROR(Fill(header.size));
  if (event_.size() != header.size) return BadPayload();
  return ParseEvent(event_);
}

}  // namespace eventlog::inline v1::mysql
