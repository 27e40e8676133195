// Reads the events of a compressed MySQL transaction, with memory for only one at a time.
#pragma once

#include <zstd.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "connect/mysql/events.h"

namespace eventlog::inline v1::mysql {

// The methods fail with DataLoss if the payload is malformed.
class Payload {
 public:
  // `body` is that of a kPayload event, and must stay valid until Next has returned nullopt.
  absl::Status Open(std::string_view body);
  // Returns nullopt if no payload has events left. The event is valid until the next call.
  absl::StatusOr<std::optional<Event>> Next();
  bool has_unread_input() const { return input_.pos < input_.size; }

 private:
  // Extends event_ to `size` bytes, or as far as the payload reaches.
  absl::Status Fill(std::size_t size);

  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(),
                                                                      &ZSTD_freeDCtx};
  ZSTD_inBuffer input_ = {};
  std::string event_;
};

}  // namespace eventlog::inline v1::mysql
