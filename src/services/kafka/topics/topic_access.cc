#include "kafka/topics/topic_access.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/error.h"
#include "catalog/topic_config.h"
#include "client/consumer_state.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "eventlog/errors.h"
#include "fmt/format.h"
#include "format/record.h"
#include "kafka/protocol/batch.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {

using internal::HandleAccess;

namespace {

// No Kafka request can carry a larger record.
constexpr int64_t kMaxClientRecordBytes = int64_t{100} << 20;

// The caller must hold a Call.
absl::StatusOr<std::shared_ptr<internal::TopicState>> FindOrAutoCreate(
    internal::Engine* engine, const std::string& name, const TopicOptions& defaults) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(name));
  auto topic = engine->topics().Find(name);
  if (topic.ok()) return topic;
  return engine->topic_manager()->OpenTopic(name, defaults);
}

// Appends the record as a batch whose timestamp type is LogAppendTime.
absl::StatusOr<RecordMetadata> AppendStamped(const internal::TopicState& topic, int32_t partition,
                                             const ProducerRecord& record,
                                             const internal::LogMoment& now) {
  std::string encoded(internal::EncodedRecordBytes(record, 0, 0), '\0');
  internal::EncodeRecord(encoded.data(), record, 0, 0);
  ClientBatch batch = {.records = encoded};
  batch.header.record_count = 1;
  batch.header.last_offset_delta = 0;
  StampBatch(internal::TimestampMs(record, now.wall_ms), &batch);
  EVENTLOG_ASSIGN_OR_RETURN(
      const int64_t offset,
      topic.engine()->appender().AppendEncoded(
          topic, partition, {batch.header, batch.body, batch.records, batch.pin}, now));
  return internal::MetadataOf(record, partition, offset, now.wall_ms);
}

}  // namespace

absl::StatusOr<Topic> OpenToAppend(const std::shared_ptr<internal::Engine>& engine,
                                   const std::string& name, const TopicOptions& defaults) {
  const internal::Call call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, FindOrAutoCreate(engine.get(), name, defaults));
  return HandleAccess::Make<Topic>(internal::KeepWith(engine, std::move(topic)));
}

ClientRules::ClientRules(const internal::TopicConfig& config)
    : limits_{.partitions = config.partitions,
              .max_record_bytes = BatchRulesOf(config).max_bytes,
              .key_rules = internal::KeyRulesOf(config),
              .any_time = true} {}

absl::Status ClientRules::Check(const ClientRecord& client_record) const {
  const auto& [record, force] = client_record;
  const auto bytes = static_cast<int64_t>(internal::MaxEncodedRecordBytes(record));
  const auto too_large = [bytes](std::string_view limit_name, int64_t limit) {
    return internal::MakeError(
        ErrorReason::kRecordTooLarge,
        fmt::format("cannot append a record of {} bytes: {} is {}", bytes, limit_name, limit));
  };
  if (bytes > kMaxClientRecordBytes) {
    return too_large("the maximum size of a Kafka request", kMaxClientRecordBytes);
  }
  if (record.timestamp == absl::InfinitePast() || record.timestamp == absl::InfiniteFuture()) {
    return internal::MakeError(ErrorReason::kInvalidOption, "the record timestamp is infinite");
  }
  internal::RecordLimits limits = limits_;
  if (force) {
    limits.max_record_bytes = kMaxClientRecordBytes;
    limits.key_rules &= internal::kHasKeyIndex | internal::kManaged;
  }
  absl::Status checked = internal::CheckRecord(record, limits);
  if (ReasonOf(checked) != ErrorReason::kRecordTooLarge) return checked;
  return too_large("the topic's max.message.bytes", limits.max_record_bytes);
}

absl::StatusOr<std::vector<RecordMetadata>> AppendAllAsClient(
    const std::shared_ptr<internal::Engine>& engine, const std::string& topic,
    const TopicOptions& defaults, absl::Span<const ClientRecord> records) {
  const internal::Call call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto to, FindOrAutoCreate(engine.get(), topic, defaults));
  const internal::TopicConfig config = to->config();
  const ClientRules rules(config);
  std::vector<ProducerRecord> checked;
  std::vector<int32_t> partitions;
  for (const ClientRecord& each : records) {
    const absl::Status status = rules.Check(each);
    if (!status.ok()) return internal::WithFailedIndex(status, checked.size());
    checked.push_back(each.record);
    partitions.push_back(to->Route(each.record));
  }
  std::vector<RecordMetadata> appended;
  if (checked.empty()) return appended;
  const internal::LogMoment now = engine->log_time().Now();
  // An encoded batch cannot carry preconditions.
  if (BatchRulesOf(config).append_time &&
      std::none_of(checked.begin(), checked.end(), internal::HasExpectation)) {
    for (std::size_t i = 0; i < checked.size(); ++i) {
      EVENTLOG_ASSIGN_OR_RETURN(appended.emplace_back(),
                                AppendStamped(*to, partitions[i], checked[i], now));
    }
    return appended;
  }
  EVENTLOG_RETURN_IF_ERROR(engine->Mutate([&](auto& mutations) {
    return mutations.AppendAll(*to, partitions, checked, now, &appended);
  }));
  return appended;
}

