#include "kafka_client/client.h"

#include <algorithm>
#include <array>

#include "absl/strings/numbers.h"
#include "base/thread.h"
#include "base/validation_errors.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/secret_file.h"
#include "kafka_client/error_codes.h"

namespace eventlog::inline v1::kafka_client {
namespace {

constexpr int kProbeMs = 100;  // interval for checking why no broker responds
constexpr int kMaxProbes = 50;
// A connection error older than this is considered resolved. While an error persists, librdkafka
// reconnects and reports it again at least every ten seconds.
constexpr absl::Duration kRecent = absl::Seconds(30);
constexpr absl::Duration kDestroyTimeout = absl::Seconds(5);

struct ConfDeleter {
  void operator()(rd_kafka_conf_t* conf) const { rd_kafka_conf_destroy(conf); }
};
using Conf = std::unique_ptr<rd_kafka_conf_t, ConfDeleter>;

void Set(rd_kafka_conf_t* conf, const std::string& name, const std::string& value,
         internal::ValidationErrors* errors) {
  std::array<char, 512> why = {};
  if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), why.data(), why.size()) !=
      RD_KAFKA_CONF_OK) {
    errors->Add(why.data());
  }
}

// Derives librdkafka configs from the option fields. Setting `user` also enables TLS, whereas Kafka
// clients by default send even passwords in plaintext.
Configs FromFields(const KafkaClientOptions& options) {
  const bool has_login = !options.user.empty();
  const bool has_tls = has_login || !options.tls.ca_file.empty();
  Configs configs = {{"bootstrap.servers", options.bootstrap_servers}, {"client.id", "eventlog"}};
  if (has_tls) configs.emplace_back("security.protocol", has_login ? "sasl_ssl" : "ssl");
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) configs.emplace_back(name, value);
  };
  add("ssl.ca.location", options.tls.ca_file);
  add("ssl.certificate.location", options.tls.certificate_file);
  add("ssl.key.location", options.tls.private_key_file);
  if (has_login) add("sasl.mechanisms", "PLAIN");
  add("sasl.username", options.user);
  return configs;
}

// Builds the complete configuration, except for the password.
absl::StatusOr<Conf> MakeConf(rd_kafka_type_t type, const KafkaClientOptions& options,
                              const Configs& own) {
  Conf conf(rd_kafka_conf_new());
  internal::ValidationErrors errors;
  errors.Require(!options.bootstrap_servers.empty(), "bootstrap_servers must be set");
  errors.Require(options.tls.certificate_file.empty() == options.tls.private_key_file.empty(),
                 "certificate_file and private_key_file must be set together");
  errors.Require(options.user.empty() == options.password_file.empty(),
                 "user and password_file must be set together");
  for (const auto& [name, value] : FromFields(options)) Set(conf.get(), name, value, &errors);
  for (const auto& [name, value] : options.configs) {
    const auto is_this = [&wanted = name](const auto& config) { return config.first == wanted; };
    if (name == "sasl.password") {
      errors.Add("sasl.password must not be set; use password_file");
    } else if (std::any_of(own.begin(), own.end(), is_this)) {
      errors.Add(fmt::format("the config {} is set by eventlog and cannot be overridden", name));
    } else {
      Set(conf.get(), name, value, &errors);
    }
  }
  EVENTLOG_RETURN_IF_ERROR(errors.Check("KafkaClientOptions"));
  for (const auto& [name, value] : own) Set(conf.get(), name, value, &errors);
  EVENTLOG_RETURN_IF_ERROR(
      errors.Check(type == RD_KAFKA_PRODUCER ? "as a producer" : "as a consumer"));
  return conf;
}

std::string TextOf(const rd_kafka_conf_t* conf, const char* name) {
  std::array<char, 512> text = {};
  std::size_t size = text.size();
  rd_kafka_conf_get(conf, name, text.data(), &size);
  return text.data();
}

// The first librdkafka version whose SCRAM login works with Kafka 4 and 3.8.1. Those brokers reject
// the login of older librdkafka versions as if the password were wrong.
constexpr int kScramWorks = 0x020601ff;

std::string LoginHint(const rd_kafka_conf_t* conf) {
  const bool is_scram = TextOf(conf, "sasl.mechanisms").starts_with("SCRAM");
  if (!is_scram || rd_kafka_version() >= kScramWorks) return "";
  return fmt::format(
      "; librdkafka {} cannot log in to Apache Kafka 4 with SCRAM, even with the correct password; "
      "use 2.6.1 or later",
      rd_kafka_version_str());
}

// Inserts file paths into a librdkafka error message. For an unusable file, librdkafka names only
// the config, such as ssl.ca.location, and not its value.
std::string WithFiles(std::string why, const KafkaClientOptions& options) {
  Configs configs = FromFields(options);
  configs.insert(configs.end(), options.configs.begin(), options.configs.end());
  for (const auto& [name, value] : configs) {
    const std::size_t found = why.find(name);
    if (name.ends_with(".location") && found != std::string::npos) {
      why.insert(found + name.size(), fmt::format("={}", value));
    }
  }
  return why;
}

}  // namespace

absl::Status CheckOptions(rd_kafka_type_t type, const KafkaClientOptions& options,
                          const Configs& own) {
  return MakeConf(type, options, own).status();
}

