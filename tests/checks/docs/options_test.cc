// Checks the options page against the code: each default, and each limit together with the first
// value beyond it.
#include <sqlite3.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <functional>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <utility>

#include "catalog/topic_config.h"
#include "checks/docs/options_page.h"
#include "checks/tidy/source.h"
#include "eventlog/aggregates.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/errors.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "eventlog/mysql_source.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/projection.h"
#include "eventlog/remote.h"
#include "eventlog/replica.h"
#include "eventlog/s3_sink.h"
#include "eventlog/sqlite_outbox.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "eventlog/testing/topology_test_driver.h"
#include "eventlog/webhook_sink.h"
#include "fmt/format.h"
#include "kafka_client/mirror_task.h"
#include "support/catch.h"
#include "support/direct_network.h"
#include "support/paths.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

constexpr int64_t kKiB = 1 << 10;
constexpr int64_t kMiB = 1 << 20;

// The generated page, with every option.
const OptionsPage& Reference() {
  static const OptionsPage page = ReadOptionsPage("docs/reference/options.md");
  return page;
}

// Returns the row of an option such as "LogOptions::memory", or null.
const OptionRow* FindRow(const std::string& option) {
  const std::size_t colons = option.find("::");
  for (const OptionRow& row : Reference().at(option.substr(0, colons))) {
    if (row.name == option.substr(colons + 2)) return &row;
  }
  return nullptr;
}

const OptionRow& RowOf(const std::string& option) {
  const OptionRow* row = FindRow(option);
  INFO(option);
  REQUIRE(row != nullptr);
  return *row;
}

bool IsInvalid(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kInvalidOption;
}

// --- calls that check options

Log NewLog() {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  return log;
}

absl::Status Use(LogOptions options) {
  options.memory = true;
  return Log::Open(options).status();
}
absl::Status Use(const LogTuning& tuning) {  // small writes, so that any journal size is valid
  return Use(
      LogOptions{.max_write_bytes = 64 * kKiB, .max_record_bytes = 64 * kKiB, .tuning = tuning});
}
absl::Status Use(const TopicOptions& options) {
  return NewLog().CreateTopic("new", options).status();
}
absl::Status Use(const ProducerOptions& options) { return NewLog().NewProducer(options).status(); }
absl::Status Use(ConsumerOptions options) {
  options.group = "g";
  return NewLog().NewConsumer(std::move(options)).status();
}
absl::Status Use(const ConsumerTuning& tuning) { return Use(ConsumerOptions{.tuning = tuning}); }
absl::Status Use(ShareConsumerOptions options) {
  options.group = "g";
  options.topics = {"t"};
  return NewLog().NewShareConsumer(std::move(options)).status();
}
absl::Status Use(ReplicaOptions options) {
  ManualClock clock;
  FaultNetwork network(&clock);
  MemoryFileSystem disk;
  options.transport = network.Node("a").transport;
  options.address = "a";
  return Replica::Open({.directory = "log",
                        .max_write_bytes = kMiB,
                        .clock = &clock,
                        .file_system = &disk,
                        .tuning = {.journal_bytes = 2 * kMiB}},
                       std::move(options))
      .status();
}
absl::Status Use(RemoteOptions options) {
  test::DirectNetwork network;
  const Log log = NewLog();
  EVENTLOG_ASSIGN_OR_RETURN(const LogServer server, LogServer::Start(log, {&network, "a"}));
  options.transport = &network;
  options.addresses = {"a"};
  const absl::Status opened = OpenRemote(options).status();
  return absl::IsDeadlineExceeded(opened) ? absl::OkStatus() : opened;  // a short timeout is valid
}
absl::Status Use(const KafkaServerOptions& options) {
  Log log = NewLog();
  return KafkaServer::Start(log, options).status();
}