absl::StatusOr<RecordMetadata> AppendAsClient(const std::shared_ptr<internal::Engine>& engine,
                                              const std::string& topic,
                                              const TopicOptions& defaults,
                                              const ProducerRecord& record, bool force) {
  const ClientRecord one = {record, force};
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<RecordMetadata> appended,
                            AppendAllAsClient(engine, topic, defaults, {&one, 1}));
  return appended.front();
}

absl::StatusOr<CommittedRecords> CommittedRecords::Open(
    const std::shared_ptr<internal::Engine>& engine, const std::string& topic, const Range& range) {
  const internal::ReadingCall call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(topic));
  EVENTLOG_ASSIGN_OR_RETURN(const auto found, engine->topics().Find(topic));
  EVENTLOG_ASSIGN_OR_RETURN(
      auto consumer,
      internal::ConsumerState::Create(engine, {.until = OffsetSpec::Latest(),
                                               .auto_offset_reset = AutoOffsetReset::kEarliest,
                                               .isolation_level = IsolationLevel::kReadCommitted}));
  CommittedRecords records;
  records.consumer_ = HandleAccess::Make<Consumer>(std::move(consumer));
  records.topic_ = topic;
  records.partition_ = range.partition.value_or(0);
  records.last_ = range.partition.value_or(static_cast<int32_t>(found->partitions().size()) - 1);
  records.offset_ = range.offset;
  EVENTLOG_RETURN_IF_ERROR(records.Begin());
  return records;
}

// The caller may hold a Call, which the destructor of Consumer would take for an interrupted one.
CommittedRecords::~CommittedRecords() { HandleAccess::State(consumer_).reset(); }

absl::Status CommittedRecords::Next(ConsumerRecords* records) {
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(consumer_.Poll(absl::ZeroDuration(), records));
    if (!records->empty()) return absl::OkStatus();
    if (!records->caught_up()) continue;
    if (partition_ == last_) return absl::OkStatus();
    ++partition_;
    EVENTLOG_RETURN_IF_ERROR(Begin());
  }
}

absl::Status CommittedRecords::Begin() {
  EVENTLOG_RETURN_IF_ERROR(consumer_.Assign({{topic_, partition_}}));
  if (offset_ == 0) return absl::OkStatus();
  const absl::Status moved = consumer_.Seek(OffsetSpec::At(offset_));
  // Do not seek to the log start offset in the error, because it may have advanced again.
  if (ReasonOf(moved) == ErrorReason::kBelowLogStart) return consumer_.Seek(OffsetSpec::Earliest());
  return ActualOffset(moved).has_value() ? consumer_.Seek(OffsetSpec::Latest()) : moved;
}

absl::Status VisitCommitted(const std::shared_ptr<internal::Engine>& engine,
                            const std::string& topic,
                            absl::FunctionRef<bool(const RecordView&)> visit) {
  EVENTLOG_ASSIGN_OR_RETURN(CommittedRecords from, CommittedRecords::Open(engine, topic, {}));
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(from.Next(&records));
    for (const RecordView& record : records) {
      if (!visit(record)) return absl::OkStatus();
    }
  } while (!records.empty());
  return absl::OkStatus();
}

absl::StatusOr<int32_t> CountPartitions(internal::Engine* engine, const std::string& topic) {
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto found, engine->topics().Find(topic));
  return static_cast<int32_t>(found->partitions().size());
}

absl::StatusOr<internal::TopicConfig> FindTopicConfig(internal::Engine* engine,
                                                      const std::string& topic) {
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto found, engine->topics().Find(topic));
  return found->config();
}

absl::StatusOr<std::vector<std::string>> TopicNames(internal::Engine* engine) {
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return engine->topics().Names();
}

}  // namespace eventlog::inline v1::kafka
