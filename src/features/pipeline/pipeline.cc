#include "pipeline/pipeline.h"

#include <toml++/toml.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "pipeline/kinds.h"
#include "pipeline/settings.h"

namespace eventlog::inline v1::pipeline {
namespace {

std::string SchemesOf(const std::vector<Kind>& kinds) {
  return absl::StrJoin(kinds, ", ", [](std::string* out, const Kind& kind) {
    out->append(kind.scheme).append(":");
  });
}

// Whether the URL has the form "scheme://USER:PASSWORD@HOST/...".
bool HasPassword(std::string_view url) {
  const std::size_t begin = url.find("//");
  if (begin == std::string_view::npos) return false;
  url.remove_prefix(begin + 2);
  const std::string_view server = url.substr(0, url.find_first_of("/?"));
  const std::size_t user = server.rfind('@');
  return user != std::string_view::npos &&
         server.substr(0, user).find(':') != std::string_view::npos;
}

void ReadUrl(std::string_view key, const std::string& url, const std::vector<Kind>& kinds,
             Settings* settings, Pipeline* pipeline) {
  const std::string scheme = absl::AsciiStrToLower(url.substr(0, url.find(':')));
  const auto kind = std::find_if(kinds.begin(), kinds.end(),
                                 [&](const Kind& known) { return known.scheme == scheme; });
  if (kind == kinds.end()) {
    return settings->Reject(key, fmt::format("must begin with one of {}{}", SchemesOf(kinds),
                                             key == "from" ? ", or be \"http\"" : ""));
  }
  // A webhook's whole URL is a secret, which its receiver issues.
  if (HasPassword(url) && !scheme.starts_with("http")) {
    return settings->Reject(key, "contains a password; put it in a password file instead");
  }
  pipeline->connectors.push_back(kind->read(scheme + url.substr(scheme.size()), settings));
}

void ReadHttp(Settings* settings, Pipeline* pipeline) {
  std::vector<std::string> topics;
  std::string token_file;
  settings->Read("topics", &topics);
  settings->Read("token_file", &token_file);
  if (topics.empty()) settings->Reject("topics", "must list the topics that accept events");
  CheckTopics("topics", topics, settings);
  for (const std::string& topic : topics) {
    const auto [known, is_new] = pipeline->http_topics.emplace(topic, token_file);
    if (!is_new && known->second != token_file) {
      settings->Reject("token_file", "conflicts with an earlier table for the topic " + topic);
    }
  }
  pipeline->connectors.push_back({.name = settings->name(), .check = absl::OkStatus});
}

void ReadTable(Settings* settings, Pipeline* pipeline) {
  std::string from;
  std::string to;
  settings->Read("from", &from);
  settings->Read("to", &to);
  if (from.empty() == to.empty()) {
    settings->Reject("from", "or 'to' must be set, but not both");
  } else if (from == "http") {
    ReadHttp(settings, pipeline);
  } else if (!from.empty()) {
    ReadUrl("from", from, SourceKinds(), settings, pipeline);
  } else {
    ReadUrl("to", to, SinkKinds(), settings, pipeline);
  }
}

}  // namespace

absl::Status CheckOptions(const StartFunction& start) {
  ManualClock clock;
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.memory = true, .clock = &clock}));
  return start(log, /*standby=*/false).status();
}

void CheckTopics(std::string_view key, const std::vector<std::string>& names, Settings* settings) {
  auto log = Log::Open({.memory = true});
  for (const std::string& name : names) {
    const absl::Status opened = log.ok() ? log->OpenTopic(name).status() : log.status();
    if (!opened.ok()) settings->Reject(key, "cannot be used: " + std::string(opened.message()));
  }
}

ConnectorOptions ReadConnector(Settings* settings) {
  ConnectorOptions options = {.name = settings->name()};
  settings->Read("retry_backoff", &options.retry_backoff);
  settings->Read("dead_letter_topic", &options.dead_letter_topic);
  return options;
}

void ReadTls(Settings* settings, TlsOptions* tls) {
  settings->Read("tls_certificate", &tls->certificate_file);
  settings->Read("tls_key", &tls->private_key_file);
  settings->Read("tls_ca", &tls->ca_file);
}

absl::StatusOr<Pipeline> ParsePipeline(const std::string& file, std::string_view contents) {
  const toml::parse_result parsed = toml::parse(contents);
  if (!parsed) {
    const toml::parse_error& error = parsed.error();
    const std::string why(error.description());
    return absl::InvalidArgumentError(
        fmt::format("{}: line {}: {}", file, error.source().begin.line, why));
  }
  Pipeline pipeline;
  std::vector<std::string> errors;
  for (const auto& [name, node] : parsed.table()) {
    const toml::table* const table = node.as_table();
    if (table == nullptr) {
      errors.push_back(fmt::format("line {}: the key '{}' is outside of any [table]",
                                   node.source().begin.line, name.str()));
      continue;
    }
    Settings settings(std::string(name.str()), *table);
    ReadTable(&settings, &pipeline);
    for (std::string& error_text : settings.Finish()) errors.push_back(std::move(error_text));
  }
  if (parsed.table().empty())
    errors.emplace_back("the file has no [table], so it defines no connector");
  if (errors.empty()) return pipeline;
  return absl::InvalidArgumentError(file + ": " + absl::StrJoin(errors, "; "));
}

}  // namespace eventlog::inline v1::pipeline
