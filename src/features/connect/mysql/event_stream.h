// Receives the events of a binlog by connecting as a replica.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "connect/mysql/binlog_state.h"
#include "connect/mysql/events.h"
#include "connect/mysql/payload.h"
#include "connect/mysql/session.h"

namespace eventlog::inline v1::mysql {

// Not thread-safe.
class EventStream {
 public:
  // Asks for the events after `state`.
  absl::Status Open(const MysqlSourceOptions& options, const BinlogState& state);

  // Waits for the next event, which is valid until the next call. A heartbeat arrives after 100 ms
  // without another event. OutOfRange: the server does not have the events after `state`.
  absl::StatusOr<Event> Next();
  // Whether Next would not block. May return false although a small amount is buffered.
  bool HasMore() const;
  // Where the last event that was not compressed begins in the server's files.
  const FileOffset& event_start() const { return event_start_; }
  int descriptor() const { return static_cast<int>(mysql_get_socket(session_.get())); }

 private:
  absl::StatusOr<Event> Receive();

  Session session_;
  bool has_checksums_ = false;
  bool is_too_far_ = false;  // the protocol cannot express the offset of `state`
  FileOffset event_start_;
  Payload payload_;
};

}  // namespace eventlog::inline v1::mysql
