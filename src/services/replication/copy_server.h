// The copy thread, which reads the log for full copies and makes the checkpoints that allow old
// entries to be discarded. It may wait for other replicas.
#pragma once

#include <deque>
#include <utility>

#include "replication/copy_source.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

class CopyServer {
 public:
  using Requests = std::deque<std::pair<CopyRequest, Transport::Answer>>;

  // Adds this object's tasks to `thread`. The arguments must outlive it.
  CopyServer(NodeState* state, Scheduler* thread);

  void Add(const CopyRequest& request, const Transport::Answer& response);
  // Removes the requests that have not been served.
  Requests TakeRequests();

 private:
  void ServeCopies() EVENTLOG_LOCKS(state_.mutex);
  void DiscardEntries() EVENTLOG_LOCKS(state_.mutex);
  void NoteServed(const EntryId& copy) EVENTLOG_LOCKS(state_.mutex);
  CopySource::Newest NewestEntries() const EVENTLOG_LOCKS(state_.mutex);

  NodeState& state_;
  const ReplicaTask task_;
  CopySource copy_source_;
  Requests copy_requests_ ABSL_GUARDED_BY(state_.mutex);
};

}  // namespace eventlog::inline v1::internal
