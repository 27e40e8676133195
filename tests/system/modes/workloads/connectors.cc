// Workloads of connectors. Every process tries to start each connector, so all but one are
// standbys. Some repeat Start themselves, and the others set the option.
#include <sqlite3.h>

#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "components/connect/http/mock_server.h"
#include "eventlog/connector.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/sqlite_inbox.h"
#include "eventlog/sqlite_outbox.h"
#include "eventlog/webhook_sink.h"
#include "fmt/format.h"
#include "system/modes/shared_database.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

constexpr absl::Duration kRetryBackoff = absl::Milliseconds(5);

// Returns the error of a connector, and destroys its holder if it has stopped.
template <typename Holder>
absl::Status StatusOf(const ConnectorDescription& described, std::optional<Holder>* holder) {
  if (described.state == ConnectorDescription::State::kClosed) holder->reset();
  return described.error;
}

ConnectorOptions SinkOptions(std::string name, const Topic& topic, Rng* rng) {
  return {.name = std::move(name),
          .topics = {std::string(topic.name())},
          .retry_backoff = kRetryBackoff,
          .standby = rng->Chance(2)};
}

// Produces one endless lane.
class CountingSource final : public SourceTask {
 public:
  CountingSource(SeriesFacts* facts, Pacer pacer) : facts_(*facts), pacer_(pacer) {}

  absl::Status Start(std::string_view position) override {
    next_.number = position.empty() ? 0 : std::stoll(std::string(position));
    return absl::OkStatus();
  }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    pacer_.Pause(absl::Milliseconds(3));
    out->records.push_back({.topic = "sourced", .key = next_.key(), .value = next_.value()});
    out->position = std::to_string(++next_.number);
    return absl::OkStatus();
  }
  absl::Status Commit(std::string_view position) override {
    RaiseTo(&facts_.acknowledged[0], std::stoll(std::string(position)));
    return absl::OkStatus();
  }

 private:
  SeriesFacts& facts_;
  Pacer pacer_;
  Item next_;
};

class Sources final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    facts_.series[0].lanes = 1;
    Topic topic;
    return OpenTopic("sourced", &topic);
  }
  absl::Status Change() override {
    if (!connector_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(
          connector_,
          Connector::Start(
              log_, std::make_unique<CountingSource>(&facts_.series[0], Pacer(&member_.facts())),
              {.name = "source", .retry_backoff = kRetryBackoff, .standby = rng_.Chance(2)}));
    }
    return StatusOf(connector_->Describe(), &connector_);
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, is_current()); }

 private:
  SeriesReader reader_{&facts_.series[0], "sourced"};
  std::optional<Connector> connector_;
};

// Receives the offsets of one partition. It rejects a gap, and more repetitions than the faults
// explain, as two active sinks would cause them.
class OffsetSink final : public SinkTask {
 public:
  using Offsets = std::optional<std::vector<TopicPartitionOffset>>;

  OffsetSink(Facts* facts, bool stores_offsets)
      : facts_(*facts), target_(facts->targets[stores_offsets]), stores_offsets_(stores_offsets) {}

  absl::StatusOr<Offsets> Open() override {
    if (!stores_offsets_) return Offsets();
    return Offsets({{"sunk", 0, target_.next_offset}});
  }
  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    if (records.empty()) return absl::OkStatus();
    const int64_t next = target_.next_offset;
    const int64_t first = records.front().offset;
    // After a restore, the target does not know where the group continues.
    const bool has_gap = first > next && (next > 0 || facts_.restores == 0);
    const int64_t allowed = stores_offsets_ ? 0 : 2 * facts_.round;
    if (has_gap || (first < next && ++target_.repeated_puts > allowed)) {
      return Violation(fmt::format("the sink received offset {} instead of {}", first, next));
    }
    RaiseTo(&target_.next_offset, records.back().offset + 1);
    return absl::OkStatus();
  }

 private:
  const Facts& facts_;
  TargetFacts& target_;
  const bool stores_offsets_;
};

