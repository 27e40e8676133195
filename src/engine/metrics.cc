#include "engine/metrics.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/storage_errors.h"
#include "base/sync_times.h"
#include "base/utf8.h"
#include "engine/call.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "engine/offsets/runner_health.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/topic_state.h"
#include "fmt/ranges.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {
namespace {

std::string Heading(std::string_view name, std::string_view type, std::string_view help) {
  return fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
}

// A metric with labeled samples. If there are more than kMaxSamples, the last label is dropped and
// samples with the same remaining labels are summed.
class Metric {
 public:
  using Labels = std::vector<std::string>;  // {`topic="orders"`, `partition="0"`}

  Metric(std::string_view name, std::string_view type, std::string_view help)
      : name_(name), heading_(Heading(name, type, help)) {}

  void Add(Labels labels, int64_t value) { samples_[std::move(labels)] += value; }
  std::string Text() {
    while (samples_.size() > kMaxSamples) DropLastLabel();
    std::string text = heading_;
    for (const auto& [labels, value] : samples_) {
      const std::string all = labels.empty() ? "" : fmt::format("{{{}}}", fmt::join(labels, ","));
      fmt::format_to(std::back_inserter(text), "{}{} {}\n", name_, all, value);
    }
    return text;
  }

 private:
  static constexpr std::size_t kMaxSamples = 2000;

  void DropLastLabel() {
    for (const auto& [labels, value] : std::exchange(samples_, {})) {
      samples_[Labels(labels.begin(), labels.end() - 1)] += value;
    }
  }

