#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "connect/mqtt/connection.h"
#include "connect/mqtt/packet.h"
#include "eventlog/mqtt_source.h"
#include "fmt/format.h"
#include "io/secret_file.h"
#include "net/address.h"
#include "net/tls.h"

namespace eventlog::inline v1 {
namespace {

using mqtt::PacketType;

constexpr std::string_view kPlain = "mqtt://";
constexpr std::string_view kWithTls = "mqtts://";
// Maximum size of the messages that one poll returns; a single message may be larger. The limit
// must not exceed LogOptions::max_write_bytes.
constexpr std::size_t kPollBytes = 16 << 10;
constexpr uint16_t kUnsubscribeId = 1;
constexpr uint16_t kSubscribeId = 2;

bool HasTls(std::string_view server) { return server.starts_with(kWithTls); }

absl::StatusOr<net::Address> AddressOf(std::string_view server) {
  server.remove_prefix((HasTls(server) ? kWithTls : kPlain).size());
  EVENTLOG_ASSIGN_OR_RETURN(net::Address address, net::ParseAddress(server));
  // Keep the name "localhost" instead of its IP address, to match the TLS certificate.
  if (server.starts_with("localhost:")) address.host = "localhost";
  return address;
}

bool IsServer(std::string_view server) {
  return (server.starts_with(kPlain) || HasTls(server)) &&
         server.find_first_of("?#@/", server.find("//") + 2) == std::string_view::npos &&
         AddressOf(server).ok();
}

// Whether `text` is a valid MQTT string without control characters. Newlines are not allowed
// because they separate the fields of the stored source position.
bool IsText(std::string_view text) {
  return !text.empty() && text.size() <= mqtt::kMaxTextBytes &&
         std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < ' '; });
}

// Whether `filter` is a valid MQTT topic filter: a wildcard must be a whole level, and '#' must be
// the last level.
bool IsFilter(std::string_view filter) {
  if (!IsText(filter)) return false;
  const std::vector<std::string> levels = absl::StrSplit(internal::ToAbsl(filter), '/');
  return std::all_of(levels.begin(), levels.end(), [&](const std::string& level) {
    return level == "+" || (level == "#" && &level == &levels.back()) ||
           level.find_first_of("+#") == std::string::npos;
  });
}