// rd_kafka_destroy never returns if librdkafka has leaked a reference to a broker, which can happen
// if a topic is deleted while it is read. So the call runs on its own thread, which is abandoned
// with the client after a timeout. librdkafka runs callbacks only in polls, so none runs later.
void Client::Closer::operator()(rd_kafka_t* client) const {
  struct Destruction {
    internal::Mutex mutex;
    internal::CondVar finished;
    bool is_finished ABSL_GUARDED_BY(mutex) = false;
    internal::Thread thread;
  };
  auto owned = std::make_unique<Destruction>();
  Destruction* const destruction = owned.get();
  const auto destroy = [client, destruction] {
    rd_kafka_destroy_flags(client, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    internal::MutexLock lock(&destruction->mutex);
    destruction->is_finished = true;
    destruction->finished.NotifyOne();
  };
  if (!destruction->thread.Start("eventlog-close", destroy).ok()) return destroy();
  const absl::Duration deadline = Clock::System()->Monotonic() + kDestroyTimeout;
  {
    internal::MutexLock lock(&destruction->mutex);
    while (!destruction->is_finished) {
      const absl::Duration left = deadline - Clock::System()->Monotonic();
      if (left <= absl::ZeroDuration()) return static_cast<void>(owned.release());
      destruction->finished.WaitFor(&destruction->mutex, left);
    }
  }
  destruction->thread.Join();
}

void Client::NoteError(rd_kafka_t* /*client*/, int error, const char* why, void* opaque) {
  auto* const noted = static_cast<ConnectionError*>(opaque);
  const absl::Duration now = Clock::System()->Monotonic();
  internal::MutexLock lock(&noted->mutex);
  // librdkafka reports this after the last broker's own error, which is more informative, so keep
  // that one.
  if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
    noted->all_down = now;
    return;
  }
  noted->error = static_cast<rd_kafka_resp_err_t>(error);
  noted->text = why;
  noted->noted = now;
}

absl::StatusOr<Client> Client::Open(rd_kafka_type_t type, const KafkaClientOptions& options,
                                    const Configs& own, OnDelivery on_delivery, int events) {
  EVENTLOG_ASSIGN_OR_RETURN(Conf conf, MakeConf(type, options, own));
  if (!options.password_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string password,
                              internal::ReadSecret(options.password_file));
    rd_kafka_conf_set(conf.get(), "sasl.password", password.c_str(), nullptr, 0);
  }
  Client client;
  client.login_hint_ = LoginHint(conf.get());
  client.connection_error_ = std::make_unique<ConnectionError>();
  rd_kafka_conf_set_opaque(conf.get(), client.connection_error_.get());
  rd_kafka_conf_set_error_cb(conf.get(), NoteError);
  rd_kafka_conf_set_log_cb(conf.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
  rd_kafka_conf_set_dr_msg_cb(conf.get(), on_delivery);
  rd_kafka_conf_set_events(conf.get(), events);
  std::array<char, 512> why = {};
  client.client_.reset(rd_kafka_new(type, conf.get(), why.data(), why.size()));
  if (client.client_ == nullptr) {
    return absl::FailedPreconditionError(WithFiles(why.data(), options));
  }
  static_cast<void>(conf.release());  // the client owns it now
  return client;
}

int64_t Client::ConfigOf(const char* name) const {
  int64_t number = 0;
  static_cast<void>(absl::SimpleAtoi(TextOf(rd_kafka_conf(get()), name), &number));
  return number;
}

absl::StatusOr<std::string> Client::AwaitClusterId() const {
  for (int attempt = 1;; ++attempt) {
    const std::unique_ptr<char, decltype(&free)> id(rd_kafka_clusterid(get(), kProbeMs), &free);
    if (id != nullptr) return std::string(id.get());
    absl::Status status = StatusOf(RD_KAFKA_RESP_ERR__TIMED_OUT, "connecting to the cluster");
    if (!absl::IsUnavailable(status) || attempt == kMaxProbes) return status;
  }
}

absl::Status Client::StatusOf(rd_kafka_resp_err_t error, std::string_view call) const {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  rd_kafka_poll(get(), 0);  // lets NoteError run
  return ErrorOf(error, call);
}

absl::Status Client::StatusOf(rd_kafka_error_t* error, std::string_view call) const {
  if (error == nullptr) return absl::OkStatus();
  rd_kafka_poll(get(), 0);  // lets NoteError run
  absl::Status status = Explain(rd_kafka_error_code(error), rd_kafka_error_string(error), call);
  rd_kafka_error_destroy(error);
  return status;
}

absl::Status Client::ErrorOf(rd_kafka_resp_err_t error, std::string_view call) const {
  return Explain(error, rd_kafka_err2str(error), call);
}

absl::Status Client::Explain(rd_kafka_resp_err_t error, std::string_view why,
                             std::string_view call) const {
  // After a fatal error, every call fails with a generic error, so report the original cause.
  std::array<char, 512> fatal = {};
  const rd_kafka_resp_err_t first = rd_kafka_fatal_error(get(), fatal.data(), fatal.size());
  const bool is_fatal = first != RD_KAFKA_RESP_ERR_NO_ERROR;
  absl::StatusCode code = CodeOf(is_fatal ? first : error);
  std::string message = fmt::format("{}: {}", call, is_fatal ? fatal.data() : why);
  if (code == absl::StatusCode::kUnavailable) {
    const absl::Duration since = Clock::System()->Monotonic() - kRecent;
    internal::MutexLock lock(&connection_error_->mutex);
    if (connection_error_->noted >= since) {
      message += fmt::format(" ({})", connection_error_->text);
      const bool is_rejected =
          CodeOf(connection_error_->error) == absl::StatusCode::kUnauthenticated;
      if (is_rejected && connection_error_->all_down >= since) {
        code = absl::StatusCode::kUnauthenticated;
      }
    }
  }
  if (code == absl::StatusCode::kUnauthenticated) message += login_hint_;
  return {code, message};
}

}  // namespace eventlog::inline v1::kafka_client