// A sink that discards all records.
class NoTarget : public SinkTask {
  absl::Status Put(absl::Span<const Record>, absl::Span<const TopicPartitionOffset>) override {
    return absl::OkStatus();
  }
};
absl::Status Use(ConnectorOptions options) {
  Log log = NewLog();
  options.name = "c";
  options.topics = {"t"};
  return Connector::Start(log, std::make_unique<NoTarget>(), options).status();
}
absl::Status Use(const StateStoreOptions& options) {
  StreamsBuilder builder;
  builder.AddStateStore<std::string, std::string>("store", options);
  return TopologyTestDriver::Start(builder).status();
}
absl::Status Use(StreamsOptions options) {
  Log log = NewLog();
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("t"));
  options.application_id = "a";
  StreamsBuilder builder;
  builder.Stream<std::string, std::string>("t");
  return Streams::Start(log, builder, options).status();
}
absl::Status Use(const EventStoreOptions& options) {
  Log log = NewLog();
  return EventStore::Open(log, "events", options).status();
}
absl::Status Use(const SubscriptionOptions& options) {
  Log log = NewLog();
  return EventStore::Open(log, "events")->Subscribe(options).status();
}
absl::Status Use(ProjectionOptions options) {
  Log log = NewLog();
  options.apply = [](const EventView& /*event*/, WriteBatch& /*batch*/) {
    return absl::OkStatus();
  };
  options.name = "view";
  options.reset = [](WriteBatch& /*batch*/) { return absl::OkStatus(); };
  return Projection::Start(*EventStore::Open(log, "events"), std::move(options)).status();
}
struct Ticked {
  static constexpr std::string_view kType = "Ticked";
};
struct Ticks {
  using Event = std::variant<Ticked>;
  void Apply(Ticked /*event*/) {}
};
absl::Status Use(const AggregateOptions& options) {
  Log log = NewLog();
  return Aggregates<Ticks>(*EventStore::Open(log, "events"), options).Load("a").status();
}
absl::Status Use(const PostgresOutboxOptions& options) {
  return PostgresOutbox(options)->CheckOptions();
}
absl::Status Use(MysqlSourceOptions options) {
  options.tables = {"a.b"};
  return MysqlSource(std::move(options))->CheckOptions();
}
absl::Status Use(SqliteOutboxOptions options) {
  const TempDir directory;
  Log log = NewLog();
  options.database = directory / "app.db";
  sqlite3* database = nullptr;
  sqlite3_open(options.database.c_str(), &database);
  sqlite3_exec(database, "PRAGMA journal_mode=WAL", nullptr, nullptr, nullptr);
  sqlite3_close(database);
  return SqliteOutbox::Open(log, options).status();
}
absl::Status Use(KafkaMirrorOptions options) {
  Log log = NewLog();
  options.kafka.bootstrap_servers = "kafka.example:9092";  // never contacted
  options.name = "m";
  options.topics = {"*"};
  return kafka_client::MirrorTask(log, std::move(options), nullptr, nullptr, nullptr)
      .CheckOptions();
}
absl::Status Use(WebhookSinkOptions options) {
  options.url = "http://localhost";
  return WebhookSink(std::move(options))->CheckOptions();
}
absl::Status Use(S3SinkOptions options) {
  options.bucket = "b";
  return S3Sink(std::move(options))->CheckOptions();
}

// These two fail after the validation, because they find no log and no backup.
absl::Status Use(ContinuousBackupOptions options) {
  MemoryFileSystem disk;
  options.directory = "log";
  options.store = DirectoryStore("store", &disk);
  options.file_system = &disk;
  const absl::Status started = ContinuousBackup::Start(options).status();
  return absl::IsNotFound(started) ? absl::OkStatus() : started;
}
absl::Status Use(StoreRestoreOptions options) {
  MemoryFileSystem disk;
  options.store = DirectoryStore("store", &disk);
  options.directory = "log";
  const absl::Status restored = RestoreFromStore(options).status();
  return absl::IsNotFound(restored) ? absl::OkStatus() : restored;
}
absl::Status Use(StoreCheckOptions options) {
  MemoryFileSystem disk;
  options.store = DirectoryStore("store", &disk);
  const absl::Status checked = CheckStore(options).status();
  return absl::IsNotFound(checked) ? absl::OkStatus() : checked;
}

