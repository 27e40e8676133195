// The messages that a Transport carries between a remote log and its LogServer. Each is kProtocol
// followed by its fields (see format/wire.h). The client sends, and the server responds:
//
//      Open     starts a session
//      Piece    a part of a call (see calls.h), or a request for the next part of its result
//      Watch    the heartbeat, whose response names the consumers that should poll
//      Leave    ends the session
//
// Every message may be repeated. A session has kSlots slots, each for one call at a time. The
// server keeps a slot's last response, repeats it for a Piece with the same sequence number, and
// ignores older numbers. So a session executes each call at most once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "eventlog/clock.h"
#include "eventlog/random.h"
#include "format/wire.h"
#include "group/share_partition.h"

namespace eventlog::inline v1::remote {

using internal::AllFields;
using internal::ShareHolder;
using internal::Wire;

// Raise it in every release that changes a message or a call.
inline constexpr int64_t kProtocol = 1;
inline constexpr std::size_t kSlots = 32;
inline constexpr std::size_t kPieceBytes = 1000 << 10;  // leaves room in a message of 1 MiB
inline constexpr absl::Duration kMinSessionTimeout = absl::Milliseconds(100);
inline constexpr absl::Duration kMaxSessionTimeout = absl::Hours(1);

using SessionId = int64_t;  // random, chosen by the server
using HandleId = int64_t;   // of a consumer or share consumer, chosen by the client

// Returns a positive number that leaves room to count upwards.
inline int64_t RandomId() {
  char bytes[sizeof(uint64_t)];
  Random::System()->Fill(absl::MakeSpan(bytes));
  return static_cast<int64_t>(internal::LoadLe<uint64_t>(bytes) >> 2) + 1;
}
// The clock of all timeouts of the protocol.
inline absl::Duration MonotonicNow() { return Clock::System()->Monotonic(); }

// What the client no longer uses. It repeats these until a response confirms them.
struct Releases {
  std::vector<ShareHolder> holders = {};  // of jobs that were not acknowledged
  std::vector<HandleId> handles = {};
  bool empty() const { return holders.empty() && handles.empty(); }
};

struct Open {
  int64_t client = 0;   // random, and the same in all its sessions
  int64_t attempt = 0;  // a higher one replaces the client's session
  absl::Duration session_timeout = {};
  std::string password = {};
};
struct Piece {
  SessionId session = 0;
  uint32_t slot = 0;
  int64_t sequence = 0;
  uint64_t size = 0;    // of the whole call, or 0 to request the result from `offset` on
  uint64_t offset = 0;  // of `bytes` in the call
  std::string_view bytes = {};
};
struct Watch {
  SessionId session = 0;
  int64_t number = 0;  // a higher one ends the wait of this one
  bool waits = false;  // for a third of the session timeout, unless a consumer is ready
  int64_t seen = 0;    // the last Response::notified
  Releases releases = {};
  std::vector<int64_t> finished = {};  // by slot, the sequence whose response the server may drop
};
struct Leave {
  SessionId session = 0;
  bool closes = false;  // the client gives up its groups and jobs
};
using Request = std::variant<Open, Piece, Watch, Leave>;

// What a client learns about the log when it opens a session.
struct LogFacts {
  std::string lineage = {};
  std::string cluster_id = {};
  bool is_in_memory = false;
  int64_t max_record_bytes = 0;
  int64_t max_write_bytes = 0;
  // The limit of Piece::size.
  uint64_t max_call_bytes() const { return 2 * static_cast<uint64_t>(max_write_bytes) + (1 << 20); }
};

enum class Verdict : uint8_t {
  kDone,
  kBusy,       // repeat the message
  kNoSession,  // the session is unknown, or this server is not the writer
  kClosing,    // the session starts no more calls, and has not started this one
  kRefused,    // for the reason in `refusal`; nothing was started
};
struct Response {
  Verdict verdict = Verdict::kDone;
  absl::Status refusal = {};
  uint64_t size = 0;  // Piece: of the whole result, or 0 if the call is incomplete
  std::string bytes = {};
  absl::Time now = {};               // Open and Watch: by the log's clock
  std::vector<HandleId> ready = {};  // Watch
  int64_t notified = 0;              // Watch: the number of the newest entry of `ready`
  SessionId session = 0;             // Open
  std::optional<LogFacts> facts = {};
};

inline auto FieldsOf(Wire, Releases& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, Open& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, Piece& m) { return AllFields<6>(m); }
inline auto FieldsOf(Wire, Watch& m) { return AllFields<6>(m); }
inline auto FieldsOf(Wire, Leave& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, LogFacts& m) { return AllFields<5>(m); }
inline auto FieldsOf(Wire, Response& m) { return AllFields<9>(m); }

// `Message` is Request or Response.
template <typename Message>
std::string EncodeMessage(const Message& message) {
  std::string bytes;
  internal::WireWriter(&bytes).PutAll(kProtocol, message);
  return bytes;
}

// Fails with FailedPrecondition. The message may point into `bytes`.
template <typename Message>
absl::Status DecodeMessage(std::string_view bytes, Message* message) {
  internal::WireReader reader(bytes);
  int64_t protocol = 0;
  reader.Get(protocol);
  if (protocol == kProtocol) reader.Get(*message);
  if (protocol == kProtocol && reader.has_read_all()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the other side does not use this version of the protocol for remote logs; use the same "
      "release of eventlog on all machines");
}

}  // namespace eventlog::inline v1::remote
