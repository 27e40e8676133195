// The calls of topics and writes.
#include "client/handle_access.h"
#include "engine/queues/job_outcomes.h"
#include "engine/topics/topic_state.h"
#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote::calls {
namespace {

using internal::HandleAccess;

StatusOr<TopicFacts> FactsOf(const StatusOr<Topic>& topic) {
  EVENTLOG_RETURN_IF_ERROR(topic);
  const internal::TopicState& state = *HandleAccess::State(*topic);
  return TopicFacts{{*state.name(), state.id()},
                    internal::JobId::Of(state, 0, {}).topic_id,
                    topic->partitions(),
                    internal::KeyRulesOf(state.config())};
}

StatusOr<ManagedTopic> ManagedTopicOf(Session session, const TopicRef& ref) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, session.TopicOf(ref));
  if (!HandleAccess::State(topic)->is_managed()) {
    return internal::MakeError(ErrorReason::kConfigMismatch, ref.name + " is an ordinary topic");
  }
  return HandleAccess::Make<ManagedTopic>(HandleAccess::State(topic));
}

// Turns the elements of a call into those of this log.
class BatchBuilder {
 public:
  BatchBuilder(Session session, const WriteElements& write) : session_(session), write_(write) {
    for (const TopicRef& topic : write.topics) topics_.push_back(session.TopicOf(topic));
  }

  const std::vector<StatusOr<Topic>>& topics() const { return topics_; }
  StatusOr<Topic> TopicAt(uint32_t index) const {
    if (index < topics_.size()) return topics_[index];
    return absl::InvalidArgumentError("the element names no topic");
  }
  StatusOr<WriteBatch> Build() {
    HandleAccess::State(batch_) = std::make_unique<internal::WriteBatchState>();
    for (const ConsumerGroupMetadata& member : write_.members) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto here, session_.Translate(member));
      batch_.ExpectMembership(here);
    }
    for (const auto& element : write_.elements) {
      const Status added = std::visit([this](const auto& kind) { return Add(kind); }, element);
      if (!added.ok()) return internal::WithFailedIndex(added, batch_.size());
    }
    return std::move(batch_);
  }
  // Call it after the write has succeeded.
  void ForgetJobs() const {
    for (const JobRef& job : write_.jobs()) session_.jobs().Forget(job);
  }

 private:
  Status Add(const WriteElements::Append& append) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, TopicAt(append.topic));
    batch_.Append(topic, append.record);
    return absl::OkStatus();
  }
  Status Add(const WriteElements::Commit& commit) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto member, session_.Translate(commit.group));
    batch_.CommitOffsets(member, {&commit.offset, 1});
    return absl::OkStatus();
  }
  Status Add(const WriteElements::Version& version) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, TopicAt(version.topic));
    batch_.ExpectVersion(topic, version.key, version.version);
    return absl::OkStatus();
  }
  Status Add(const JobRef& job) {
    EVENTLOG_ASSIGN_OR_RETURN(internal::HeldRecord held, session_.jobs().Find(job));
    HandleAccess::State(batch_)->Accept(std::move(held));
    return absl::OkStatus();
  }

  Session session_;
  const WriteElements& write_;
  std::vector<StatusOr<Topic>> topics_;
  WriteBatch batch_;
};

}  // namespace

StatusOr<TopicFacts> OpenTopic(Session session, Name name, const TopicOptions& options) {
  return FactsOf(session.log().OpenTopic(name, options));
}

StatusOr<TopicFacts> CreateTopic(Session session, Name name, const TopicOptions& options) {
  return FactsOf(session.log().CreateTopic(name, options));
}

StatusOr<TopicFacts> RefreshTopic(Session session, const TopicRef& topic) {
  return FactsOf(session.TopicOf(topic));
}

Status AlterTopic(Session session, Name name, const TopicOptions& options,
                  const AlterTopicOptions& how) {
  return session.log().AlterTopic(name, options, how);
}

Status DeleteTopic(Session session, Name name) { return session.log().DeleteTopic(name); }

StatusOr<TopicDescription> DescribeTopic(Session session, Name name) {
  return session.log().DescribeTopic(name);
}

StatusOr<std::vector<std::string>> ListTopics(Session session) {
  return session.log().ListTopics();
}

StatusOr<RecordMetadata> Append(Session session, const TopicRef& topic,
                                const ProducerRecord& record) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.Append(record);
}

StatusOr<std::vector<RecordMetadata>> AppendAll(Session session, const TopicRef& topic,
                                                const std::vector<ProducerRecord>& records) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  std::vector<RecordMetadata> metadata;
  EVENTLOG_RETURN_IF_ERROR(found.AppendAll(records, &metadata));
  return metadata;
}

