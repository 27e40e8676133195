#include "system/errors/handles.h"

#include "support/catch.h"

namespace eventlog::test {

Handles MakeHandles(LogOptions options) {
  Handles made;
  made.log = OpenLog(std::move(options));
  made.topic = *made.log.OpenTopic("t");
  made.compacted = *made.log.OpenTopic("c", {.cleanup_policy = CleanupPolicy::kCompact});
  for (int i = 0; i < 2; ++i) REQUIRE(made.compacted.Append({.key = "k", .value = "v"}).ok());
  made.consumer = *made.log.NewConsumer({.group = "g", .assignment = {{"t", 0}}});
  made.producer = *made.log.NewProducer();
  const Topic jobs = *made.log.OpenTopic("jobs");
  for (int i = 0; i < 2; ++i) REQUIRE(jobs.Append({.value = "v"}).ok());
  made.queue = *made.log.NewShareConsumer({.group = "workers", .topics = {"jobs"}});
  REQUIRE(made.queue.Poll(absl::ZeroDuration(), &made.job).ok());
  return made;
}

MethodResults CallEverything(Handles* handles) {
  Log& log = handles->log;
  const Topic& topic = handles->topic;
  Consumer& consumer = handles->consumer;
  ConsumerRecords records;
  WriteBatch batch;
  batch.Append(topic, {.value = "v"});
  const RecordView job = handles->job.empty() ? RecordView() : handles->job[0];
  const std::vector<TopicPartition> all = {{"t", 0}};
  const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 0}};
  return {{"Log::OpenTopic", log.OpenTopic("t").status()},
          {"Log::CreateTopic", log.CreateTopic("u").status()},
          {"Log::AlterTopic", log.AlterTopic("t", {})},
          {"Log::DeleteTopic", log.DeleteTopic("u")},
          {"Log::DescribeTopic", log.DescribeTopic("t").status()},
          {"Log::ListTopics", log.ListTopics().status()},
          {"Log::NewProducer", log.NewProducer().status()},
          {"Log::NewConsumer", log.NewConsumer({.topics = {"t"}}).status()},
          {"Log::Write", log.Write(batch)},
          {"Log::ListGroups", log.ListGroups().status()},
          {"Log::CommittedOffsets", log.CommittedOffsets("g").status()},
          {"Log::DescribeGroup", log.DescribeGroup("g").status()},
          {"Log::AlterOffsets", log.AlterOffsets("h", offsets)},
          {"Log::DeleteGroup", log.DeleteGroup("h")},
          {"Log::HoldRecords", log.HoldRecords({"h", {"t"}})},
          {"Log::RunMaintenance", log.RunMaintenance()},
          {"Log::CheckWritable", log.CheckWritable()},
          {"Log::Backup", log.Backup("")},
          {"Log::Reopen", log.Reopen()},
          {"Topic::Append", topic.Append({.value = "v"}).status()},
          {"Topic::AppendAll", topic.AppendAll({{.value = "v"}})},
          {"Topic::GetWatermarks", topic.GetWatermarks(0).status()},
          {"Topic::Latest", topic.Latest("k").status()},
          {"Topic::History", topic.History("k", 0, &records)},
          {"Topic::ListOffsets", topic.ListOffsets(OffsetSpec::Latest()).status()},
          {"Topic::DeleteRecords", topic.DeleteRecords(0, 0)},
          {"Topic::Compact", handles->compacted.Compact()},
          {"Consumer::Poll", consumer.Poll(absl::ZeroDuration(), &records)},
          {"Consumer::CheckMembership", consumer.CheckMembership()},
          {"Consumer::Rejoin", consumer.Rejoin()},
          {"Consumer::ReadyFd", consumer.ReadyFd().status()},
          {"Consumer::Commit", consumer.Commit()},
          {"Consumer::Commit", consumer.Commit(offsets)},
          {"Consumer::Committed", consumer.Committed().status()},
          {"Consumer::Seek", consumer.Seek(OffsetSpec::Earliest())},
          {"Consumer::Seek", consumer.Seek({"t", 0}, OffsetSpec::Latest())},
          {"Consumer::Seek", consumer.Seek(offsets)},
          {"Consumer::Position", consumer.Position({"t", 0}).status()},
          {"Consumer::ListOffsets", consumer.ListOffsets(OffsetSpec::Latest()).status()},
          {"Consumer::Lag", consumer.Lag().status()},
          {"Consumer::Assign", consumer.Assign({{"t", 0}})},
          {"Consumer::Pause", consumer.Pause(all)},
          {"Consumer::Resume", consumer.Resume(all)},
          {"Log::NewShareConsumer",
           log.NewShareConsumer({.group = "others", .topics = {"t"}}).status()},
          {"ShareConsumer::Poll", handles->queue.Poll(absl::ZeroDuration(), &records)},
          {"ShareConsumer::ReadyFd", handles->queue.ReadyFd().status()},
          {"ShareConsumer::Accept", handles->queue.Accept(job)},
          {"ShareConsumer::Release", handles->queue.Release(job)},
          {"ShareConsumer::GiveBack", handles->queue.GiveBack(job)},
          {"ShareConsumer::ExemptFromIsolation", handles->queue.ExemptFromIsolation(job)},
          {"ShareConsumer::Reject", handles->queue.Reject(job, "bad")},
          {"Producer::Send", handles->producer.Send(topic, {.value = "v"})},
          {"Producer::Flush", handles->producer.Flush()}};
}

}  // namespace eventlog::test
