// Errors of invalid requests: names, options, records and groups.

#include "components/replication/site.h"
#include "core/multiprocess/processes.h"
#include "eventlog/managed_topic.h"
#include "support/catch.h"
#include "support/worlds.h"
#include "system/errors/observed_errors.h"

namespace eventlog::test {

void ExpectOfNames(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    const std::string bad = "a b";
    const std::string reserved = "__acls";
    const std::string none = "none";
    using Reason = ErrorReason;
    errors->Expect("Log::OpenTopic", Reason::kInvalidTopicName, log.OpenTopic(bad).status());
    errors->Expect("Log::CreateTopic", Reason::kInvalidTopicName, log.CreateTopic(bad).status());
    errors->Expect("Log::AlterTopic", Reason::kInvalidTopicName, log.AlterTopic(bad, {}));
    errors->Expect("Log::DeleteTopic", Reason::kInvalidTopicName, log.DeleteTopic(bad));
    errors->Expect("Log::DescribeTopic", Reason::kInvalidTopicName,
                   log.DescribeTopic(bad).status());
    errors->Expect("Log::OpenTopic", Reason::kReservedTopic, log.OpenTopic(reserved).status());
    errors->Expect("Log::CreateTopic", Reason::kReservedTopic, log.CreateTopic(reserved).status());
    errors->Expect("Log::AlterTopic", Reason::kReservedTopic, log.AlterTopic(reserved, {}));
    errors->Expect("Log::DeleteTopic", Reason::kReservedTopic, log.DeleteTopic(reserved));
    errors->Expect("Log::AlterTopic", Reason::kUnknownTopic, log.AlterTopic(none, {}));
    errors->Expect("Log::DeleteTopic", Reason::kUnknownTopic, log.DeleteTopic(none));
    errors->Expect("Log::DescribeTopic", Reason::kUnknownTopic, log.DescribeTopic(none).status());
    errors->Expect("Log::NewConsumer", Reason::kUnknownTopic,
                   log.NewConsumer({.topics = {none}}).status());
    REQUIRE(log.CreateTopic("t").ok());
    errors->Expect("Log::CreateTopic", Reason::kTopicExists, log.CreateTopic("t").status());
    errors->Expect("Log::NewConsumer", Reason::kUnknownPartition,
                   log.NewConsumer({.assignment = {{"t", 1}}}).status());
    REQUIRE(ManagedTopic::Open(log, "managed").ok());
    const Topic managed = *log.OpenTopic("managed");
    errors->Expect("Topic::Append", Reason::kReservedTopic, managed.Append({}).status());
    errors->Expect("Topic::AppendAll", Reason::kReservedTopic, managed.AppendAll({{.value = ""}}));
    errors->Expect("Topic::DeleteRecords", Reason::kReservedTopic, managed.DeleteRecords(0, 0));
    errors->Expect("Producer::Send", Reason::kReservedTopic, log.NewProducer()->Send(managed, {}));
  }
}

void ExpectOfOptions(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    const TopicOptions wrong = {.segment_bytes = 1};
    const ErrorReason invalid = ErrorReason::kInvalidOption;
    errors->Expect("Log::OpenTopic", invalid, log.OpenTopic("t", wrong).status());
    errors->Expect("Log::CreateTopic", invalid, log.CreateTopic("t", wrong).status());
    REQUIRE(log.CreateTopic("t", {.partitions = 2}).ok());
    errors->Expect("Log::AlterTopic", invalid, log.AlterTopic("t", wrong));
    errors->Expect("Log::AlterTopic", invalid, log.AlterTopic("t", {.partitions = 1}));
    errors->Expect("Log::OpenTopic", ErrorReason::kConfigMismatch,
                   log.OpenTopic("t", {.partitions = 3}).status());
    errors->Expect("Log::NewConsumer", invalid,
                   log.NewConsumer({.topics = {"t"}, .max_poll_records = 0}).status());
    errors->Expect("Log::NewProducer", invalid, log.NewProducer({.buffer_bytes = 1}).status());
    TopicOptions options;
    errors->Expect("SetConfig", invalid, SetConfig(&options, "retention.hours", "1"));
  }
}