StatusOr<SendResults> SendAll(Session session, const WriteElements& records) {
  const BatchBuilder builder(session, records);
  SendResults results;
  results.records.resize(records.elements.size());
  EVENTLOG_ASSIGN_OR_RETURN(Producer producer,
                            session.log().NewProducer({.buffer_bytes = int64_t{1} << 30}));
  for (std::size_t i = 0; i < records.elements.size(); ++i) {
    const auto* const append = std::get_if<WriteElements::Append>(&records.elements[i]);
    if (append == nullptr) continue;
    StatusOr<RecordMetadata>* const result = &results.records[i];
    const auto done = [result](const StatusOr<RecordMetadata>& stored) {
      *result = stored.ok() ? stored : internal::OwnCopy(stored.status());
    };
    const StatusOr<Topic> topic = builder.TopicAt(append->topic);
    const Status sent = topic.ok() ? producer.Send(*topic, append->record, done) : topic.status();
    if (!sent.ok()) *result = sent;
  }
  producer.Close().IgnoreError();  // each record has its result
  for (StatusOr<RecordMetadata>& result : results.records) {
    if (ReasonOf(result.status()) != ErrorReason::kNotLeader) continue;
    result = UnknownOutcome("the server has stopped leading");
  }
  for (const StatusOr<Topic>& topic : builder.topics()) {
    if (topic.ok()) results.topics.push_back(*FactsOf(topic));
  }
  return results;
}

StatusOr<std::vector<RecordMetadata>> Write(Session session, const WriteElements& write) {
  BatchBuilder builder(session, write);
  EVENTLOG_ASSIGN_OR_RETURN(const WriteBatch batch, builder.Build());
  std::vector<RecordMetadata> metadata;
  EVENTLOG_RETURN_IF_ERROR(session.log().Write(batch, &metadata));
  builder.ForgetJobs();
  return metadata;
}

StatusOr<Record> Latest(Session session, const TopicRef& topic, BytesView key) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.Latest(key);
}

StatusOr<RecordRuns> History(Session session, const TopicRef& topic, BytesView key, int64_t from) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  ConsumerRecords records;
  EVENTLOG_RETURN_IF_ERROR(found.History(key, from, &records));
  return RunsOf(records);
}

StatusOr<Watermarks> GetWatermarks(Session session, const TopicRef& topic, int32_t partition) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.GetWatermarks(partition);
}

StatusOr<Offsets> ListOffsets(Session session, const TopicRef& topic, const OffsetSpec& spec) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.ListOffsets(spec);
}

Status DeleteRecords(Session session, const TopicRef& topic, int32_t partition, int64_t offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.DeleteRecords(partition, offset);
}

Status Compact(Session session, const TopicRef& topic) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return found.Compact();
}

StatusOr<SelectedRecords> ReadManaged(Session session, const TopicRef& topic, const Selectors& any,
                                      int64_t begin, int64_t end, int64_t max_records,
                                      bool backwards) {
  EVENTLOG_ASSIGN_OR_RETURN(const ManagedTopic found, ManagedTopicOf(session, topic));
  ManagedRead read = {any, begin, end, max_records, backwards};
  ConsumerRecords records;
  EVENTLOG_RETURN_IF_ERROR(found.Read(&read, &records));
  return SelectedRecords{RunsOf(records), read.begin, read.end};
}

StatusOr<int64_t> WriteManaged(Session session, const TopicRef& topic,
                               const std::vector<ProducerRecord>& records, const Selectors& unless,
                               int64_t from, const WriteElements& with) {
  EVENTLOG_ASSIGN_OR_RETURN(const ManagedTopic found, ManagedTopicOf(session, topic));
  BatchBuilder builder(session, with);
  EVENTLOG_ASSIGN_OR_RETURN(const WriteBatch batch, builder.Build());
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t last, found.Write({records, unless, from, &batch}));
  builder.ForgetJobs();
  return last;
}

Status CheckErasable(Session session, const TopicRef& topic) {
  EVENTLOG_ASSIGN_OR_RETURN(const ManagedTopic found, ManagedTopicOf(session, topic));
  return found.CheckErasable();
}

Status EraseManaged(Session session, const TopicRef& topic, const std::vector<int64_t>& offsets) {
  EVENTLOG_ASSIGN_OR_RETURN(const ManagedTopic found, ManagedTopicOf(session, topic));
  return found.Erase(offsets);
}

}  // namespace eventlog::inline v1::remote::calls