// --- numeric options

void Set(double amount, absl::Duration* field) {
  *field = std::isinf(amount) ? absl::InfiniteDuration()
                              : absl::Milliseconds(static_cast<int64_t>(amount));
}
template <typename Number>
void Set(double amount, Number* field) {
  *field = static_cast<Number>(amount);
}

struct NumericOption {
  std::string option;
  std::function<bool(double amount)> is_default;
  std::function<absl::Status(double amount)> use;
};

// `base` sets the other options that this one depends on.
template <typename Struct, typename T>
NumericOption MakeNumericOption(std::string option, T Struct::* field, Struct base = {}) {
  const auto with = [field](Struct options, double amount) {
    Set(amount, &(options.*field));
    return options;
  };
  return {std::move(option),
          [=](double amount) { return with({}, amount).*field == Struct().*field; },
          [=](double amount) { return Use(with(base, amount)); }};
}

NumericOption PartitionsOption() {
  const auto options = [](double amount) {
    return TopicOptions{.partitions = amount == 0 ? -1 : static_cast<int32_t>(amount)};
  };  // 0 means that it is not set
  return {"TopicOptions::partitions",
          [=](double amount) { return NewLog().OpenTopic("t", options(amount)).ok(); },
          [=](double amount) { return Use(options(amount)); }};
}

std::vector<NumericOption> NumericOptions() {
  const LogTuning large = {.journal_bytes = 128 * kMiB};
  return {
      MakeNumericOption("LogOptions::lock_timeout", &LogOptions::lock_timeout),
      MakeNumericOption("LogOptions::max_write_bytes", &LogOptions::max_write_bytes,
                        {.max_record_bytes = kKiB, .tuning = large}),
      MakeNumericOption("LogOptions::max_record_bytes", &LogOptions::max_record_bytes,
                        {.max_write_bytes = 64 * kMiB, .tuning = large}),
      MakeNumericOption("LogTuning::journal_bytes", &LogTuning::journal_bytes),
      MakeNumericOption("LogTuning::max_open_files", &LogTuning::max_open_files),
      MakeNumericOption("LogTuning::cache_bytes", &LogTuning::cache_bytes),
      MakeNumericOption("LogTuning::batch_age", &LogTuning::batch_age),
      MakeNumericOption("LogTuning::checkpoint_interval", &LogTuning::checkpoint_interval),
      MakeNumericOption("LogTuning::retention_check_interval",
                        &LogTuning::retention_check_interval),
      MakeNumericOption("LogTuning::offsets_retention", &LogTuning::offsets_retention),
      PartitionsOption(),
      MakeNumericOption("ProducerOptions::buffer_bytes", &ProducerOptions::buffer_bytes),
      MakeNumericOption("ProducerOptions::max_block", &ProducerOptions::max_block),
      MakeNumericOption("ConsumerOptions::auto_commit_interval",
                        &ConsumerOptions::auto_commit_interval),
      MakeNumericOption("ConsumerOptions::max_poll_records", &ConsumerOptions::max_poll_records),
      MakeNumericOption("ConsumerTuning::fetch_bytes", &ConsumerTuning::fetch_bytes),
      MakeNumericOption("ConsumerTuning::spin", &ConsumerTuning::spin),
      MakeNumericOption("ShareConsumerOptions::max_poll_records",
                        &ShareConsumerOptions::max_poll_records),
      MakeNumericOption("ShareConsumerOptions::retry_backoff",
                        &ShareConsumerOptions::retry_backoff),
      MakeNumericOption("ShareConsumerOptions::delivery_count_limit",
                        &ShareConsumerOptions::delivery_count_limit),
      MakeNumericOption("ConnectorOptions::retry_backoff", &ConnectorOptions::retry_backoff),
      MakeNumericOption("ConnectorOptions::max_poll_records", &ConnectorOptions::max_poll_records),
      MakeNumericOption("EventStoreOptions::retry_timeout", &EventStoreOptions::retry_timeout),
      MakeNumericOption("SubscriptionOptions::max_poll_events",
                        &SubscriptionOptions::max_poll_events),
      MakeNumericOption("ProjectionOptions::retry_backoff", &ProjectionOptions::retry_backoff),
      MakeNumericOption("ProjectionOptions::max_poll_events", &ProjectionOptions::max_poll_events),
      MakeNumericOption("ProjectionOptions::version", &ProjectionOptions::version),
      MakeNumericOption("AggregateOptions::snapshot_every", &AggregateOptions::snapshot_every),
      MakeNumericOption("StateStoreOptions::retention", &StateStoreOptions::retention),
      MakeNumericOption("StreamsOptions::num_stream_threads", &StreamsOptions::num_stream_threads),
      MakeNumericOption("StreamsOptions::commit_interval", &StreamsOptions::commit_interval),
      MakeNumericOption("StreamsOptions::idle_time", &StreamsOptions::idle_time),
      MakeNumericOption("PostgresOutboxOptions::poll_interval",
                        &PostgresOutboxOptions::poll_interval),
      MakeNumericOption("MysqlSourceOptions::max_write_bytes",
                        &MysqlSourceOptions::max_write_bytes),
      MakeNumericOption("SqliteOutboxOptions::poll_interval", &SqliteOutboxOptions::poll_interval),
      MakeNumericOption("ContinuousBackupOptions::interval", &ContinuousBackupOptions::interval),
      MakeNumericOption("StoreRestoreOptions::retry_period", &StoreRestoreOptions::retry_period),
      MakeNumericOption("StoreCheckOptions::max_lag", &StoreCheckOptions::max_lag),
      MakeNumericOption("WebhookSinkOptions::timeout", &WebhookSinkOptions::timeout),
      MakeNumericOption("S3SinkOptions::object_bytes", &S3SinkOptions::object_bytes),
      MakeNumericOption("S3SinkOptions::object_age", &S3SinkOptions::object_age),
      MakeNumericOption("KafkaMirrorOptions::replication_factor",
                        &KafkaMirrorOptions::replication_factor),
      MakeNumericOption("ReplicaOptions::replica_lag_time_max",
                        &ReplicaOptions::replica_lag_time_max),
      MakeNumericOption("ReplicaOptions::copy_bytes_per_second",
                        &ReplicaOptions::copy_bytes_per_second),
      MakeNumericOption("RemoteOptions::session_timeout", &RemoteOptions::session_timeout),
      MakeNumericOption("KafkaServerOptions::num_partitions", &KafkaServerOptions::num_partitions),
      MakeNumericOption("KafkaServerOptions::max_memory_bytes",
                        &KafkaServerOptions::max_memory_bytes),
  };
}

