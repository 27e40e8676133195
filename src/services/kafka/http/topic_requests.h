// Appends to and reads topics with JSON over HTTP. The caller is responsible for
// authorization. All functions block. docs/reference/test-broker.md lists the requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/engine.h"
#include "eventlog/topic.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Maximum records per request. The size limit alone is not enough, because a parsed record needs
// more memory than its JSON text.
inline constexpr std::size_t kMaxRequestRecords = 10'000;

// Appends the records atomically. Responds with their partitions and offsets once they are as
// durable as the topic requires.
net::HttpResponse AppendAll(absl::Span<const ProducerRecord> records, const Topic& topic);

// Annotates `error` with the position of the failed record in the request: "record 2 of 5".
absl::Status AtRecord(std::size_t index, std::size_t count, const absl::Status& error);

// Like AppendAll, for a body with one JSON record or an array of them, and with the rules of
// AppendAllAsClient. Auto-creates the topic only if the body is valid.
net::HttpResponse AppendRecords(std::string_view body,
                                const std::shared_ptr<internal::Engine>& engine,
                                const std::string& topic, const TopicOptions& defaults);

// Streams the committed records that the parameters select. The response has no size limit and is
// produced as fast as the client reads it. `loop` must outlive the response.
net::HttpResponse ReadRecords(const net::HttpRequest::Fields& parameters,
                              const std::shared_ptr<internal::Engine>& engine, net::Loop* loop);

}  // namespace eventlog::inline v1::kafka