void ExpectOfRecords(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    LogOptions options = place.options();
    options.max_record_bytes = 1024;
    options.max_write_bytes = 64 << 10;
    Log log = OpenLog(std::move(options));
    Log other = OpenLog({.memory = true});
    const Topic topic = *log.OpenTopic("t");
    const Topic foreign = *other.OpenTopic("t");
    const Topic deleted = *log.OpenTopic("deleted");
    REQUIRE(log.DeleteTopic("deleted").ok());
    auto producer = log.NewProducer();
    const std::string large(1025, 'x');
    const ProducerRecord too_large = {.value = large};
    const ProducerRecord too_early = {.value = "v", .timestamp = absl::FromUnixMillis(-1)};
    const ProducerRecord nowhere = {.value = "v", .partition = 9};
    const ProducerRecord good = {.value = "v"};
    using Call =
        std::pair<std::string, std::function<absl::Status(const Topic&, const ProducerRecord&)>>;
    const std::vector<Call> calls = {
        {"Topic::Append",
         [](const Topic& to, const ProducerRecord& record) { return to.Append(record).status(); }},
        {"Topic::AppendAll",
         [](const Topic& to, const ProducerRecord& record) { return to.AppendAll({&record, 1}); }},
        {"Log::Write",
         [&](const Topic& to, const ProducerRecord& record) {
           return log.Write(WriteBatch().Append(to, record));
         }},
        {"Producer::Send", [&](const Topic& to, const ProducerRecord& record) {
           return producer->Send(to, record);
         }}};
    for (const auto& [method, call] : calls) {
      errors->Expect(method, ErrorReason::kRecordTooLarge, call(topic, too_large));
      errors->Expect(method, ErrorReason::kInvalidOption, call(topic, too_early));
      errors->Expect(method, ErrorReason::kUnknownPartition, call(topic, nowhere));
      errors->Expect(method, ErrorReason::kUnknownTopic, call(deleted, good));
    }
    errors->Expect("Log::Write", ErrorReason::kWrongLog, calls[2].second(foreign, good));
    errors->Expect("Producer::Send", ErrorReason::kWrongLog, calls[3].second(foreign, good));
    errors->Expect("Log::Write", ErrorReason::kInvalidOption,
                   log.Write(WriteBatch().CommitOffsets({}, {{"t", 0, 1}})));
    errors->Expect("Topic::GetWatermarks", ErrorReason::kUnknownPartition,
                   topic.GetWatermarks(1).status());
    errors->Expect("Topic::GetWatermarks", ErrorReason::kUnknownTopic,
                   deleted.GetWatermarks(0).status());
    errors->Expect("Topic::ListOffsets", ErrorReason::kUnknownTopic,
                   deleted.ListOffsets(OffsetSpec::Latest()).status());
    errors->Expect("Topic::DeleteRecords", ErrorReason::kUnknownTopic, deleted.DeleteRecords(0, 0));
    errors->Expect("Topic::DeleteRecords", ErrorReason::kUnknownPartition,
                   topic.DeleteRecords(1, 0));
  }
}

