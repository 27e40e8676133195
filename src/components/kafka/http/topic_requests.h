// Creates, fills and reads topics by JSON over HTTP. Who may do that with which topic is up to the
// caller. All functions block. docs/kafka.md lists the requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/engine.h"
#include "eventlog/topic.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// A record of the largest size that logs have by default fits, whatever bytes it has.
inline constexpr std::size_t kMaxAppendBytes = 8 << 20;

// Creates the topic that the JSON describes, as for a client. `num_partitions`: if it names none.
// InvalidArgument; AlreadyExists.
absl::Status CreateTopic(nlohmann::json fields, internal::Engine* engine, int32_t num_partitions);

// The most in one request: each takes more memory than its text.
inline constexpr std::size_t kMostRecords = 10'000;

// Appends all of the records or none. Answers with their places when they are as durable as the
// topic demands.
net::HttpAnswer AppendAll(absl::Span<const ProducerRecord> records, const Topic& topic);

// An error of one of `count` records, whose message then says which one.
absl::Status AtRecord(std::size_t index, std::size_t count, const absl::Status& error);

// Appends the record of the body, or all or none of an array. Answers with their places when they
// are as durable as the topic demands. `find_topic` is called when the body is good.
net::HttpAnswer AppendRecords(std::string_view body,
                              absl::FunctionRef<absl::StatusOr<Topic>()> find_topic);

// Reads the committed records that the parameters choose. The answer is as long as they are, and
// goes on as fast as the client takes it. It uses `loop`, which must outlive it.
net::HttpAnswer ReadRecords(const net::HttpRequest::Fields& parameters,
                            const std::shared_ptr<internal::Engine>& engine, net::Loop* loop);

}  // namespace eventlog::inline v1::kafka