void CheckLimits(const Limits& limits, const std::function<absl::Status(double)>& use) {
  REQUIRE(limits.any);
  CHECK(use(limits.least.value).ToString() == "OK");
  CHECK(IsInvalid(use(limits.least.value - limits.least.step)));
  if (std::isinf(limits.most.value)) return;
  CHECK(use(limits.most.value).ToString() == "OK");
  CHECK(IsInvalid(use(limits.most.value + limits.most.step)));
}

// --- configs of topics

std::string ConfigNumber(double amount) {
  return std::isinf(amount) ? "-1" : fmt::format("{:.17g}", amount);
}

// Converts a default of the page, such as "kDisk" or "64 MiB", to a value for SetConfig.
std::string ConfigText(std::string cell) {
  if (cell.starts_with('k')) {
    cell[1] = static_cast<char>(std::tolower(static_cast<unsigned char>(cell[1])));
    return cell.substr(1);
  }
  if (cell == "false") return cell;
  return cell == "none" ? "" : ConfigNumber(ParseAmount(cell).value);
}

// Returns the row of the field that sets a config, such as `linger` for "linger.ms", or null.
const OptionRow* FieldOf(std::string config) {
  if (config.ends_with(".ms")) config.resize(config.size() - 3);
  std::replace(config.begin(), config.end(), '.', '_');
  return FindRow("TopicOptions::" + config);
}

