// Stores the members of groups, so that they keep their partitions and positions when the server
// restarts or another replica takes over. Otherwise a client would return to its committed offsets
// while its transaction is still open, and write those records twice.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/engine.h"
#include "kafka/groups/member_notes.h"
#include "kafka/request/exchange.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. Does nothing for a memory log, which ends with its server, or
// for a read-only log.
class MemberStore {
 public:
  using Encode = absl::AnyInvocable<MemberNotes(const std::string& group)>;

  MemberStore(internal::Engine* engine, net::Loop* loop, Encode encode);

  // Returns the notes of every group that has some. The caller holds a Call.
  std::map<std::string, MemberNotes> Load() const;
  // Stores the group soon, with one write for all changes until then.
  void NoteChange(const std::string& group);
  // Delays the response until the changes that precede it are stored, or have failed. A group
  // continues in memory after a failure, so that its members can drain a full disk.
  void Hold(const std::string& group, Exchange* exchange);

 private:
  using Responses = std::map<std::string, std::vector<net::Loop::Task>>;  // by group

  void WriteChanged();
  void Write(const std::string& group, const MemberNotes& notes) const;  // blocks

  internal::Engine* const engine_;
  net::Loop* const loop_;
  const bool is_enabled_;
  Encode encode_;
  Responses changed_;
  Responses writing_;
  std::unique_ptr<net::Loop::Planned> next_write_;
};

}  // namespace eventlog::inline v1::kafka
