#include "connect/mysql/event_stream.h"

#include <mysqld_error.h>
#include <poll.h>
#include <zlib.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "connect/mysql/encodings.h"
#include "eventlog/random.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/hex.h"

namespace eventlog::inline v1::mysql {
namespace {

constexpr uint64_t kFirstOffset = 4;
constexpr std::size_t kChecksumBytes = 4;

uint32_t RandomServerId() {
  uint32_t id = 0;
  while (id == 0) Random::System()->Fill({reinterpret_cast<char*>(&id), sizeof id});
  return id;
}

std::string Encoded(uint64_t number, std::size_t size) {
  std::string bytes;
  for (; bytes.size() < size; number >>= 8) bytes += static_cast<char>(number);
  return bytes;
}

// Uses the format with tags, which the byte 1 on both sides of the count selects, only if needed.
std::string EncodedSet(const BinlogState::GtidSet& set) {
  const bool has_tags = std::any_of(set.begin(), set.end(), [](const auto& source) {
    return source.first.find(':') != std::string::npos;
  });
  std::string bytes = has_tags ? '\1' + Encoded(set.size(), 6) + '\1' : Encoded(set.size(), 8);
  for (const auto& [source, intervals] : set) {
    std::string uuid = source.substr(0, source.find(':'));
    const std::string tag = source.substr(std::min(uuid.size() + 1, source.size()));
    std::erase(uuid, '-');
    bytes += text::BytesFromHex(uuid).value_or("");
    if (has_tags) bytes += Encoded(2 * tag.size(), 1) + tag;
    bytes += Encoded(intervals.size(), 8);
    for (const auto& [first, last] : intervals) bytes += Encoded(first, 8) + Encoded(last + 1, 8);
  }
  return bytes;
}

absl::Status RequestDump(MYSQL* session, const BinlogState& state, uint32_t server_id) {
  constexpr int kDumpGtids = 30;  // MySQL's COM_BINLOG_DUMP_GTID
  const std::string flags_and_id = Encoded(0, 2) + Encoded(server_id, 4);
  auto command = COM_BINLOG_DUMP;
  std::string request = Encoded(kFirstOffset, 4) + flags_and_id;
  if (const auto* const at = state.As<BinlogState::InFile>()) {
    request = Encoded(at->end.offset, 4) + flags_and_id + at->end.file;
  } else if (const auto* const set = state.As<BinlogState::GtidSet>()) {
    const std::string gtids = EncodedSet(*set);
    command = static_cast<enum_server_command>(kDumpGtids);
    request =
        flags_and_id + Encoded(0, 4) + Encoded(kFirstOffset, 8) + Encoded(gtids.size(), 4) + gtids;
  } else {
    // Capability 4 tells MariaDB that this replica supports GTIDs.
    EVENTLOG_RETURN_IF_ERROR(Execute(
        session, fmt::format("SET @mariadb_slave_capability = 4, @slave_connect_state = '{}', "
                             "@slave_gtid_strict_mode = 1, @slave_gtid_ignore_duplicates = 0",
                             state.ToText())));
  }
  const int failed = session->methods->db_command(session, command, request.data(), request.size(),
                                                  /*skip_check=*/1, nullptr);
  return failed != 0 ? ErrorOf(session) : absl::OkStatus();
}

absl::Status ReceiveError(MYSQL* session) {
  const absl::Status error = ErrorOf(session);
  const auto says = [&error](const char* words) {
    return absl::StrContains(error.message(), words);
  };
  const bool is_gone =
      mysql_errno(session) == ER_MASTER_FATAL_ERROR_READING_BINLOG &&
      (IsMariaDb(session) ? says("GTID") : says("purged") || says("first log file"));
  return is_gone ? absl::OutOfRangeError(error.message()) : error;
}

}  // namespace

absl::Status EventStream::Open(const MysqlSourceOptions& options, const BinlogState& state) {
  EVENTLOG_ASSIGN_OR_RETURN(session_, Connect(options));
  // The heartbeat period is in nanoseconds.
  EVENTLOG_RETURN_IF_ERROR(
      Execute(session_.get(),
              "SET @master_binlog_checksum = @@global.binlog_checksum, "
              "@source_binlog_checksum = @@global.binlog_checksum, "
              "@master_heartbeat_period = 100000000, @source_heartbeat_period = 100000000"));
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows checksum,
                            Query(session_.get(), "SELECT @master_binlog_checksum"));
  has_checksums_ = checksum[0][0] != "NONE";
  const auto* const at = state.As<BinlogState::InFile>();
  is_too_far_ = at != nullptr && at->end.offset > UINT32_MAX;
  return RequestDump(session_.get(), state,
                     options.server_id != 0 ? options.server_id : RandomServerId());
}

bool EventStream::HasMore() const {
  pollfd arrived = {.fd = descriptor(), .events = POLLIN, .revents = 0};
  return payload_.has_unread_input() || poll(&arrived, 1, 0) > 0;
}

absl::StatusOr<Event> EventStream::Next() {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<Event> inner, payload_.Next());
    if (inner.has_value()) return *inner;
    EVENTLOG_ASSIGN_OR_RETURN(const Event event, Receive());
    if (event.kind != EventKind::kPayload) return event;
    EVENTLOG_RETURN_IF_ERROR(payload_.Open(event.body));
  }
}

absl::StatusOr<Event> EventStream::Receive() {
  if (is_too_far_) return absl::OutOfRangeError("MySQL cannot start beyond 4 GiB in a binlog file");
  MYSQL* const session = session_.get();
  const unsigned long size = mysql_net_read_packet(session);
  // A status byte precedes the event.
  if (mysql_errno(session) != 0 || size < 1 || session->net.read_pos[0] != 0) {
    return ReceiveError(session);
  }
  const unsigned char* const begin = session->net.read_pos + 1;
  EVENTLOG_ASSIGN_OR_RETURN(Event event,
                            ParseEvent({reinterpret_cast<const char*>(begin), size - 1}));
  if (event.kind == EventKind::kFormat) {  // it ends with the algorithm and a checksum
    has_checksums_ = event.body.size() > kChecksumBytes && *(event.body.end() - 5) != 0;
  } else if (has_checksums_) {
    const std::size_t kept = event.body.size() - std::min(kChecksumBytes, event.body.size());
    if (crc32_z(0, begin, Event::kHeaderBytes + kept) != LittleEndian(event.body.substr(kept))) {
      return absl::InternalError(fmt::format("an event of type {} in {} has a wrong checksum",
                                             event.type, event_start_.file));
    }
    event.body = event.body.substr(0, kept);
  }
  if (event.kind == EventKind::kRotate && event.body.size() > 8) {
    event_start_ = {std::string(event.body.substr(8)), 0};
  } else if (event.end != 0 && event.kind != EventKind::kHeartbeat) {
    // Offsets wrap around in a file with a huge transaction.
    event_start_.offset += static_cast<uint32_t>(event.end - event.size - event_start_.offset);
  }
  return event;
}

}  // namespace eventlog::inline v1::mysql
