// Handles Produce and offset lookups. Fetch requests, which may wait, are in fetches.h.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "engine/engine.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/pending_produce.h"
#include "kafka/transactions/producers.h"
#include "kafka/transactions/transaction_coordinator.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. All functions may block on disk I/O.
class Records {
 public:
  Records(internal::Engine* engine, TopicFinder* topics, Producers* producers,
          TransactionCoordinator* transactions)
      : engine_(engine), topics_(topics), producers_(producers), transactions_(transactions) {}

  // Appends the request's batches, without waiting for the journal. `pin` keeps alive the bytes
  // that the request points into. The caller must hold a Call.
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
  // Sets `*appended` unless the result is an error.
  ProduceResponse::Partition ProduceTo(const TopicFinder::Found& found,
                                       const ProduceRequest::Partition& partition,
                                       const Sender& sender, internal::Appended* appended);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  Producers* const producers_;
  TransactionCoordinator* const transactions_;
};

}  // namespace eventlog::inline v1::kafka
