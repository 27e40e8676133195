#include "kafka/http/topic_requests.h"

#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "fmt/format.h"
#include "kafka/http/json.h"
#include "kafka/topics/topic_access.h"
#include "text/record_json.h"
#include "text/time_text.h"

namespace eventlog::inline v1::kafka {
namespace {

using nlohmann::json;

constexpr std::size_t kPieceBytes = 256 << 10;  // size of one response chunk

// Each of `texts` is the JSON of one record.
absl::StatusOr<std::vector<text::JsonRecord>> ParseRecords(
    const std::vector<std::string_view>& texts) {
  std::vector<text::JsonRecord> records;
  records.reserve(texts.size());
  for (const std::string_view text : texts) {
    auto record = text::FromBrokerJson(text);
    if (!record.ok()) return AtRecord(records.size(), texts.size(), record.status());
    records.push_back(*std::move(record));
  }
  return records;
}

net::HttpResponse AppendResponse(const absl::StatusOr<std::vector<RecordMetadata>>& appended,
                                 std::size_t count) {
  if (const auto failed = FailedIndex(appended.status())) {
    return Refuse(AtRecord(*failed, count, appended.status()));
  }
  if (!appended.ok()) return Refuse(appended.status());
  json positions = json::array();
  for (const RecordMetadata& each : *appended) {
    positions.push_back({{"partition", each.partition}, {"offset", each.offset}});
  }
  return Done(positions);
}

// Writes records as one JSON array, in chunks.
class RecordArray {
 public:
  RecordArray(CommittedRecords records, int64_t limit) : left_(limit), from_(std::move(records)) {}

  // Returns the next chunk, or an empty string at the end.
  std::string Next() {
    std::string piece;
    while (!has_ended_ && piece.size() < kPieceBytes) AddRecord(&piece);
    return piece;
  }

 private:
  void AddRecord(std::string* to) {
    absl::Status status;
    if (next_ == records_.size() && left_ > 0) {
      next_ = 0;
      status = from_.Next(&records_);
    }
    has_ended_ = !status.ok() || left_ == 0 || records_.empty();
    if (!has_ended_) {
      to->append(std::exchange(before_, ",\n"));
      text::AppendJson(text::FieldsOf(records_[next_++]), to);
      --left_;
    } else if (status.ok()) {
      to->append(before_ == kBegin ? "[]\n" : "]\n");
    } else {
      // Emit invalid JSON, so that the client cannot mistake a partial result for a complete one.
      absl::StrAppend(to, "\nerror: ", status.message(), "\n");
    }
  }

  static constexpr std::string_view kBegin = "[";

  int64_t left_;
  CommittedRecords from_;
  ConsumerRecords records_;
  std::size_t next_ = 0;  // index into records_
  std::string_view before_ = kBegin;
  bool has_ended_ = false;
};

}  // namespace

absl::Status AtRecord(std::size_t index, std::size_t count, const absl::Status& error) {
  if (count == 1) return error;
  return internal::Annotate(error, fmt::format("record {} of {}", index + 1, count));
}

net::HttpResponse AppendAll(absl::Span<const ProducerRecord> records, const Topic& topic) {
  std::vector<RecordMetadata> appended;
  const absl::Status status = topic.AppendAll(records, &appended);
  if (!status.ok()) return AppendResponse(status, records.size());
  return AppendResponse(std::move(appended), records.size());
}

net::HttpResponse AppendRecords(std::string_view body,
                                const std::shared_ptr<internal::Engine>& engine,
                                const std::string& topic, const TopicOptions& defaults) {
  const auto texts = text::SplitRecords(body, kMaxRequestRecords);
  if (!texts.ok()) return Refuse(texts.status());
  const auto parsed = ParseRecords(*texts);
  if (!parsed.ok()) return Refuse(parsed.status());
  std::vector<ClientRecord> records;  // these point into `parsed`
  records.reserve(parsed->size());
  for (const text::JsonRecord& each : *parsed) {
    records.push_back({each.ToProducerRecord(), each.force});
  }
  return AppendResponse(AppendAllAsClient(engine, topic, defaults, records), records.size());
}

net::HttpResponse ReadRecords(const net::HttpRequest::Fields& parameters,
                              const std::shared_ptr<internal::Engine>& engine, net::Loop* loop) {
  std::string topic;
  CommittedRecords::Range range;
  int64_t limit = std::numeric_limits<int64_t>::max();
  for (const auto& [name, value] : parameters) {
    if (name == "topic") {
      topic = value;
      continue;
    }
    const std::optional<int64_t> number = text::ParseNumber(value);
    if (name != "partition" && name != "offset" && name != "limit") {
      return Refuse(400, "/records has no parameter " + name);
    }
    if (!number.has_value() || (name == "partition" && !std::in_range<int32_t>(*number))) {
      return Refuse(400, name + " must be an integer, not " + value);
    }
    if (name == "partition") range.partition = static_cast<int32_t>(*number);
    if (name == "offset") range.offset = *number;
    if (name == "limit") limit = *number;
  }
  if (topic.empty()) return Refuse(400, "/records needs a topic: /records?topic=orders");
  auto records = CommittedRecords::Open(engine, topic, range);
  // Treat a missing topic as empty, so that a test that expects no records need not create it.
  if (ReasonOf(records.status()) == ErrorReason::kUnknownTopic) return Done(json::array());
  if (!records.ok()) return Refuse(records.status());
  net::HttpResponse answer;
  answer.more = [loop, array = std::make_shared<RecordArray>(*std::move(records), limit)](
                    net::HttpSendPiece send) {
    loop->RunBlocking([array, send = std::move(send)]() mutable { send(array->Next()); });
  };
  return answer;
}

}  // namespace eventlog::inline v1::kafka