class Sinks final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override { return OpenTopic("sunk", &topic_, {.partitions = 1}); }
  absl::Status Change() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    if (!connector_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(
          connector_,
          Connector::Start(log_, std::make_unique<OffsetSink>(&member_.facts(), is_read_only_),
                           SinkOptions("sink", topic_, &rng_)));
    }
    return StatusOf(connector_->Describe(), &connector_);
  }
  absl::StatusOr<int64_t> Check() override {
    return member_.facts().targets[is_read_only_].next_offset.load();
  }

 private:
  const bool is_read_only_ = member_.mode() == Mode::kReadOnly;
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::optional<Connector> connector_;
};

// Each process has its own receiver, and all receivers count the delivered items of each lane in
// the second series. An item may be delivered again, but never before its predecessor.
class Webhooks final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override { return OpenTopic("posted", &topic_); }
  absl::Status Change() override {
    if (has_gap_) return Violation("the webhook has skipped an item");
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    if (!connector_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(connector_,
                                Connector::Start(log_, WebhookSink({.url = receiver_.url()}),
                                                 SinkOptions("webhook", topic_, &rng_)));
    }
    return StatusOf(connector_->Describe(), &connector_);
  }
  absl::StatusOr<int64_t> Check() override {
    const auto& delivered = facts_.series[1].acknowledged;
    return std::accumulate(delivered.begin(), delivered.begin() + facts_.series[0].lanes.load(),
                           int64_t{0});
  }

 private:
  MockServer::Response Receive(const MockServer::Request& request) {
    const Item item = Item::Parse(request.body).value();
    std::atomic<int64_t>& next = facts_.series[1].acknowledged[static_cast<std::size_t>(item.lane)];
    if (item.number > next) has_gap_ = true;
    RaiseTo(&next, item.number + 1);
    return {};
  }

  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::atomic<bool> has_gap_ = false;
  MockServer receiver_{[this](const MockServer::Request& request) { return Receive(request); }};
  std::optional<Connector> connector_;
};

// The writers share one database, and a read-only log has its own. A restore begins with new ones.
class Inboxes final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_RETURN_IF_ERROR(database_.Configure());
    EVENTLOG_RETURN_IF_ERROR(database_.Execute("CREATE TABLE IF NOT EXISTS items(value)"));
    return OpenTopic("applied", &topic_);
  }
  absl::Status Change() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    if (!connector_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(
          connector_, Connector::Start(log_, SqliteInbox({database_.path(), "inbox", Insert}),
                                       SinkOptions(SinceRestore("inbox"), topic_, &rng_)));
    }
    absl::Status status = StatusOf(connector_->Describe(), &connector_);
    // The database fences an inbox that was suspended while its successor applied records.
    const bool is_fenced = status.message().find("changed the stored offsets") != std::string::npos;
    return is_fenced ? absl::UnavailableError(status.message()) : status;
  }
  absl::StatusOr<int64_t> Check() override {
    checker_.Begin(/*is_immediate=*/false);
    std::vector<std::string> values;
    EVENTLOG_RETURN_IF_ERROR(database_.Execute(
        fmt::format("SELECT value FROM items WHERE rowid > {} ORDER BY rowid", rows_), &values));
    rows_ += values.size();
    for (const std::string& value : values) EVENTLOG_RETURN_IF_ERROR(checker_.Add(value));
    return checker_.End();
  }

 private:
  static absl::Status Insert(sqlite3* database, const Record& record) {
    const std::string sql = fmt::format("INSERT INTO items VALUES ('{}')", *record.value);
    const int result = sqlite3_exec(database, sql.c_str(), nullptr, nullptr, nullptr);
    return result == SQLITE_OK ? absl::OkStatus() : Violation(sqlite3_errmsg(database));
  }

  SharedDatabase database_{member_.plan().directory +
                           SinceRestore(member_.mode() == Mode::kReadOnly ? "/copy" : "/inbox")};
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesChecker checker_{&facts_.series[0], {}};
  std::size_t rows_ = 0;  // that the checker has seen
  std::optional<Connector> connector_;
};

