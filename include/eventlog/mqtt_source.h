// Copies messages from an MQTT broker into a log. Link eventlog::mqtt.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "eventlog/connector.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct MqttSourceOptions {
  // The broker's URL: "mqtt://10.0.0.1:1883", or "mqtts" for TLS. The broker must support MQTT 5.
  std::string server = "mqtt://127.0.0.1:1883";
  // For `mqtts`: ca_file is the CA that signed the broker's certificate, unless the system trusts
  // it; the certificate is for a broker that requires a client certificate. Default: none.
  TlsOptions tls = {};
  // The client ID under which the broker queues messages while this process is disconnected. No
  // other client may use it. Never empty.
  std::string client_id = {};
  // The user name for authentication. Default: none.
  std::string user = {};
  // A file whose only line is the user's password.
  std::string password_file = {};
  // The MQTT topic filters. In "sensors/+/temperature" the plus matches one level; "sensors/#"
  // matches all levels below. Never empty.
  std::vector<std::string> subscriptions = {};
  // The topic of the log that receives the messages. Never empty.
  std::string topic = {};
};

// Returns a source that acknowledges each message to the broker once the log has stored it. The
// record's key is the MQTT topic and its value is the payload. An empty payload becomes a
// tombstone, because MQTT uses it to delete a retained message. The record has the header
// "mqtt.retained" if the broker had retained the message for new subscribers, and "mqtt.duplicate"
// if it is a redelivery; both have the value "true".
//
// No message with QoS 1 or 2 is lost unless the broker loses it. If the broker discards the
// sessions of disconnected clients, ConnectorDescription::warning reports that. After a crash, some
// messages may be stored twice, because MQTT has no sequence number to detect duplicates.
[[nodiscard]] std::unique_ptr<SourceTask> MqttSource(MqttSourceOptions options);

}  // namespace eventlog::inline v1
