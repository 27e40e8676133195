// Handles Produce and offset lookups. Fetch requests, which may wait, are in fetches.h.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "engine/engine.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/log_size_limit.h"
#include "kafka/topics/pending_produce.h"
#include "kafka/transactions/producers.h"
#include "kafka/transactions/transaction_coordinator.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. All functions may block on disk I/O.
class Records {
 public:
  Records(internal::Engine* engine, TopicFinder* topics, Producers* producers,
          TransactionCoordinator* transactions, LogSizeLimit* size_limit)
      : engine_(engine),
        topics_(topics),
        producers_(producers),
        transactions_(transactions),
        size_limit_(size_limit) {}

  // Appends the request's batches, without waiting for the journal unless pending batches hold
  // too much memory. `pin` keeps alive the bytes that the request points into. The caller must hold
  // a Call.
  PendingProduce Produce(const ProduceRequest& request, int16_t version,
                         const std::shared_ptr<const void>& pin);
  // Records that the request was rejected before it reached Produce. The producer's later in-flight
  // batches are then rejected until it retries this one.
  void NoteRefused(const ProduceRequest& request);
  ListOffsetsResponse ListOffsets(const ListOffsetsRequest& request, int16_t version);
  OffsetForLeaderEpochResponse FindEpochs(const OffsetForLeaderEpochRequest& request);
  DeleteRecordsResponse DeleteRecords(const DeleteRecordsRequest& request);
  InitProducerIdResponse InitProducerId(const InitProducerIdRequest& request, int16_t version);
  DescribeProducersResponse DescribeProducers(const DescribeProducersRequest& request);

 private:
  // The fields of a Produce request that apply to all its partitions.
  struct Sender {
    const std::optional<std::string>& transactional_id;
    int16_t version = 0;
    const std::shared_ptr<const void>& pin;
  };
  // Sets `*appended` unless the result is an error, and `*copied_bytes` to the size of the batch's
  // records if they are not part of the request.
  ProduceResponse::Partition ProduceTo(const TopicFinder::Found& found,
                                       const ProduceRequest::Partition& partition,
                                       const Sender& sender, internal::Appended* appended,
                                       int64_t* copied_bytes);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  Producers* const producers_;
  TransactionCoordinator* const transactions_;
  LogSizeLimit* const size_limit_;
  const PendingProduce::Decompressed decompressed_ = std::make_shared<std::atomic<int64_t>>(0);
};

}  // namespace eventlog::inline v1::kafka
