// Group commit for Produce requests. One worker thread waits for the batches of all requests that
// have begun, so they share an fsync, whatever their partitions and connections. The requests that
// begin during that fsync share the next one.
//
// A connection reads up to 64 requests ahead, but only a Produce request may start before the
// earlier ones are answered. After the group commit, the batches are written to their segments
// without an fsync.
#pragma once

#include <vector>

#include "engine/engine.h"
#include "kafka/request/exchange.h"
#include "kafka/topics/pending_produce.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Responds to a Produce request. With acks=0 there is no response, so an error closes the
// connection.
void AnswerProduce(Exchange exchange, int16_t acks, ProduceResponse response);

// Use only on the event loop thread.
class ProduceCommits {
 public:
  // `loop` must not run tasks after this object is destroyed.
  ProduceCommits(internal::Engine* engine, net::Loop* loop) : engine_(engine), loop_(loop) {}

  // Responds once the batches are acknowledged or rejected. The connection's next Produce request
  // may begin before that.
  void Add(Exchange exchange, int16_t acks, PendingProduce produce);
  // Abandons the requests that are waiting for the next commit.
  void Clear() { queued_.clear(); }

 private:
  struct Request {
    Exchange exchange;
    int16_t acks = 0;
    PendingProduce produce;
  };
  using Requests = std::vector<Request>;

  void StartCommit();
  // Blocks. Returns false if the log is closed.
  bool Commit(Requests* requests) const;

  internal::Engine* const engine_;
  net::Loop* const loop_;
  Requests queued_;
  bool is_committing_ = false;
};

}  // namespace eventlog::inline v1::kafka