absl::Status UseConfig(const std::string& config, const std::string& value) {
  TopicOptions options;
  EVENTLOG_RETURN_IF_ERROR(SetConfig(&options, config, value));
  return Use(options);
}

// --- the tests

bool IsNumber(const OptionField& field) {
  return field.type == "int32_t" || field.type == "int64_t" || field.type == "absl::Duration";
}

// Returns the default of a non-numeric field as the page writes it, without backticks and link
// targets.
std::string DefaultOf(const OptionField& field) {
  if (field.type.ends_with("Options") || field.type.ends_with("Tuning")) {
    return "[" + field.type + "]";
  }
  if (field.type.starts_with("std::optional")) return "not set";
  if (field.initializer == "{}" || field.initializer == "nullptr") return "none";
  const std::size_t colons = field.initializer.rfind("::");
  std::string value = field.initializer.substr(colons == std::string::npos ? 0 : colons + 2);
  std::erase_if(value, [](char c) { return c == '"' || c == '{' || c == '}'; });
  return value;
}

TEST_CASE("the options reference lists exactly the options in the headers", "[docs]") {
  const auto structs = ReadOptionFields();
  REQUIRE(structs.size() > 10);
  CHECK(Reference().size() == structs.size());
  for (const auto& [name, fields] : structs) {
    INFO(name);
    REQUIRE(Reference().contains(name));
    std::vector<std::string> expected;
    std::vector<std::string> found;
    for (const OptionField& field : fields) expected.push_back(field.name);
    for (const OptionRow& row : Reference().at(name)) found.push_back(row.name);
    CHECK(found == expected);
  }
}

TEST_CASE("the options reference lists the default and allowed values of every option", "[docs]") {
  const auto enums = ReadEnumerators();
  const std::vector<NumericOption> trials = NumericOptions();
  for (const auto& [name, fields] : ReadOptionFields()) {
    if (name == "TopicOptions") continue;  // unset; its configs are below
    for (const OptionField& field : fields) {
      const std::string option = name + "::" + field.name;
      if (IsNumber(field)) {
        INFO(option);
        CHECK(std::any_of(trials.begin(), trials.end(),
                          [&](const NumericOption& trial) { return trial.option == option; }));
        continue;
      }
      const std::string type =
          std::regex_replace(field.type, std::regex("std::optional<(.*)>"), "$1");
      const OptionRow& row = RowOf(option);
      INFO(option << " | " << row.default_value << " | " << row.values);
      std::string default_value =
          std::regex_replace(row.default_value, std::regex(R"(\]\(.*)"), "]");
      std::erase(default_value, '`');
      CHECK(default_value == DefaultOf(field));
      if (enums.contains(type)) {
        CHECK(SplitWords(row.values) == enums.at(type));
      } else if (!row.values.empty()) {  // "never empty"
        CHECK_THAT(field.comment, Catch::Contains(row.values, Catch::CaseSensitive::No));
      }
    }
  }
}

TEST_CASE("documented defaults and limits of numeric options match the code", "[docs]") {
  for (const NumericOption& trial : NumericOptions()) {
    const OptionRow& row = RowOf(trial.option);
    INFO(trial.option << " | " << row.default_value << " | " << row.values);
    CHECK(trial.is_default(ParseAmount(row.default_value).value));
    CheckLimits(ParseLimits(row.values), trial.use);
  }
}

