#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "eventlog/mqtt_source.h"
#include "eventlog/mysql_source.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/sqlite_outbox.h"
#include "pipeline/kinds.h"

namespace eventlog::inline v1::pipeline {
namespace {

class RunningOutbox final : public Running {
 public:
  explicit RunningOutbox(SqliteOutbox outbox) : outbox_(std::move(outbox)) {}
  ConnectorDescription Describe() const override { return outbox_.connector().Describe(); }

 private:
  mutable SqliteOutbox outbox_;
};

Plan ReadPostgresOutbox(const std::string& url, Settings* settings) {
  PostgresOutboxOptions options = {.connection = url};
  settings->Read("table", &options.table);
  settings->Read("poll_interval", &options.poll_interval);
  settings->Read("add_id", &options.add_id);
  return PlanOf(ReadConnector(settings), [options] { return PostgresOutbox(options); });
}

// Returns the default MQTT client ID, under which the broker queues messages. The ID consists of
// the connector name and the log's ID, so that two logs with the same pipeline file get different
// IDs. If the connector has already connected with only its name as the ID, it keeps that ID,
// because the broker has queued messages under it.
absl::StatusOr<std::string> DefaultClientId(const Log& log, const std::string& connector) {
  // Number of characters to take from the log's ID. Brokers may limit the length of a client ID.
  constexpr std::size_t kLogLetters = 8;
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, log.CommittedOffsets(connector));
  for (const TopicPartitionOffset& offset : committed) {
    const std::vector<std::string> position = absl::StrSplit(offset.metadata, '\n');
    const bool is_position = offset.topic == "eventlog.source" && position.size() > 1;
    if (is_position && position[1] == connector) return connector;
  }
  return connector + "-" + log.cluster_id().substr(0, kLogLetters);
}

Plan ReadMqtt(const std::string& url, Settings* settings) {
  MqttSourceOptions options = {.server = url};
  settings->Read("client_id", &options.client_id);
  settings->Read("user", &options.user);
  settings->Read("password_file", &options.password_file);
  settings->Read("subscriptions", &options.subscriptions);
  settings->Read("topic", &options.topic);
  if (!options.topic.empty()) CheckTopics("topic", {options.topic}, settings);
  ReadTls(settings, &options.tls);
  const auto plan_for = [options, connector = ReadConnector(settings)](std::string client_id) {
    MqttSourceOptions named = options;
    named.client_id = std::move(client_id);
    return PlanOf(connector, [named] { return MqttSource(named); });
  };
  const std::string name = settings->name();
  const std::string prefix = options.client_id.empty() ? name : options.client_id;
  Plan plan = plan_for(prefix);
  // With the source's own ID, a check would disconnect it and change its subscriptions.
  plan.check = plan_for(prefix + "-check").check;
  if (!options.client_id.empty()) return plan;
  plan.start = [plan_for, name](Log& log,
                                bool standby) -> absl::StatusOr<std::unique_ptr<Running>> {
    EVENTLOG_ASSIGN_OR_RETURN(std::string client_id, DefaultClientId(log, name));
    return plan_for(std::move(client_id)).start(log, standby);
  };
  return plan;
}

// Reads a source whose URL is "mysql://USER@HOST:PORT/DATABASE". Only the host is required.
Plan ReadMysql(const std::string& url, Settings* settings) {
  MysqlSourceOptions options;
  std::string_view place = std::string_view(url).substr(url.find(':') + 1);
  place.remove_prefix(std::min(place.find_first_not_of('/'), place.size()));
  const std::size_t slash = place.find('/');
  const std::string database(slash == std::string_view::npos ? "" : place.substr(slash + 1));
  place = place.substr(0, slash);
  if (const std::size_t at = place.find('@'); at != std::string_view::npos) {
    options.user = place.substr(0, at);
    place.remove_prefix(at + 1);
  }
  const std::size_t colon = place.rfind(':');
  options.host = place.substr(0, colon);
  if (colon != std::string_view::npos) {
    int32_t port = 0;
    if (!absl::SimpleAtoi(std::string(place.substr(colon + 1)), &port) || port < 1 ||
        port > 65535) {
      settings->Reject("from", "has no valid port after its last colon");
    }
    options.port = static_cast<uint16_t>(port);
  }
  settings->Read("user", &options.user);
  settings->Read("password_file", &options.password_file);
  settings->Read("tables", &options.tables);
  settings->Read("topic_prefix", &options.topic_prefix);
  settings->Read("snapshot", &options.snapshot);
  settings->Read("skip_transactions", &options.skip_transactions);
  settings->Read("allow_cascades", &options.allow_cascades);
  settings->Read("insecure_plaintext", &options.insecure_plaintext);
  ReadTls(settings, &options.tls);
  if (options.tables.empty() && !database.empty()) options.tables = {"*"};
  for (std::string& table : options.tables) {
    if (!database.empty() && table.find('.') == std::string::npos) table = database + "." + table;
  }
  return PlanOf(ReadConnector(settings), [options] { return MysqlSource(options); });
}

StartFunction StartOf(const SqliteOutboxOptions& options) {
  return [options](Log& log, bool standby) -> absl::StatusOr<std::unique_ptr<Running>> {
    SqliteOutboxOptions chosen = options;
    chosen.standby = standby;
    EVENTLOG_ASSIGN_OR_RETURN(SqliteOutbox outbox, SqliteOutbox::Open(log, chosen));
    return std::make_unique<RunningOutbox>(std::move(outbox));
  };
}

// Reads a source with a URL such as "sqlite:shop.db".
Plan ReadSqlite(const std::string& url, Settings* settings) {
  SqliteOutboxOptions options = {.name = settings->name()};
  options.database = url.substr(url.find(':') + 1);
  settings->Read("poll_interval", &options.poll_interval);
  settings->Read("dead_letter_topic", &options.dead_letter_topic);
  settings->Read("add_id", &options.add_id);
  settings->Read("delete_relayed", &options.delete_relayed);
  if (!options.dead_letter_topic.empty()) {
    CheckTopics("dead_letter_topic", {options.dead_letter_topic}, settings);
  }
  SqliteOutboxOptions unclaimed = options;  // the log of a check must not claim the table
  unclaimed.relay = false;
  return {.name = settings->name(),
          .start = StartOf(options),
          .check = [start = StartOf(unclaimed)] { return CheckOptions(start); }};
}

}  // namespace

absl::StatusOr<std::string> OutboxSchema(const std::optional<std::string>& postgres_table) {
  if (!postgres_table.has_value()) return SqliteOutboxSchema();
  EVENTLOG_RETURN_IF_ERROR(PostgresOutbox({.table = *postgres_table})->CheckOptions());
  return PostgresOutboxSchema(*postgres_table);
}

const std::vector<Kind>& SourceKinds() {
  static const std::vector<Kind> kinds = {{"mqtt", ReadMqtt},
                                          {"mqtts", ReadMqtt},
                                          {"mysql", ReadMysql},
                                          {"postgres", ReadPostgresOutbox},
                                          {"postgresql", ReadPostgresOutbox},
                                          {"sqlite", ReadSqlite}};
  return kinds;
}

}  // namespace eventlog::inline v1::pipeline
