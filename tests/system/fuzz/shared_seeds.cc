// Seeds of the messages between the processes of a shared log.
#include <string>

#include "multiprocess/protocol/messages.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {

void AddSharedSeeds(std::map<std::string, Corpus>* corpora) {
  using namespace internal::multiprocess;  // NOLINT(google-build-using-namespace)
  Corpus& corpus = (*corpora)["shared_message"];
  const auto add = [&](char kind, const auto& message) {
    std::string bytes(1, kind);
    Encode(message, &bytes);
    corpus["seed-" + std::to_string(corpus.size())] = bytes;
    corpus["seed-" + std::to_string(corpus.size())] = bytes.substr(0, bytes.size() - 1);
  };
  const TopicRef topic = {"t", 1};
  const ProducerRecord record = {.key = "k", .value = "v", .partition = 0};
  const JobRef job = {"w", topic, 0, 0, 7};
  const TopicPartitionOffset offset = {"t", 0, 1};
  const WriteElements write = {
      1000,
      {WriteElements::Record{topic, record}, WriteElements::Commit{{"g"}, offset},
       WriteElements::Version{topic, "k", 0}, job}};
  for (const Request& request :
       std::vector<Request>{AppendRecords{1000, {{topic, 0, {record, record}}}},
                            write,
                            CountStored{{{0, 1, 0, topic.id, 0}}},
                            OpenTopic{"u", {.partitions = 2}},
                            AlterTopic{topic, {.retention = absl::Hours(1)}},
                            DeleteTopic{topic},
                            DeleteRecords{topic, 0, 1},
                            CompactTopic{topic},
                            AlterOffsets{"g", {offset}},
                            DeleteGroup{"g"},
                            ChangeNotes{"g", {{"__:holds:t", 0, 0}}},
                            DescribeGroup{"g"},
                            RunMaintenance{absl::Seconds(1)},
                            ReleaseJob{job},
                            RejectJob{job, "dead", "why"},
                            GiveBackJob{job},
                            RejectJob{job, "dead", "why", "details"},
                            GiveBackJob{job, absl::Seconds(1)},
                            ExemptJob{job},
                            ListJobs{topic, {"w", 0, 0, 10, 10}},
                            CancelJobs{"w", topic, 0, {{0, "id"}}},
                            EraseRecords{topic, {0}},
                            WriteElements{1000, {WriteElements::Managed{topic, {0, {{1, 2}}}}}},
                            WriteElements{1000, {}, WriteElements::Fencing{{{"g", 1}}, {topic}}}}) {
    add(0, request);
  }
  const std::vector<RegistrationState> consumers = {
      {.id = 1, .worker = ShareConsumerOptions{.group = "w", .topics = {"t"}}},
      {.id = 2,
       .partitions = {{"t", 0}},
       .member = MemberState{"g", Assignor::kUniform, 9, {"t"}, {topic}, {{{"t", 0}, topic.id}}}}};
  add(1, FirstMessage(Hello{5, 1, consumers, {{7, "w", topic, 0, {}, {{0, 1}}}}}));
  add(1, FirstMessage(LineHello{5}));
  add(1, FirstMessage(LineHello{5, true}));
  add(2, Report{1, consumers, {7}, {1}});
  add(2, Report{1, consumers, {}, {}, std::vector<int64_t>{2}});
  add(2, Report{1, consumers, {}, {}, std::vector<int64_t>{2}, true});
  add(3, Greeting{.owner = 5, .refusal = absl::PermissionDeniedError("no")});
  add(4, Welcome{1000});
  add(5, Notification{
             .consumers = {{.id = 2, .change = internal::GroupChange{.revoked = {{"t", 0}}}}}});
  add(6, internal::multiprocess::Response{
             .parts = {absl::OkStatus()}, .stored = {1}, .events = {{}}, .jobs = {{}}});
}

}  // namespace eventlog::test
