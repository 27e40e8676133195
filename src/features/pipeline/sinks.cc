#include <algorithm>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "eventlog/elasticsearch_sink.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/s3_sink.h"
#include "eventlog/webhook_sink.h"
#include "pipeline/kinds.h"

namespace eventlog::inline v1::pipeline {
namespace {

ConnectorOptions ReadSink(Settings* settings) {
  ConnectorOptions options = ReadConnector(settings);
  settings->Read("topics", &options.topics);
  settings->Read("max_poll_records", &options.max_poll_records);
  if (options.topics.empty()) settings->Reject("topics", "must list the topics to read");
  return options;
}

Plan ReadPostgresSink(const std::string& url, Settings* settings) {
  PostgresSinkOptions options = {.connection = url, .name = settings->name()};
  settings->Read("statement", &options.statement);
  return PlanOf(ReadSink(settings), [options] { return PostgresSink(options); });
}

Plan ReadElasticsearch(const std::string& url, Settings* settings) {
  ElasticsearchSinkOptions options;
  const bool is_secure = url.starts_with("elasticsearch+https:");
  options.url = (is_secure ? "https" : "http") + url.substr(url.find(':'));
  settings->Read("user", &options.user);
  settings->Read("password_file", &options.password_file);
  settings->Read("index", &options.index);
  settings->Read("by_key", &options.by_key);
  ReadTls(settings, &options.tls);
  return PlanOf(ReadSink(settings), [options] { return ElasticsearchSink(options); });
}

// Reads a sink whose URL is "s3://BUCKET/FOLDER".
Plan ReadS3(const std::string& url, Settings* settings) {
  S3SinkOptions options;
  constexpr std::string_view kScheme = "s3://";
  if (!url.starts_with(kScheme))
    settings->Reject("to", "must be s3://BUCKET or s3://BUCKET/FOLDER");
  const std::string place = url.substr(std::min(url.size(), kScheme.size()));
  const std::size_t slash = place.find('/');
  options.bucket = place.substr(0, slash);
  if (slash != std::string::npos) options.prefix = place.substr(slash + 1);
  if (!options.prefix.empty() && !options.prefix.ends_with('/')) options.prefix += '/';
  settings->Read("region", &options.region);
  settings->Read("endpoint", &options.endpoint);
  settings->Read("credentials_file", &options.credentials_file);
  settings->Read("profile", &options.profile);
  settings->Read("virtual_host", &options.virtual_host);
  settings->Read("proxy", &options.proxy);
  settings->Read("object_bytes", &options.object_bytes);
  settings->Read("object_age", &options.object_age);
  ReadTls(settings, &options.tls);
  return PlanOf(ReadSink(settings), [options] { return S3Sink(options); });
}

Plan ReadWebhook(const std::string& url, Settings* settings) {
  WebhookSinkOptions options = {.url = url};
  settings->Read("secret_file", &options.secret_file);
  settings->Read("headers_file", &options.headers_file);
  settings->Read("proxy", &options.proxy);
  settings->Read("timeout", &options.timeout);
  ReadTls(settings, &options.tls);
  return PlanOf(ReadSink(settings), [options] { return WebhookSink(options); });
}

#ifdef EVENTLOG_HAS_KAFKA_CLIENT
class RunningMirror final : public Running {
 public:
  explicit RunningMirror(KafkaMirror mirror) : mirror_(std::move(mirror)) {}
  ConnectorDescription Describe() const override {
    KafkaMirrorDescription now = mirror_.Describe();
    for (const auto& [group, why] : now.groups_left) {
      now.connector.warning = "cannot copy the offsets of group " + group + ": " + why;
    }
    for (const auto& [topic, what] : now.deleted_there) now.connector.warning = what;
    if (!now.expiring.empty()) {
      now.connector.warning =
          "retention will soon delete records of " + now.expiring[0].topic + " that are not copied";
    }
    return now.connector;
  }

 private:
  KafkaMirror mirror_;
};

// Reads a mirror whose URL is "kafka://HOST:PORT,HOST:PORT".
Plan ReadMirror(const std::string& url, Settings* settings) {
  constexpr std::string_view kScheme = "kafka://";
  if (!url.starts_with(kScheme)) settings->Reject("to", "must be kafka://HOST:PORT");
  KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = url.substr(std::min(url.size(), kScheme.size()))},
      .name = settings->name()};
  std::vector<std::string> configs;
  settings->Read("topics", &options.topics);
  settings->Read("groups", &options.groups);
  settings->Read("replication_factor", &options.replication_factor);
  settings->Read("user", &options.kafka.user);
  settings->Read("password_file", &options.kafka.password_file);
  settings->Read("configs", &configs);
  ReadTls(settings, &options.kafka.tls);
  if (options.topics.empty()) settings->Reject("topics", "must list the topics to read");
  for (const std::string& config : configs) {
    if (config.find('=') == config.npos) settings->Reject("configs", "must list KEY=VALUE texts");
    options.kafka.configs.push_back(absl::StrSplit(config, absl::MaxSplits('=', 1)));
  }
  const auto start = [options](Log& log, bool standby) -> absl::StatusOr<std::unique_ptr<Running>> {
    KafkaMirrorOptions chosen = options;
    chosen.standby = standby;
    EVENTLOG_ASSIGN_OR_RETURN(KafkaMirror mirror, KafkaMirror::Start(log, chosen));
    return std::make_unique<RunningMirror>(std::move(mirror));
  };
  const auto check = [start, options]() -> absl::Status {
    EVENTLOG_RETURN_IF_ERROR(CheckOptions(start));
    EVENTLOG_ASSIGN_OR_RETURN(Log empty, Log::Open({.memory = true}));
    KafkaMirrorOptions any_topic = options;
    any_topic.topics = {"*"};
    EVENTLOG_ASSIGN_OR_RETURN(const auto obstacles, KafkaMirror::FindObstacles(empty, any_topic));
    return obstacles.empty() ? absl::OkStatus()
                             : absl::FailedPreconditionError(absl::StrJoin(obstacles, "; "));
  };
  return {.name = settings->name(), .start = start, .check = check};
}
#else
Plan ReadMirror(const std::string& /*url*/, Settings* settings) {
  settings->Reject("to", "needs librdkafka, but this executable was built without it");
  return {};
}
#endif

}  // namespace

const std::vector<Kind>& SinkKinds() {
  static const std::vector<Kind> kinds = {{"postgres", ReadPostgresSink},
                                          {"postgresql", ReadPostgresSink},
                                          {"elasticsearch", ReadElasticsearch},
                                          {"elasticsearch+https", ReadElasticsearch},
                                          {"s3", ReadS3},
                                          {"http", ReadWebhook},
                                          {"https", ReadWebhook},
                                          {"kafka", ReadMirror}};
  return kinds;
}

}  // namespace eventlog::inline v1::pipeline