void ExpectOfKeys(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    const Topic plain = *log.OpenTopic("plain");
    const Topic topic = *log.OpenTopic("t", {.key_index = true});
    const Topic deleted = *log.OpenTopic("deleted");
    REQUIRE(log.DeleteTopic("deleted").ok());
    Producer producer = *log.NewProducer();
    const ProducerRecord record = {.key = "k", .value = "v", .expected_version = 7};
    using Reason = ErrorReason;
    const auto expect = [&](Reason reason, const Topic& to) {
      errors->Expect("Topic::Append", reason, to.Append(record).status());
      errors->Expect("Topic::AppendAll", reason, to.AppendAll({&record, 1}));
      errors->Expect("Log::Write", reason, log.Write(WriteBatch().Append(to, record)));
    };
    expect(Reason::kNoKeyIndex, plain);
    expect(Reason::kConflict, topic);
    errors->Expect("Producer::Send", Reason::kNoKeyIndex, producer.Send(plain, record));
    REQUIRE(producer.Send(topic, record).ok());
    errors->Expect("Producer::Flush", Reason::kConflict, producer.Flush());
    REQUIRE(producer.Send(topic, record).ok());
    errors->Expect("Producer::Close", Reason::kConflict, producer.Close());

    ConsumerRecords records;
    // The timestamps contradict the order in which the key could have reached these partitions.
    const Topic split =
        *log.OpenTopic("split", {.partitions = 2, .cleanup_policy = CleanupPolicy::kCompact});
    REQUIRE(PartitionForKey("d", 2) == 1);
    REQUIRE(split.Append({.key = "d", .value = "v", .timestamp = absl::UnixEpoch()}).ok());
    REQUIRE(split.Append({.key = "d", .value = "w", .partition = 0}).ok());
    const ProducerRecord ambiguous = {.key = "d", .value = "v", .expected_version = 0};
    errors->Expect("Topic::Append", Reason::kAmbiguousKey, split.Append(ambiguous).status());
    errors->Expect("Topic::AppendAll", Reason::kAmbiguousKey, split.AppendAll({&ambiguous, 1}));
    errors->Expect("Producer::Send", Reason::kAmbiguousKey,
                   log.NewProducer()->Send(split, ambiguous));
    errors->Expect("Log::Write", Reason::kAmbiguousKey,
                   log.Write(WriteBatch().Append(split, ambiguous)));
    errors->Expect("Topic::Latest", Reason::kAmbiguousKey, split.Latest("d").status());
    errors->Expect("Topic::History", Reason::kAmbiguousKey, split.History("d", 0, &records));
    errors->Expect("Topic::Latest", Reason::kNoKeyIndex, plain.Latest("k").status());
    errors->Expect("Topic::History", Reason::kNoKeyIndex, plain.History("k", 0, &records));
    errors->Expect("Topic::Latest", Reason::kInvalidOption, topic.Latest(nullptr).status());
    errors->Expect("Topic::History", Reason::kInvalidOption, topic.History(nullptr, 0, &records));
    errors->Expect("Topic::Latest", Reason::kUnknownTopic, deleted.Latest("k").status());
    errors->Expect("Topic::History", Reason::kUnknownTopic, deleted.History("k", 0, &records));
    errors->Expect("Topic::Compact", Reason::kUnknownTopic, deleted.Compact());
    errors->Expect("Topic::Compact", Reason::kInvalidOption, plain.Compact());
  }
}

void ExpectOfFailovers(ObservedErrors* errors) {
  LateGuest two;
  const ConsumerOptions options = {.group = "g", .topics = {"t"}};
  Must(two.guest.OpenTopic("t"));
  Consumer late = Must(two.guest.NewConsumer(options));
  two.MissFailover();
  const Consumer successor = two.TakeOver(options);
  ConsumerRecords records;
  Must(late.Poll(absl::ZeroDuration(), &records));
  const ErrorReason active = ErrorReason::kGroupActive;
  errors->Expect("Consumer::CheckMembership", active, late.CheckMembership());
  errors->Expect("Consumer::Poll", active, late.Poll(absl::ZeroDuration(), &records));
  errors->Expect("Consumer::Rejoin", active, late.Rejoin());

  Site site;
  Must(site.a.replica->log().OpenTopic("t"));
  Consumer reader = Must(site.a.replica->log().NewConsumer({.topics = {"t"}}));
  site.network.Isolate("a");
  const TopicPartitionOffset beyond = {"t", 0, 1};
  errors->Expect("Consumer::Seek", ErrorReason::kNotLeader, reader.Seek({&beyond, 1}));
}