  const std::string_view name_;
  const std::string heading_;
  std::map<Labels, int64_t> samples_;
};

// Formats a label whose value is a name chosen by a client. Invalid UTF-8 is escaped, because it
// would make Prometheus reject the whole scrape.
std::string NameLabel(std::string_view what, std::string_view name) {
  std::string label = fmt::format("{}=\"", what);
  for (std::size_t at = 0; at < name.size();) {
    const std::size_t bytes = Utf8CharBytes(name, at);
    if (bytes == 0) {
      fmt::format_to(std::back_inserter(label), "\\\\x{:02x}", static_cast<uint8_t>(name[at]));
    } else if (name[at] == '\n') {
      label += "\\n";
    } else {
      if (name[at] == '"' || name[at] == '\\') label += '\\';
      label += name.substr(at, bytes);
    }
    at += std::max<std::size_t>(bytes, 1);
  }
  return label + '"';
}

// Topic names contain no characters that need escaping.
std::string TopicLabel(std::string_view name) { return fmt::format("topic=\"{}\"", name); }
std::string PartitionLabel(int32_t number) { return fmt::format("partition=\"{}\"", number); }

std::string TextOfPartitions(const OpenTopics& topics) {
  Metric appended("eventlog_records_appended_total", "counter",
                  "Records that were appended: the high watermark.");
  Metric deleted("eventlog_records_deleted_total", "counter",
                 "Records that were deleted from the beginning: the log start offset.");
  Metric bytes("eventlog_segments_bytes", "gauge", "Size of the segments.");
  for (const std::string& name : topics.Names()) {
    const auto topic = topics.Find(name);
    if (!topic.ok()) continue;  // deleted concurrently
    const auto partitions = static_cast<int32_t>((*topic)->partitions().size());
    for (int32_t number = 0; number < partitions; ++number) {
      const Partition& partition = *(*topic)->partition(number);
      const int64_t start = partition.log_start_offset();
      const int64_t end = partition.high_watermark();
      if (end == 0) continue;
      const Metric::Labels labels = {TopicLabel(name), PartitionLabel(number)};
      appended.Add(labels, end);
      deleted.Add(labels, start);
      bytes.Add(labels, partition.bytes());
    }
  }
  return appended.Text() + deleted.Text() + bytes.Text();
}

// Adds the lag of a share group, including partitions in which it has no progress yet.
void AddJobs(const std::string& group, const std::vector<std::shared_ptr<ShareQueue>>& queues,
             Engine* engine, Metric* lags) {
  std::set<int32_t> topics;
  for (const auto& queue : queues) topics.insert(queue->key.topic_id);
  for (const int32_t id : topics) {
    const auto topic = engine->topics().ById(id);
    if (topic == nullptr) continue;
    const auto partitions = static_cast<int32_t>(topic->partitions().size());
    for (int32_t number = 0; number < partitions; ++number) {
      const Partition& partition = *topic->partition(number);
      const int64_t start = partition.log_start_offset();
      const int64_t end = partition.high_watermark();
      if (end == 0) continue;
      lags->Add({NameLabel("group", group), TopicLabel(*topic->name()), PartitionLabel(number)},
                engine->shares()->CountUnfinished({group, id, number}, start, end));
    }
  }
}

// Guests omit this metric, because only the owner runs retention.
std::string TextOfExpiredJobs(Engine* engine) {
  Metric expired("eventlog_jobs_expired_total", "counter",
                 "Unfinished jobs that retention has deleted.");
  for (const std::string& group : engine->shares()->Groups()) {
    for (const auto& queue : engine->shares()->QueuesOf(group)) {
      const auto topic = engine->topics().ById(queue->key.topic_id);
      if (topic == nullptr || engine->is_guest()) continue;
      expired.Add({NameLabel("group", group), TopicLabel(*topic->name())}, queue->expired.load());
    }
  }
  return expired.Text();
}

std::string TextOfHolds(Engine* engine) {
  Metric held("eventlog_group_held_records", "gauge",
              "Unfinished records of the group for which cleanup waits.");
  for (const HeldRecords& each : engine->retention()->CountHeld()) {
    held.Add({NameLabel("group", each.group), TopicLabel(each.topic)}, each.count);
  }
  return held.Text();
}

std::string TextOfGroups(Engine* engine) {
  Metric lags("eventlog_group_lag_records", "gauge", "Records that the group has not finished.");
  Metric members("eventlog_group_members", "gauge", "Open consumers of the group.");
  for (const std::string& group : engine->groups()->ListAll()) {
    if (const auto queues = engine->shares()->QueuesOf(group); !queues.empty()) {
      AddJobs(group, queues, engine, &lags);
      continue;
    }
    const auto described = engine->groups()->Describe(group);
    if (!described.ok()) continue;  // deleted concurrently
    // Guests omit this metric, because only the owner knows the group members in all processes.
    if (!engine->is_guest())
      members.Add({NameLabel("group", group)}, std::ssize(described->members));
    for (const auto& [committed, lag] : described->partitions) {
      const bool is_unused = committed.offset == 0 && lag == 0;
      if (is_unused || lag < 0) continue;
      lags.Add({NameLabel("group", group), TopicLabel(committed.topic),
                PartitionLabel(committed.partition)},
               lag);
    }
  }
  return lags.Text() + members.Text();
}

std::string TextOfConnectors(const std::vector<ConnectorCounts>& connectors) {
  if (connectors.empty()) return {};
  Metric running("eventlog_connector_running", "gauge",
                 "1 if the connector is running or a standby, 0 if it is retrying after an error.");
  Metric records("eventlog_connector_records_total", "counter",
                 "Records that the connector has transferred.");
  Metric refused("eventlog_connector_dead_letters_total", "counter",
                 "Records that the connector's target has permanently rejected.");
  for (const ConnectorCounts& each : connectors) {
    const Metric::Labels name = {NameLabel("connector", each.name)};
    running.Add(name, each.is_running ? 1 : 0);
    records.Add(name, each.records);
    refused.Add(name, each.dead_letters);
  }
  return running.Text() + records.Text() + refused.Text();
}

std::string TextOfBacklogs(const std::vector<RunnerHealth>& runners, absl::Time now) {
  Metric records("eventlog_connector_backlog", "gauge",
                 "Records of the source, such as outbox rows, that are not in the log yet.");
  Metric age("eventlog_connector_backlog_age_seconds", "gauge",
             "Age of the oldest record of the source that is not in the log yet.");
  for (const RunnerHealth& runner : runners) {
    const HealthReport& report = runner.report;
    const bool is_relaying = report.kind == "outbox" && !runner.is_stuck;
    if (!report.backlog.has_value() && !is_relaying) continue;
    const SourceBacklog backlog = report.backlog.value_or(SourceBacklog());
    const Metric::Labels name = {NameLabel("connector", report.name)};
    records.Add(name, backlog.records);
    age.Add(name, std::max<int64_t>(absl::ToInt64Seconds(now - backlog.oldest), 0));
  }
  return records.Text() + age.Text();
}

std::string TextOfRunners(Engine* engine) {
  const std::vector<RunnerHealth> runners =
      LoadHealth(engine).value_or(std::vector<RunnerHealth>());
  if (runners.empty()) return {};
  Metric stuck("eventlog_runner_stuck", "gauge",
               "1 if the connector, view or streams application needs attention, in any process.");
  Metric seconds("eventlog_runner_state_seconds", "gauge",
                 "How long the runner has been in its state.");
  Metric failing("eventlog_runner_failing_offset", "gauge",
                 "The first record that the runner cannot process.");
  for (const auto& [report, since, lag, is_stuck] : runners) {
    const std::string name = NameLabel("runner", report.name);
    stuck.Add({name, NameLabel("kind", report.kind)}, is_stuck ? 1 : 0);
    seconds.Add({name, NameLabel("state", HealthStateName(report.state)),
                 NameLabel("reason", report.reason)},
                std::max<int64_t>(absl::ToInt64Seconds(engine->clock()->Now() - since), 0));
    if (!is_stuck || report.records.empty()) continue;
    const FailingRecord& first = report.records.front();
    failing.Add({name, NameLabel("topic", first.topic), PartitionLabel(first.partition)},
                first.offset);
  }
  return stuck.Text() + seconds.Text() + failing.Text() +
         TextOfBacklogs(runners, engine->clock()->Now());
}

std::string TextOfSharing(const Engine& engine) {
  if (engine.role().sharing() == nullptr) return {};
  Metric role("eventlog_shared_owner", "gauge", "1: this process is the owner of the shared log.");
  Metric guests("eventlog_shared_guests", "gauge", "Guests that this process serves as the owner.");
  Metric available("eventlog_shared_owner_available", "gauge",
                   "0 if the owner is unresponsive or no process can become the owner, else 1.");
  const Sharing::Counts counts = engine.role().sharing()->Count();
  role.Add({}, engine.is_guest() ? 0 : 1);
  guests.Add({}, counts.guests);
  available.Add({}, counts.has_owner ? 1 : 0);
  return role.Text() + guests.Text() + available.Text();
}

std::string TextOfReplicas(const Replicas* replicas) {
  if (replicas == nullptr) return {};
  constexpr std::string_view kLag = "eventlog_replica_lag_seconds";
  Metric leader("eventlog_replica_leader", "gauge", "1: this replica accepts writes.");
  Metric epoch("eventlog_replica_epoch", "gauge", "Increases with each election.");
  Metric minimum("eventlog_replica_min_in_sync", "gauge", "In-sync replicas that writes require.");
  Metric degraded("eventlog_replica_degraded", "gauge",
                  "1 if there is no leader, or a replica is out of sync or has an error.");
  Metric in_sync("eventlog_replica_in_sync", "gauge", "1 if the replica is in sync.");
  std::string lags = Heading(
      kLag, "gauge", "How long the replica takes to acknowledge a write, or has missed one.");
  const ReplicaSetDescription set = replicas->Describe();
  leader.Add({}, replicas->Term() != 0 ? 1 : 0);
  epoch.Add({}, set.epoch);
  minimum.Add({}, set.min_in_sync);
  degraded.Add({}, set.problem.empty() ? 0 : 1);
  for (const ReplicaDescription& replica : set.replicas) {
    const std::string name = NameLabel("replica", replica.name);
    in_sync.Add({name}, replica.is_in_sync ? 1 : 0);
    lags += fmt::format("{}{{{}}} {:.3f}\n", kLag, name, absl::ToDoubleSeconds(replica.lag));
  }
  return leader.Text() + epoch.Text() + minimum.Text() + degraded.Text() + in_sync.Text() + lags;
}

std::string TextOf(const StorageErrors& errors) {
  using Kind = StorageErrors::Kind;
  Metric counts("eventlog_storage_errors_total", "counter",
                "Failed file operations, and reads that found corruption.");
  counts.Add({NameLabel("kind", "disk_full")}, errors.count(Kind::kDiskFull));
  counts.Add({NameLabel("kind", "corruption")}, errors.count(Kind::kCorruption));
  counts.Add({NameLabel("kind", "io")}, errors.count(Kind::kIo));
  return counts.Text();
}

std::string TextOf(const SyncTimes& times) {
  constexpr std::string_view kName = "eventlog_sync_duration_seconds";
  constexpr double kSecond = 1e9;  // in nanoseconds
  std::string text = Heading(kName, "histogram", "Duration of the fsyncs that appends wait for.");
  int64_t count = 0;
  for (std::size_t i = 0; i < SyncTimes::kBoundsNs.size(); ++i) {
    count += times.count(i);
    text += fmt::format("{}_bucket{{le=\"{}\"}} {}\n", kName,
                        static_cast<double>(SyncTimes::kBoundsNs[i]) / kSecond, count);
  }
  count += times.count(SyncTimes::kBoundsNs.size());
  return text + fmt::format("{0}_bucket{{le=\"+Inf\"}} {1}\n{0}_sum {2}\n{0}_count {1}\n", kName,
                            count, static_cast<double>(times.total_ns()) / kSecond);
}

}  // namespace

