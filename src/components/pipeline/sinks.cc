#include <algorithm>

#include "eventlog/elasticsearch_sink.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/s3_sink.h"
#include "pipeline/kinds.h"

namespace eventlog::inline v1::pipeline {
namespace {

ConnectorOptions ReadSink(Settings* settings) {
  ConnectorOptions options = ReadConnector(settings);
  settings->Read("topics", &options.topics);
  settings->Read("dead_letter_topic", &options.dead_letter_topic);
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

}  // namespace

const std::vector<Kind>& SinkKinds() {
  static const std::vector<Kind> kinds = {{"postgres", ReadPostgresSink},
                                          {"postgresql", ReadPostgresSink},
                                          {"elasticsearch", ReadElasticsearch},
                                          {"elasticsearch+https", ReadElasticsearch},
                                          {"s3", ReadS3}};
  return kinds;
}

}  // namespace eventlog::inline v1::pipeline