void ExpectOfGroups(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    REQUIRE(log.CreateTopic("t").ok());
    auto loner = log.NewConsumer({.topics = {"t"}});
    const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 0}};
    const OffsetSpec committed = OffsetSpec::Committed();
    using Reason = ErrorReason;
    errors->Expect("Consumer::Commit", Reason::kNoGroup, loner->Commit());
    errors->Expect("Consumer::Commit", Reason::kNoGroup, loner->Commit(offsets));
    errors->Expect("Consumer::Committed", Reason::kNoGroup, loner->Committed().status());
    errors->Expect("Consumer::Seek", Reason::kNoGroup, loner->Seek(committed));
    errors->Expect("Consumer::Seek", Reason::kNoGroup, loner->Seek({"t", 0}, committed));
    errors->Expect("Consumer::ListOffsets", Reason::kNoGroup,
                   loner->ListOffsets(committed).status());
    errors->Expect("Topic::ListOffsets", Reason::kNoGroup,
                   log.OpenTopic("t")->ListOffsets(committed).status());

    auto member = log.NewConsumer({.group = "g", .topics = {"t"}});
    const auto commit = [&](TopicPartitionOffset offset) {
      return member->Commit(std::vector<TopicPartitionOffset>{std::move(offset)});
    };
    errors->Expect("Consumer::Commit", Reason::kBelowLogStart, commit({"t", 0, -1}));
    errors->Expect("Consumer::Commit", Reason::kUnknownTopic, commit({"none", 0, 1}));
    errors->Expect("Consumer::Commit", Reason::kUnknownPartition, commit({"t", 1, 1}));
    errors->Expect("Log::NewConsumer", Reason::kGroupActive,
                   log.NewConsumer({.group = "g", .topics = {"t"}}).status());
    const auto alter = [&](const char* group, TopicPartitionOffset offset) {
      return log.AlterOffsets(group, std::vector<TopicPartitionOffset>{std::move(offset)});
    };
    errors->Expect("Log::AlterOffsets", Reason::kGroupActive, alter("g", {"t", 0, 0}));
    errors->Expect("Log::DeleteGroup", Reason::kGroupActive, log.DeleteGroup("g"));
    errors->Expect("Log::DeleteGroup", Reason::kUnknownGroup, log.DeleteGroup("none"));
    errors->Expect("Log::HoldRecords", Reason::kInvalidOption, log.HoldRecords({"", {"t"}}));
    errors->Expect("Log::DescribeGroup", Reason::kUnknownGroup, log.DescribeGroup("none").status());
    errors->Expect("Log::AlterOffsets", Reason::kInvalidOption, alter("", {"t", 0, 0}));
    errors->Expect("Log::AlterOffsets", Reason::kUnknownTopic, alter("h", {"none", 0, 0}));
    errors->Expect("Log::AlterOffsets", Reason::kUnknownPartition, alter("h", {"t", 1, 0}));
    errors->Expect("Log::AlterOffsets", Reason::kBelowLogStart, alter("h", {"t", 0, -1}));
    errors->Expect("Log::Write", Reason::kBelowLogStart,
                   log.Write(WriteBatch().CommitOffsets({.group = "h"}, {{"t", 0, -1}})));

    Consumer first =
        *log.NewConsumer({.group = "shared", .topics = {"t"}, .assignor = Assignor::kUniform});
    Consumer second =
        *log.NewConsumer({.group = "shared", .topics = {"t"}, .assignor = Assignor::kUniform});
    errors->Expect("Consumer::Commit", Reason::kGroupActive, second.Commit(offsets));
    errors->Expect("Log::Write", Reason::kGroupActive,
                   log.Write(WriteBatch().CommitOffsets(second.GroupMetadata(), offsets)));

    REQUIRE(alter("h", {"t", 0, 0}).ok());  // creates the internal offsets topic
    const TopicPartitionOffset own = {"__consumer_offsets", 0, 1};
    const TopicPartitionOffset large = {"t", 0, 1, -1, std::string(2 << 20, 'm')};
    errors->Expect("Consumer::Commit", Reason::kReservedTopic, commit(own));
    errors->Expect("Consumer::Commit", Reason::kRecordTooLarge, commit(large));
    errors->Expect("Log::AlterOffsets", Reason::kReservedTopic, alter("h", own));
    errors->Expect("Log::AlterOffsets", Reason::kRecordTooLarge, alter("h", large));
    errors->Expect("Log::Write", Reason::kReservedTopic,
                   log.Write(WriteBatch().CommitOffsets({.group = "h"}, {own})));
  }
}