TEST_CASE("documented defaults and limits of topic configs match the code", "[docs]") {
  Log log = NewLog();
  const std::string& others = RowOf("TopicOptions::configs").description;
  for (const auto& [config, range] : internal::ConfigRanges()) {
    INFO(config);
    std::string standard;
    if (const OptionRow* field = FieldOf(config)) {
      standard = ConfigText(field->default_value);
      if (const Limits limits = ParseLimits(field->values); limits.any) {
        CheckLimits(limits, [&name = config](double amount) {
          return UseConfig(name, ConfigNumber(amount));
        });
      }
    } else {
      const std::regex entry("<br>" + config + R"(: [^<]* Default ([-.\d]+)[^;]*; (\d+) to (\d+))");
      std::smatch parts;
      REQUIRE(std::regex_search(others, parts, entry));
      standard = parts[1];
      CHECK(range.substr(0, range.find(',')) == parts.str(2) + " to " + parts.str(3));
      CHECK(UseConfig(config, parts.str(2)).ToString() == "OK");
      CHECK(UseConfig(config, parts.str(3)).ToString() == "OK");
      CHECK(IsInvalid(UseConfig(config, std::to_string(std::stoll(parts.str(2)) - 1))));
      CHECK(IsInvalid(UseConfig(config, std::to_string(std::stoull(parts.str(3)) + 1))));
    }
    // OpenTopic fails if the documented default differs from the existing topic's value.
    CHECK(log.OpenTopic("t", {.configs = {{config, standard}}}).status().ToString() == "OK");
  }
}

TEST_CASE("documented limits that depend on another option are enforced", "[docs]") {
  const auto log = [](int64_t record_bytes, int64_t journal_bytes) {
    return Use(LogOptions{.max_write_bytes = kMiB,
                          .max_record_bytes = record_bytes,
                          .tuning = {.journal_bytes = journal_bytes}});
  };
  const auto batch = [](int64_t bytes) {
    return Use(TopicOptions{.segment_bytes = 64 * kKiB, .batch_bytes = bytes});
  };
  const auto lag = [](const char* most) {
    return Use(
        TopicOptions{.configs = {{"min.compaction.lag.ms", "5"}, {"max.compaction.lag.ms", most}}});
  };
  struct Case {
    std::string text;
    absl::Status at_limit;
    absl::Status beyond;
  };
  const std::map<std::string, Case> cases = {
      {"max_record_bytes",
       {"at most max_write_bytes", log(kMiB, 2 * kMiB), log(kMiB + 1, 2 * kMiB)}},
      {"journal_bytes",
       {"at least twice max_write_bytes", log(kMiB, 2 * kMiB), log(kMiB, 2 * kMiB - 1)}},
      {"batch_bytes", {"at most segment_bytes", batch(64 * kKiB), batch(64 * kKiB + 1)}},
  };
  std::set<std::string> found;
  for (const auto& [name, rows] : Reference()) {
    for (const OptionRow& row : rows) {
      const std::string text = ParseLimits(row.values).other;
      if (text.empty()) continue;
      INFO(name << "::" << row.name);
      REQUIRE(cases.contains(row.name));
      const Case& each = cases.at(row.name);
      CHECK(text == each.text);
      CHECK(each.at_limit.ToString() == "OK");
      CHECK(IsInvalid(each.beyond));
      found.insert(row.name);
    }
  }
  CHECK(found.size() == cases.size());

  // A config without a field has no row.
  CHECK(RowOf("TopicOptions::configs").description.contains("at least the minimum"));
  CHECK(lag("5").ToString() == "OK");
  CHECK(IsInvalid(lag("4")));
}

// Matches defaults that are quoted in prose, such as "`batch_bytes` (64 KiB)".
TEST_CASE("defaults quoted in other documentation pages are correct", "[docs]") {
  static const std::regex figure(
      R"(`(?:\w+::)?(\w+)` \((\d[\d,]*(?: (?:[KMGT]iB|ms|s|min|h))?)\))");
  for (const tidy::SourceFile& page : tidy::ReadTree(SourcePath("docs"))) {
    const std::string& text = page.text;
    for (std::sregex_iterator at(text.begin(), text.end(), figure), end; at != end; ++at) {
      INFO(page.path << ": " << at->str());
      std::vector<std::string> defaults;
      for (const auto& [name, rows] : Reference()) {
        for (const OptionRow& row : rows) {
          if (row.name == (*at)[1]) defaults.push_back(row.default_value);
        }
      }
      if (defaults.empty()) continue;  // not an option
      CHECK(std::find(defaults.begin(), defaults.end(), (*at)[2]) != defaults.end());
    }
  }
}

}  // namespace
}  // namespace eventlog::test
