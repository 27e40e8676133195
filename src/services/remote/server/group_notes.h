// The notes that keep a client's groups across a restart of its server (see group/reservations.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/engine.h"
#include "format/checkpoint.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

// The notes of one session. If one cannot be written, as on a full disk, the client loses that
// group at the next restart. Not thread-safe.
class GroupNotes {
 public:
  // `engine` must outlive this object.
  GroupNotes(internal::Engine* engine, SessionId session, const Open& open);

  // Count the client's consumers in a group. The first and the last block for an fsync.
  void Add(const std::string& group, bool is_exclusive);
  void Remove(const std::string& group, bool is_exclusive);

  // Whether the group is reserved for this client.
  bool IsReserved(const std::string& group, bool is_exclusive) const;
  // Ends the reservations of this client that Add has not taken over.
  void EndReservations();
  // Turns the notes into reservations.
  void Reserve();

 private:
  void Store(const std::string& group, bool is_exclusive, int64_t offset);

  internal::Engine* const engine_;
  const std::string topic_;
  const std::string session_;
  const int64_t timeout_ms_;
  bool has_joined_ = false;
  std::map<std::pair<std::string, bool>, int> counts_;
};

}  // namespace eventlog::inline v1::remote