// All processes insert into one database. A restore begins with a new one.
class Outboxes final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_RETURN_IF_ERROR(database_.Configure());
    Topic topic;
    return OpenTopic("relayed", &topic);
  }
  absl::Status Change() override {
    // This fails until the outbox has created its table, and while another process writes.
    if (WantsInput() &&
        database_.Execute("BEGIN IMMEDIATE; SELECT 1 FROM eventlog_outbox LIMIT 1").ok()) {
      const Item item = writer_.Next();
      EVENTLOG_RETURN_IF_ERROR(writer_.Finish(database_.Execute(fmt::format(
          "INSERT INTO eventlog_outbox(topic, key, value) VALUES ('relayed', '{}', '{}'); COMMIT",
          item.key(), item.value()))));
    }
    if (!outbox_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(outbox_,
                                SqliteOutbox::Open(log_, {.database = database_.path(),
                                                          .name = SinceRestore("outbox"),
                                                          .poll_interval = absl::Milliseconds(5),
                                                          .standby = rng_.Chance(2)}));
    }
    if (rng_.Chance(16)) outbox_->DeleteRelayed(database_.connection()).IgnoreError();
    return StatusOf(outbox_->connector().Describe(), &outbox_);
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, /*is_immediate=*/false); }

 private:
  SharedDatabase database_{member_.plan().directory + SinceRestore("/database")};
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "relayed", {.survives_restore = false}};
  std::optional<SqliteOutbox> outbox_;
};

// A read-only log does not share the name of the writers' mirror, so it mirrors a second topic.
// Mirrors start with new topics after a restore, except in the mode that must reject the old one.
class Mirrors final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(cluster_, Log::Open({.directory = member_.plan().cluster_directory(),
                                                   .open_mode = OpenMode::kReadOnly}));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic(names_[0], &topics_[0]));
    return OpenTopic(names_[1], &topics_[1]);
  }
  absl::Status Change() override {
    for (const std::size_t i : {0U, 1U}) EVENTLOG_RETURN_IF_ERROR(Feed(&writers_[i], topics_[i]));
    if (!mirror_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      const KafkaClientOptions kafka = {.bootstrap_servers = member_.facts().cluster_address.Get()};
      EVENTLOG_ASSIGN_OR_RETURN(mirror_, KafkaMirror::Start(log_, {.kafka = kafka,
                                                                   .name = names_[own_],
                                                                   .topics = {names_[own_]},
                                                                   .standby = rng_.Chance(2)}));
    }
    return StatusOf(mirror_->Describe().connector, &mirror_);
  }
  absl::StatusOr<int64_t> Check() override {
    if (!cluster_.DescribeTopic(names_[own_]).ok()) return 0;
    return reader_.Read(cluster_, /*is_immediate=*/false);
  }

 private:
  const std::size_t own_ = member_.mode() == Mode::kReadOnly ? 1 : 0;
  const std::array<std::string, 2> names_ = {
      member_.plan().deployment == Deployment::kDisk ? "mirrored" : SinceRestore("mirrored"),
      SinceRestore("mirrored.second")};
  std::array<Topic, 2> topics_;
  std::array<SeriesWriter, 2> writers_ = {SeriesWriter(&facts_.series[0]),
                                          SeriesWriter(&facts_.series[1])};
  Log cluster_;
  SeriesReader reader_{&facts_.series[own_], names_[own_], {.survives_restore = false}};
  std::optional<KafkaMirror> mirror_;
};

}  // namespace

std::unique_ptr<Workload> NewConnectorWorkload(const WorkloadRequest& request) {
  if (request.feature == "Source connectors") return request.New<Sources>();
  if (request.feature == "Sink connectors") return request.New<Sinks>();
  if (request.feature == "Webhook sink") return request.New<Webhooks>();
  if (request.feature == "Inbox") return request.New<Inboxes>();
  if (request.feature == "Outbox") return request.New<Outboxes>();
  if (request.feature == "Kafka mirror") return request.New<Mirrors>();
  return nullptr;
}

}  // namespace eventlog::test::modes
