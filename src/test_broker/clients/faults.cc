#include "test_broker/clients/faults.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "eventlog/status_macros.h"
#include "kafka/protocol/requests.h"
#include "kafka/request/request_json.h"
#include "test_broker/clients/request_parts.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::size_t kMaxRequests = 10'000;
constexpr std::size_t kMaxRequestBytes = 256 << 20;

MemoryLimit* memory_limit = nullptr;

// Returns the maximum total size of the recorded requests.
std::size_t MaxRecordedBytes() {
  if (memory_limit == nullptr) return kMaxRequestBytes;
  return std::min(kMaxRequestBytes, memory_limit->max_bytes / 8);
}

// Returns the fault that rejects the request, if its records would exceed the memory limit.
std::optional<KafkaFault> EnforceMemoryLimit(Exchange* exchange) {
  if (memory_limit == nullptr || exchange->api().key != api::kProduce.key ||
      memory_limit->used_bytes() + exchange->body().size() <= memory_limit->max_bytes) {
    return std::nullopt;
  }
  ++memory_limit->rejections;
  exchange->ChangeResponse<ProduceResponse>([](ProduceResponse* response) {
    for (auto& topic : response->topics) {
      for (auto& partition : topic.partitions) partition.error_message = memory_limit->message;
    }
  });
  return KafkaFault{.error = "POLICY_VIOLATION"};
}

// Whether any topic name or id field in `value` equals one of `texts`.
bool Names(const nlohmann::ordered_json& value, const std::vector<std::string>& texts) {
  if (value.is_string()) {
    return std::find(texts.begin(), texts.end(), value.get<std::string>()) != texts.end();
  }
  if (value.is_array()) {
    return std::any_of(value.begin(), value.end(),
                       [&](const auto& element) { return Names(element, texts); });
  }
  if (!value.is_object()) return false;
  for (const auto& [name, field] : value.items()) {
    const bool is_topic = name == "name" || name.find("topic") != std::string::npos;
    if (is_topic && Names(field, texts)) return true;
  }
  return false;
}

bool MatchesRequest(const KafkaFault& fault, const Exchange& exchange, int32_t broker) {
  const bool is_first = exchange.api().key == api::kApiVersions.key;
  return (fault.api.empty() ? !is_first : fault.api == exchange.api().name) &&
         (fault.client_id.empty() || fault.client_id == exchange.client().id) &&
         (fault.broker == 0 || fault.broker == broker);
}

bool MatchesPart(const KafkaFault& fault, const TopicPartition& part, const Exchange& exchange,
                 TopicFinder* topics) {
  if (fault.topic.empty()) return true;
  if (fault.partition.has_value()) return part == TopicPartition{fault.topic, *fault.partition};
  if (part != TopicPartition{"", kWholeTopic}) return part.topic == fault.topic;
  std::vector<std::string> texts = {fault.topic};
  const TopicFinder::Found found = topics->ByName(fault.topic);
  if (found.topic != nullptr) texts.push_back(topics->IdOf(*found.topic).ToBase64());
  const auto json = ToJson(exchange);
  return json.has_value() && Names(*json, texts);
}

}  // namespace

void Faults::SetMemoryLimit(MemoryLimit* limit) { memory_limit = limit; }

absl::Status Faults::CheckApi(std::string_view api) {
  const bool exists = api.empty() || std::any_of(std::begin(kApis), std::end(kApis),
                                                 [&](const Api& each) { return each.name == api; });
  if (exists) return absl::OkStatus();
  return absl::InvalidArgumentError("unknown Kafka API: " + std::string(api));
}

absl::Status Faults::Inject(KafkaFault fault) {
  EVENTLOG_RETURN_IF_ERROR(CheckApi(fault.api));
  const std::optional<ErrorCode> error = FindErrorCode(fault.error);
  if (!fault.error.empty() && error.value_or(ErrorCode::kNone) == ErrorCode::kNone) {
    return absl::InvalidArgumentError("unknown Kafka error code: " + fault.error);
  }
  const bool does_something =
      error.has_value() || fault.disconnect || fault.delay > absl::ZeroDuration();
  if (!does_something || fault.times < 1 || fault.delay < absl::ZeroDuration()) {
    return absl::InvalidArgumentError(
        "the fault does nothing: set 'error', 'delay' or 'disconnect', and a 'times' of 1 or more");
  }
  if (fault.partition.has_value() && (fault.topic.empty() || *fault.partition < 0)) {
    return absl::InvalidArgumentError(
        "a fault's 'partition' must be 0 or more, and needs a 'topic'");
  }
  internal::MutexLock lock(&mutex_);
  faults_.push_back(std::move(fault));
  return absl::OkStatus();
}

std::vector<KafkaFault> Faults::Left() const {
  internal::MutexLock lock(&mutex_);
  return {faults_.begin(), faults_.end()};
}

void Faults::Heal() {
  internal::MutexLock lock(&mutex_);
  faults_.clear();
}

std::vector<KafkaRequest> Faults::Requests(std::string_view api) const {
  std::deque<std::shared_ptr<const RecordedRequest>> noted;
  {
    internal::MutexLock lock(&mutex_);
    noted = requests_;
  }
  std::vector<KafkaRequest> requests;
  std::size_t bytes = 0;  // total size of the JSON, in which records are decompressed
  for (auto each = noted.rbegin(); each != noted.rend(); ++each) {
    const RecordedRequest& request = **each;
    if (!api.empty() && request.api.name != api) continue;
    std::optional<std::string> body = ToJsonText(request.api, request.version, request.body);
    if (!body.has_value()) continue;
    bytes += body->size();
    if (bytes > MaxRecordedBytes()) break;
    requests.push_back(
        {std::string(request.api.name), request.version, request.client_id, *std::move(body)});
  }
  std::reverse(requests.begin(), requests.end());
  return requests;
}

void Faults::ForgetRequests() {
  internal::MutexLock lock(&mutex_);
  requests_.clear();
  request_bytes_ = 0;
}

void Faults::Record(const Exchange& exchange) {
  auto request = std::make_shared<const RecordedRequest>(RecordedRequest{
      exchange.api(), exchange.version(), exchange.client().id, std::string(exchange.body())});
  internal::MutexLock lock(&mutex_);
  request_bytes_ += request->body.size();
  requests_.push_back(std::move(request));
  while (requests_.size() > kMaxRequests || request_bytes_ > MaxRecordedBytes()) {
    request_bytes_ -= requests_.front()->body.size();
    requests_.pop_front();
  }
}

std::map<TopicPartition, KafkaFault> Faults::Take(Exchange* exchange, int32_t broker,
                                                  const std::vector<TopicPartition>& parts,
                                                  TopicFinder* topics) {
  std::map<TopicPartition, KafkaFault> taken;
  if (const std::optional<KafkaFault> rejection = EnforceMemoryLimit(exchange)) {
    for (const TopicPartition& part : parts) taken.emplace(part, *rejection);
    return taken;
  }
  internal::MutexLock lock(&mutex_);
  for (KafkaFault& fault : faults_) {
    if (!MatchesRequest(fault, *exchange, broker)) continue;
    const std::size_t before = taken.size();
    for (const TopicPartition& part : parts) {
      if (MatchesPart(fault, part, *exchange, topics)) taken.emplace(part, fault);
    }
    if (taken.size() > before && fault.times != KafkaFault::kAlways) --fault.times;
  }
  faults_.remove_if([](const KafkaFault& fault) { return fault.times == 0; });
  return taken;
}

}  // namespace eventlog::inline v1::kafka
