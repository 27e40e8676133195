// Encodes and decodes the MQTT 5 packets between a subscriber and a broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::mqtt {

// Maximum length of an MQTT string, such as a name or a password.
inline constexpr std::size_t kMaxTextBytes = 65'535;
// Maximum packet size: the largest record that a log accepts (64 MiB), plus space for the MQTT
// topic.
inline constexpr std::size_t kMaxPacketBytes = (64 << 20) + (128 << 10);
// At-least-once delivery.
inline constexpr uint8_t kQos1 = 1;
// The session expiry interval that means "never expires".
inline constexpr uint32_t kNeverExpires = 0xffffffff;

// --- packets sent to the broker

// Encodes a CONNECT that resumes this client's session and asks that it never expire. If `user` is
// empty, no credentials are sent.
std::string EncodeConnect(std::string_view client_id, std::string_view user,
                          std::string_view password);
// Encodes a SUBSCRIBE with QoS 1. The broker sends retained messages only if the subscription is
// new.
std::string EncodeSubscribe(uint16_t id, const std::vector<std::string>& filters);
std::string EncodeUnsubscribe(uint16_t id, const std::vector<std::string>& filters);
std::string EncodePuback(uint16_t id);
inline constexpr std::string_view kPingPacket("\xc0\0", 2);
inline constexpr std::string_view kDisconnectPacket("\xe0\0", 2);
// A DISCONNECT that also makes the broker discard the session.
inline constexpr std::string_view kDiscardSessionPacket("\xe0\x07\0\x05\x11\0\0\0\0", 9);

// --- packets received from the broker

enum class PacketType : uint8_t {
  kConnack = 2,
  kPublish = 3,
  kSuback = 9,
  kUnsuback = 11,
  kPingresp = 13,
  kDisconnect = 14,
};

// A decoded packet. Its views point into the bytes that it was parsed from.
struct Packet {
  PacketType type = PacketType::kPingresp;
  // The packet's reason codes, one byte each. SUBACK and UNSUBACK have one per topic filter, and
  // other packets have at most one. See DescribeReason.
  std::string_view reasons = {};
  // The next two fields are set for kConnack.
  bool has_session = false;                  // the broker has kept this client's session
  uint32_t session_seconds = kNeverExpires;  // how long the session survives a disconnect
  // The remaining fields are set for kPublish.
  uint16_t id = 0;  // 0: the message needs no acknowledgement
  bool is_duplicate = false;
  bool is_retained = false;
  std::string_view topic = {};
  std::string_view payload = {};
};

// Parses the first packet and removes it from `bytes`. Returns false if the packet is incomplete.
// Fails with DataLoss if the bytes are not a packet that a broker may send to a subscriber.
absl::StatusOr<bool> TakePacket(std::string_view* bytes, Packet* packet);

// Formats a reason code, such as "not authorized (0x87)".
std::string DescribeReason(uint8_t reason);

}  // namespace eventlog::inline v1::mqtt