std::string PrometheusText(Engine* engine) {
  const Call call(engine);
  // All calls are rejected while Log::Reopen runs.
  const bool is_reopening = ReasonOf(call.status()) == ErrorReason::kPoisoned;
  if (!call.status().ok() && !is_reopening) return {};
  Metric poisoned("eventlog_poisoned", "gauge", "1: appends fail until the log is reopened.");
  // In a guest, CheckWritable returns the owner's health.
  const bool is_poisoned =
      is_reopening || engine->health().poisoned() ||
      ReasonOf(engine->Mutate([&](auto& mutations) { return mutations.CheckWritable(); })) ==
          ErrorReason::kPoisoned;
  poisoned.Add({}, is_poisoned ? 1 : 0);
  if (is_reopening) return poisoned.Text();
  engine->Refresh().IgnoreError();  // stale numbers are better than none
  return TextOfPartitions(engine->topics()) + TextOfGroups(engine) + TextOfHolds(engine) +
         TextOfExpiredJobs(engine) + TextOfConnectors(engine->connectors()->Count()) +
         TextOfRunners(engine) + TextOfSharing(*engine) +
         TextOfReplicas(engine->replicator().replicas()) +
         TextOf(*engine->journal()->sync_times()) + TextOf(engine->storage().errors()) +
         poisoned.Text();
}

}  // namespace eventlog::inline v1::internal
