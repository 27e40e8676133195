// Passes a record to librdkafka for sending.
#pragma once

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <string>

#include "eventlog/record.h"

namespace eventlog::inline v1::kafka_client {

// The cluster limits the size of a batch, so a record must fit together with the batch header.
inline constexpr int64_t kBatchHeaderBytes = 61;
// Returns the maximum size of a batch that contains only this record.
int64_t BatchBytesOf(const ProducerRecord& record);

// Copies and enqueues the record. `opaque` is passed to its delivery report. Returns null on
// success, or an error that the caller owns.
rd_kafka_error_t* Produce(rd_kafka_t* client, const std::string& topic,
                          const ProducerRecord& record, void* opaque);

// Returns the metadata of a message that the cluster has acknowledged.
RecordMetadata MetadataOf(const rd_kafka_message_t* message);

}  // namespace eventlog::inline v1::kafka_client
