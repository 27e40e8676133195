// Handles Fetch requests. A fetch that finds too little data waits without occupying a thread.
#pragma once

#include <list>
#include <memory>

#include "engine/engine.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "net/loop.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::kafka {

// Returns a response without records and errors for each partition of the request.
FetchResponse EmptyResponseTo(const FetchRequest& request);

// Use only on the event loop thread.
class Fetches {
 public:
  // `records_ready` must hold a valid descriptor.
  Fetches(internal::Engine* engine, TopicFinder* topics, net::Loop* loop,
          internal::EventFd records_ready);

  // Responds when min_bytes of records are available, an error occurs, or max_wait_ms has elapsed.
  void Fetch(Exchange exchange, const FetchRequest& request);
  // Responds to all waiting fetches, without records.
  void AnswerAllEmpty();
  // Abandons all waiting fetches without a response.
  void Clear() { waiting_.clear(); }

 private:
  struct WatchedPartition;
  struct Waiting;
  struct Result {
    FetchResponse response = {};
    int64_t bytes = 0;
    bool has_error = false;
    bool is_full = false;  // a batch did not fit within the response's size limits
  };
  // How many bytes one partition may add to a response.
  struct Room {
    int64_t bytes = 0;
    bool allow_oversized = false;  // allow a first batch of any size, so the client makes progress
    int64_t min_bytes = 0;         // what the response still lacks of the request's min_bytes

    bool Has(int64_t taken, int64_t more) const {
      return taken + more <= bytes || (allow_oversized && taken == 0);
    }
  };

  // Reads the requested records without waiting for new ones. Thread-safe. Blocks for disk reads.
  Result Read(const FetchRequest& request);
  // Reads one partition. Returns true if it stopped because the next batch did not fit in `room`.
  bool ReadFrom(const TopicFinder::Found& found, const FetchRequest::Partition& partition,
                const Room& room, bool only_committed, FetchResponse::Partition* answer);
  void Try(const std::shared_ptr<Waiting>& fetch);
  void Finish(const std::shared_ptr<Waiting>& fetch, Result result);
  void Wait(const std::shared_ptr<Waiting>& fetch);
  void TryAll();

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  net::Loop* const loop_;
  const int records_ready_fd_;
  internal::Event records_ready_;  // shared by all fetches; set when a partition has records
  const std::unique_ptr<net::Loop::Planned> watch_;
  std::list<std::shared_ptr<Waiting>> waiting_;
};

}  // namespace eventlog::inline v1::kafka
