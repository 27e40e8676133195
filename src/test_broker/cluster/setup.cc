#include "test_broker/cluster/setup.h"

#include <re2/re2.h>

#include <map>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "eventlog/status_macros.h"
#include "kafka/security/sasl.h"
#include "test_broker/cluster/acl_rule.h"

namespace eventlog::inline v1::kafka {
namespace {

// The settings that are accepted and have no effect. A dot is a dot, and a star is any text.
constexpr const char* kIgnoredSettings[] = {
    // addresses and processes
    "advertised.*", "broker.*", "cluster.id", "controlled.shutdown.*", "controller.*", "host.name",
    "inter.broker.*", "listener.security.protocol.map", "listeners", "node.id", "port",
    "process.roles", "security.inter.broker.protocol", "zookeeper.*",
    // the JVM of a container image
    "heap.opts", "jmx.*", "jvm.performance.opts", "log4j.*", "opts", "tools.log4j.loglevel",
    // threads, sockets, disks and metrics
    "background.threads", "confluent.support.*", "connections.max.idle.ms",
    "log.cleaner.backoff.ms", "log.cleaner.dedupe.*", "log.cleaner.io.*", "log.cleaner.threads",
    "fetch.max.bytes", "max.connection*", "log.dir", "log.dirs", "log.flush.*",
    "log.initial.task.delay.ms", "metadata.*", "metric*", "num.*.threads*", "queued.max.*",
    "socket.*",
    // replication, and the internal topics
    "auto.leader.rebalance.enable", "leader.imbalance.*", "num.replica.*", "offsets.commit.*",
    "offsets.load.*", "offsets.topic.*", "replica.*", "*.replication.throttled.rate",
    "share.coordinator.*", "transaction.state.log.*",
    // how often the broker looks for expired state, which it does every second
    "*.check.interval.ms", "*.cleanup.interval.ms",
    // features that are always on, and the bounds of group configs
    "group.consumer.m*.ms", "group.coordinator.*", "group.share.enable", "group.share.m*.ms",
    "log.cleaner.enable", "*sasl.enabled.mechanisms", "sasl.mechanism.*", "unstable.*"};

// Kafka has these in several units. The smallest one takes precedence.
struct TimeSetting {
  const char* name;
  const char* in_ms;
  int64_t unit_ms;
};
constexpr TimeSetting kTimeSettings[] = {{"log.retention.minutes", "log.retention.ms", 60'000},
                                         {"log.retention.hours", "log.retention.ms", 3'600'000},
                                         {"log.roll.hours", "log.roll.ms", 3'600'000}};

bool IsIgnoredSetting(const std::string& name) {
  static const re2::RE2 any(
      absl::StrReplaceAll(absl::StrJoin(kIgnoredSettings, "|"), {{".", "\\."}, {"*", ".*"}}));
  return re2::RE2::FullMatch(name, any);
}

// Also accepts the environment variables of Kafka's container images, such as KAFKA_NUM_PARTITIONS.
std::string SettingNameOf(const std::string& given) {
  absl::string_view name = given;
  if (!absl::ConsumePrefix(&name, "KAFKA_")) return given;
  absl::ConsumePrefix(&name, "CFG_");  // Bitnami's image
  return absl::StrReplaceAll(absl::AsciiStrToLower(name), {{"___", "-"}, {"__", "_"}, {"_", "."}});
}

// As Kafka does, ignores spaces around a value, and the case of a boolean.
std::string SettingValueOf(const std::string& given) {
  std::string value(absl::StripAsciiWhitespace(given));
  std::string lower = absl::AsciiStrToLower(value);
  return lower == "true" || lower == "false" ? lower : value;
}

void ConvertTimes(ConfigValues* values) {
  for (const TimeSetting& setting : kTimeSettings) {
    auto given = values->extract(setting.name);
    if (given.empty()) continue;
    int32_t count = 0;
    if (absl::SimpleAtoi(given.mapped(), &count)) {
      given.mapped() = std::to_string(count < 0 ? -1 : count * setting.unit_ms);
    }
    values->emplace(setting.in_ms, given.mapped());
  }
}

// Moves the users of PLAIN's login module from the settings to *passwords.
void TakeJaasUsers(ConfigValues* values, std::map<std::string, std::string>* passwords) {
  static const re2::RE2 entry(R"re(\buser_(\S+?)\s*=\s*"([^"]*)")re");
  std::erase_if(*values, [passwords](const auto& setting) {
    if (!setting.first.ends_with("sasl.jaas.config")) return false;
    re2::StringPiece left(setting.second);
    std::string user;
    std::string password;
    while (re2::RE2::FindAndConsume(&left, entry, &user, &password)) (*passwords)[user] = password;
    return true;
  });
}

// Moves the settings about users to *security. As in Kafka, users may do everything without an
// authorizer.
absl::Status TakeSecurity(const BrokerSetup& declared, ConfigValues* values,
                          KafkaSecurityOptions* security) {
  std::map<std::string, std::string> passwords = declared.users;
  TakeJaasUsers(values, &passwords);
  const auto supers = values->extract("super.users");
  const bool has_authorizer = values->erase("authorizer.class.name") > 0 || !supers.empty() ||
                              !declared.acls.empty() || !security->super_users.empty();
  const auto everyone = values->extract("allow.everyone.if.no.acl.found");
  if (has_authorizer && !everyone.empty() && everyone.mapped() != "false") {
    return absl::InvalidArgumentError(
        "allow.everyone.if.no.acl.found must be false: declare super.users or ACLs instead");
  }
  for (const auto& [user, password] : passwords) {
    if (password.empty())
      return absl::InvalidArgumentError("the user " + user + " has no password");
    security->passwords[user] = password;
    if (!has_authorizer) security->super_users.push_back(user);
  }
  if (has_authorizer && !MustLogIn(*security)) {
    return absl::InvalidArgumentError("ACLs, super.users and an authorizer require users");
  }
  if (supers.empty()) return absl::OkStatus();
  for (const absl::string_view principal : absl::StrSplit(supers.mapped(), ';')) {
    security->super_users.emplace_back(
        absl::StripPrefix(absl::StripAsciiWhitespace(principal), "User:"));
  }
  return absl::OkStatus();
}

// The listeners are ignored, but clients would be unable to speak the protocol that they name.
absl::Status CheckProtocols(const ConfigValues& values, const KafkaServerOptions& options,
                            const KafkaSecurityOptions& security) {
  const auto listeners = values.find("listeners");
  if (listeners == values.end()) return absl::OkStatus();
  if (listeners->second.contains("SSL:") && options.tls.certificate_file.empty()) {
    return absl::InvalidArgumentError("the broker setting listeners cannot enable TLS");
  }
  if (listeners->second.contains("SASL_") && !MustLogIn(security)) {
    return absl::InvalidArgumentError(
        "the broker setting listeners needs SASL users: declare some");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ClusterSetup> ClusterSetup::From(const KafkaServerOptions& options,
                                                const BrokerSetup& declared) {
  ConfigValues values;
  for (const auto& [name, value] : declared.settings) {
    values[SettingNameOf(name)] = SettingValueOf(value);
  }
  ClusterSetup setup = {.settings = BrokerSettings(), .security = options.security};
  EVENTLOG_RETURN_IF_ERROR(TakeSecurity(declared, &values, &setup.security));
  EVENTLOG_RETURN_IF_ERROR(CheckProtocols(values, options, setup.security));
  for (const std::string& rule : declared.acls) {
    EVENTLOG_RETURN_IF_ERROR(ParseAclRule(rule, &setup.acls));
  }
  std::erase_if(values, [](const auto& setting) { return IsIgnoredSetting(setting.first); });
  ConvertTimes(&values);
  EVENTLOG_ASSIGN_OR_RETURN(setup.settings, BrokerSettings::Create(options, values));
  return setup;
}

}  // namespace eventlog::inline v1::kafka
