#include "kafka_client/produce.h"

#include <array>
#include <memory>
#include <string_view>

#include "format/record.h"

namespace eventlog::inline v1::kafka_client {
namespace {

struct HeadersDeleter {
  void operator()(rd_kafka_headers_t* headers) const { rd_kafka_headers_destroy(headers); }
};
using KafkaHeaders = std::unique_ptr<rd_kafka_headers_t, HeadersDeleter>;

KafkaHeaders Copy(HeadersView headers) {
  KafkaHeaders copy(rd_kafka_headers_new(headers.size()));
  for (const Header& header : headers) {
    const std::string_view value = header.value.view();
    rd_kafka_header_add(copy.get(), header.key.data(), static_cast<ssize_t>(header.key.size()),
                        header.value.is_null() ? nullptr : value.data(),
                        static_cast<ssize_t>(value.size()));
  }
  return copy;
}

rd_kafka_vu_t Field(rd_kafka_vtype_t type) {
  rd_kafka_vu_t field = {};
  field.vtype = type;
  return field;
}

rd_kafka_vu_t Bytes(rd_kafka_vtype_t type, BytesView bytes) {
  rd_kafka_vu_t field = Field(type);
  if (!bytes.is_null()) {
    field.u.mem = {const_cast<char*>(bytes.view().data()), bytes.view().size()};
  }
  return field;
}

}  // namespace

int64_t BatchBytesOf(const ProducerRecord& record) {
  return kBatchHeaderBytes + static_cast<int64_t>(internal::MaxEncodedRecordBytes(record));
}

rd_kafka_error_t* Produce(rd_kafka_t* client, const std::string& topic,
                          const ProducerRecord& record, void* opaque) {
  KafkaHeaders headers = Copy(record.headers);
  std::array fields = {
      Field(RD_KAFKA_VTYPE_TOPIC),           Field(RD_KAFKA_VTYPE_PARTITION),
      Field(RD_KAFKA_VTYPE_TIMESTAMP),       Field(RD_KAFKA_VTYPE_MSGFLAGS),
      Field(RD_KAFKA_VTYPE_OPAQUE),          Field(RD_KAFKA_VTYPE_HEADERS),
      Bytes(RD_KAFKA_VTYPE_KEY, record.key), Bytes(RD_KAFKA_VTYPE_VALUE, record.value)};
  fields[0].u.cstr = topic.c_str();
  fields[1].u.i32 = record.partition;
  fields[2].u.i64 = record.timestamp.has_value() ? absl::ToUnixMillis(*record.timestamp) : 0;
  fields[3].u.i = RD_KAFKA_MSG_F_COPY;
  fields[4].u.ptr = opaque;
  fields[5].u.headers = headers.get();
  rd_kafka_error_t* const error = rd_kafka_produceva(client, fields.data(), fields.size());
  if (error == nullptr) static_cast<void>(headers.release());  // the client owns them now
  return error;
}

RecordMetadata MetadataOf(const rd_kafka_message_t* message) {
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  return {message->partition, message->offset,
          absl::FromUnixMillis(rd_kafka_message_timestamp(message, &type))};
}

}  // namespace eventlog::inline v1::kafka_client