class MqttTask final : public SourceTask {
 public:
  explicit MqttTask(MqttSourceOptions options) : options_(std::move(options)) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    const auto& [server, tls, client_id, user, password_file, subscriptions, topic] = options_;
    errors.Require(IsServer(server),
                   "the option 'server' must be an address such as mqtt://10.0.0.1:1883 or "
                   "mqtts://10.0.0.1:8883, without credentials");
    errors.Require(tls.certificate_file.empty() == tls.private_key_file.empty(),
                   "certificate_file and private_key_file must be set together");
    errors.Require(HasTls(server) || (tls.certificate_file.empty() && tls.ca_file.empty()),
                   "the TLS options require a server address that begins with mqtts://");
    errors.Require(IsText(client_id), "client_id must be set to a single line of text");
    errors.Require(user.empty() == password_file.empty(),
                   "user and password_file must be set together");
    errors.Require(!subscriptions.empty(), "the option 'subscriptions' must be set");
    for (const std::string& filter : subscriptions) {
      errors.Require(IsFilter(filter), fmt::format("'{}' is not a valid topic filter", filter));
    }
    errors.Require(!topic.empty(), "the option 'topic' must be set");
    return errors.Check("MqttSourceOptions");
  }

  absl::Status Start(std::string_view position) override {
    return AnnotateWithServer(Connect(position));
  }

  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override {
    return AnnotateWithServer(Read(timeout, out));
  }

  absl::Status Commit(std::string_view /*position*/) override {
    is_new_session_ = false;
    return AnnotateWithServer(connection_.Send(std::exchange(acknowledgements_, {})));
  }

  void Stop() override {
    // If the log has not stored a position for this MQTT session yet, ask the broker to discard the
    // session. Otherwise the broker would queue messages for it forever.
    const bool forgets = std::exchange(is_new_session_, false);
    if (connection_.is_open()) {
      connection_.Send(forgets ? mqtt::kDiscardSessionPacket : mqtt::kDisconnectPacket)
          .IgnoreError();
    }
    connection_.Close();
  }

  void Wakeup() override { connection_.Wakeup(); }

 private:
  absl::Status AnnotateWithServer(const absl::Status& status) const {
    return status.ok() ? status : internal::Annotate(status, options_.server);
  }

  absl::Status Connect(std::string_view position) {
    std::string password;
    if (!options_.user.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(password, internal::ReadSecret(options_.password_file));
    }
    if (password.size() > mqtt::kMaxTextBytes) {
      return absl::FailedPreconditionError(options_.password_file +
                                           ": the password exceeds the MQTT limit of 65535 bytes");
    }
    std::shared_ptr<asio::ssl::context> tls;
    if (HasTls(options_.server)) {
      EVENTLOG_ASSIGN_OR_RETURN(tls, net::ClientTls(options_.tls));
    }
    EVENTLOG_RETURN_IF_ERROR(connection_.Open(*AddressOf(options_.server), std::move(tls)));
    acknowledgements_.clear();
    pings_ = 0;
    EVENTLOG_RETURN_IF_ERROR(
        connection_.Send(mqtt::EncodeConnect(options_.client_id, options_.user, password)));
    EVENTLOG_RETURN_IF_ERROR(AwaitConnack(position.starts_with(Session())));
    return Subscribe(position);
  }

  // Returns the server address and client ID, which identify the MQTT session. The stored source
  // position begins with this text.
  std::string Session() const {
    return absl::StrCat(options_.server, "\n", options_.client_id, "\n");
  }

  absl::Status AwaitConnack(bool is_known) {
    mqtt::Packet packet;
    std::string_view left;
    for (bool is_whole = false; !is_whole;) {
      const absl::Status received = connection_.Receive();
      if (!received.ok()) return internal::Annotate(received, "no response from an MQTT 5 broker");
      left = *connection_.received();
      EVENTLOG_ASSIGN_OR_RETURN(is_whole, mqtt::TakePacket(&left, &packet));
    }
    if (packet.type != PacketType::kConnack) {
      return absl::DataLossError("the first packet from the broker is not a CONNACK");
    }
    const auto reason = static_cast<uint8_t>(packet.reasons[0]);
    if (reason != 0) return absl::UnavailableError(mqtt::DescribeReason(reason));
    is_new_session_ = !packet.has_session && !is_known;
    if (!packet.has_session && is_known) {
      Warn(
          fmt::format("the broker has discarded the session of client {}: messages since the last "
                      "connection are lost",
                      options_.client_id));
    }
    if (packet.session_seconds != std::exchange(session_seconds_, packet.session_seconds)) {
      Warn(fmt::format(
          "the broker discards the session of client {} and its messages after {} without a "
          "connection",
          options_.client_id, absl::FormatDuration(absl::Seconds(packet.session_seconds))));
    }
    KeepOnly(left);
    return absl::OkStatus();
  }
  void Warn(const std::string& what) {
    absl::StrAppend(&warning_, warning_.empty() ? "" : "; ", what);
  }

  // Subscribes to the configured topic filters, and unsubscribes from filters that the stored
  // position lists but the options no longer do. The configured filters are sent on every connect,
  // because a broker that was restored from a backup may have lost them.
  absl::Status Subscribe(std::string_view position) {
    const std::string session = Session();
    const std::string wanted = session + absl::StrJoin(options_.subscriptions, "\n");
    new_position_ = wanted == position ? "" : wanted;
    if (position.starts_with(session)) {
      position.remove_prefix(session.size());
      std::vector<std::string> old = absl::StrSplit(internal::ToAbsl(position), '\n');
      std::erase_if(old, [this](const std::string& filter) { return IsWanted(filter); });
      if (!old.empty()) {
        EVENTLOG_RETURN_IF_ERROR(connection_.Send(mqtt::EncodeUnsubscribe(kUnsubscribeId, old)));
      }
    }
    return connection_.Send(mqtt::EncodeSubscribe(kSubscribeId, options_.subscriptions));
  }
  bool IsWanted(const std::string& filter) const {
    const auto& wanted = options_.subscriptions;
    return std::find(wanted.begin(), wanted.end(), filter) != wanted.end();
  }

  absl::Status Read(absl::Duration timeout, SourceRecords* out) {
    out->position = std::exchange(new_position_, {});
    out->warning = std::exchange(warning_, {});
    EVENTLOG_RETURN_IF_ERROR(TakePackets(out));
    if (!out->records.empty()) return absl::OkStatus();
    // Use a ping to find out whether the source has caught up: the broker sends the response after
    // all messages that it has queued so far.
    EVENTLOG_RETURN_IF_ERROR(connection_.Send(mqtt::kPingPacket));
    ++pings_;
    EVENTLOG_RETURN_IF_ERROR(TakePackets(out));  // the response may already be buffered
    while (out->records.empty() && pings_ > 0) {
      EVENTLOG_RETURN_IF_ERROR(connection_.Receive());
      EVENTLOG_RETURN_IF_ERROR(TakePackets(out));
    }
    if (!out->records.empty()) return absl::OkStatus();
    out->caught_up = true;  // remains set even if AwaitData receives a new message
    EVENTLOG_RETURN_IF_ERROR(connection_.AwaitData(timeout));
    return TakePackets(out);
  }

  // Processes the packets in the receive buffer. Stops before the poll would exceed kPollBytes.
  absl::Status TakePackets(SourceRecords* out) {
    const std::string_view received = *connection_.received();
    std::string_view left = received;
    mqtt::Packet packet;
    for (std::string_view rest = left;; left = rest) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_whole, mqtt::TakePacket(&rest, &packet));
      const bool has_room = out->records.empty() || received.size() - rest.size() <= kPollBytes;
      if (!is_whole || !has_room) break;
      EVENTLOG_RETURN_IF_ERROR(Take(packet, out));
    }
    KeepOnly(left);
    return absl::OkStatus();
  }
  // Removes everything from received() except the suffix `left`.
  void KeepOnly(std::string_view left) {
    std::string* const received = connection_.received();
    received->erase(0, received->size() - left.size());
  }

  absl::Status Take(const mqtt::Packet& packet, SourceRecords* out) {
    switch (packet.type) {
      case PacketType::kPublish:
        AddMessage(packet, out);
        break;
      case PacketType::kSuback:
        return CheckSubscriptions(packet.reasons);
      case PacketType::kPingresp:
        if (pings_ > 0) --pings_;
        break;
      case PacketType::kDisconnect:
        return absl::UnavailableError(mqtt::DescribeReason(
            packet.reasons.empty() ? 0 : static_cast<uint8_t>(packet.reasons[0])));
      case PacketType::kConnack:
      case PacketType::kUnsuback:
        break;
    }
    return absl::OkStatus();
  }

  void AddMessage(const mqtt::Packet& packet, SourceRecords* out) {
    Record& record = out->records.emplace_back();
    record.topic = options_.topic;
    record.key = packet.topic;
    // In MQTT an empty payload deletes the retained message, so it becomes a tombstone.
    if (!packet.payload.empty()) record.value = packet.payload;
    if (packet.is_retained) record.headers.Add("mqtt.retained", "true");
    if (packet.is_duplicate) record.headers.Add("mqtt.duplicate", "true");
    if (packet.id != 0) acknowledgements_ += mqtt::EncodePuback(packet.id);
  }

  absl::Status CheckSubscriptions(std::string_view reasons) const {
    if (reasons.size() != options_.subscriptions.size()) {
      return absl::DataLossError("the broker's SUBACK does not match the requested subscriptions");
    }
    for (std::size_t i = 0; i < reasons.size(); ++i) {
      const auto reason = static_cast<uint8_t>(reasons[i]);
      if (reason == mqtt::kQos1) continue;
      return absl::UnavailableError(
          fmt::format("{}: {}", options_.subscriptions[i],
                      reason == 0 ? "the broker granted only QoS 0, which can lose messages"
                                  : mqtt::DescribeReason(reason)));
    }
    return absl::OkStatus();
  }

  const MqttSourceOptions options_;
  mqtt::Connection connection_;
  std::string new_position_;      // position that the next poll returns; empty if unchanged
  std::string acknowledgements_;  // PUBACKs to send once the log has stored the messages
  int pings_ = 0;                 // number of pings that await a response
  bool is_new_session_ = false;   // the log has no position for this session yet
  uint32_t session_seconds_ =
      mqtt::kNeverExpires;  // the session expiry last reported by the broker
  std::string warning_;     // returned by the next poll
};

}  // namespace

std::unique_ptr<SourceTask> MqttSource(MqttSourceOptions options) {
  return std::make_unique<MqttTask>(std::move(options));
}

}  // namespace eventlog::inline v1