void ExpectOfQueues(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kDirectory}) {
    Place place(world);
    Log log = OpenLog(place.options());
    const Topic jobs = *log.OpenTopic("jobs");
    const std::vector<TopicPartitionOffset> offsets = {{"jobs", 0, 0}};
    REQUIRE(log.AlterOffsets("readers", offsets).ok());
    const Consumer consumer = *log.NewConsumer({.group = "new", .topics = {"jobs"}});
    using Reason = ErrorReason;
    const auto expect = [&](Reason reason, ShareConsumerOptions options) {
      if (options.group.empty()) options.group = "g";
      errors->Expect("Log::NewShareConsumer", reason,
                     log.NewShareConsumer(std::move(options)).status());
    };
    expect(Reason::kInvalidOption, {});
    expect(Reason::kInvalidTopicName, {.group = "a b", .topics = {"jobs"}});
    expect(Reason::kUnknownTopic, {.topics = {"none"}});
    expect(Reason::kReservedTopic, {.topics = {"__consumer_offsets"}});
    expect(Reason::kInconsistentGroupProtocol, {.group = "readers", .topics = {"jobs"}});
    expect(Reason::kGroupActive, {.group = "new", .topics = {"jobs"}});

    ShareConsumer queue = *log.NewShareConsumer(
        {.group = "workers", .topics = {"jobs"}, .dead_letter_topic = "compacted"});
    REQUIRE(log.OpenTopic("compacted", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
    errors->Expect("Log::NewConsumer", Reason::kInconsistentGroupProtocol,
                   log.NewConsumer({.group = "workers", .topics = {"jobs"}}).status());
    errors->Expect("Log::Write", Reason::kInconsistentGroupProtocol,
                   log.Write(WriteBatch().CommitOffsets({.group = "workers"}, offsets)));
    for (int i = 0; i < 2; ++i) REQUIRE(jobs.Append({.value = "v"}).ok());
    ConsumerRecords done;
    ConsumerRecords job;
    REQUIRE(queue.Poll(absl::ZeroDuration(), &done).ok());
    REQUIRE(queue.Poll(absl::ZeroDuration(), &job).ok());
    REQUIRE(queue.Accept(done[0]).ok());
    errors->Expect("ShareConsumer::Accept", Reason::kNotHeld, queue.Accept(done[0]));
    errors->Expect("ShareConsumer::Release", Reason::kNotHeld, queue.Release(done[0]));
    errors->Expect("ShareConsumer::GiveBack", Reason::kNotHeld, queue.GiveBack(done[0]));
    errors->Expect("ShareConsumer::ExemptFromIsolation", Reason::kNotHeld,
                   queue.ExemptFromIsolation(done[0]));
    errors->Expect("ShareConsumer::Reject", Reason::kNotHeld, queue.Reject(done[0], "bad"));
    errors->Expect("Log::Write", Reason::kNotHeld, log.Write(WriteBatch().Accept(done[0])));
    errors->Expect("ShareConsumer::Reject", Reason::kInvalidOption, queue.Reject(job[0], "bad"));
    REQUIRE(log.DeleteTopic("jobs").ok());
    errors->Expect("ShareConsumer::Accept", Reason::kUnknownTopic, queue.Accept(job[0]));
    errors->Expect("ShareConsumer::Release", Reason::kUnknownTopic, queue.Release(job[0]));
    errors->Expect("ShareConsumer::GiveBack", Reason::kUnknownTopic, queue.GiveBack(job[0]));
    errors->Expect("ShareConsumer::ExemptFromIsolation", Reason::kUnknownTopic,
                   queue.ExemptFromIsolation(job[0]));
    errors->Expect("ShareConsumer::Reject", Reason::kUnknownTopic, queue.Reject(job[0], "bad"));
    errors->Expect("ShareConsumer::Poll", Reason::kUnknownTopic,
                   queue.Poll(absl::ZeroDuration(), &job));
  }
}

}  // namespace eventlog::test
