// Encodes MQTT messages in their wire format.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::test {

struct Message {
  std::string topic = {};
  std::string payload = {};
  uint16_t id = 1;  // 0: with QoS 0
  bool is_duplicate = false;
  bool is_retained = false;
  std::string properties = {};  // fewer than 128 bytes
};

// Encodes a packet: the byte with its type and flags, the length of the body, and the body.
inline std::string EncodePacket(uint8_t first, std::string_view body) {
  std::string packet(1, static_cast<char>(first));
  std::size_t left = body.size();
  do {
    packet += static_cast<char>((left & 0x7f) | (left > 0x7f ? 0x80 : 0));
    left >>= 7;
  } while (left > 0);
  return packet.append(body);
}

inline std::string EncodeMessage(const Message& message) {
  const auto number = [](std::size_t value) {
    return std::string{static_cast<char>(value >> 8), static_cast<char>(value)};
  };
  const int flags =
      (message.is_duplicate ? 8 : 0) | (message.id != 0 ? 2 : 0) | (message.is_retained ? 1 : 0);
  return EncodePacket(
      static_cast<uint8_t>(0x30 | flags),
      number(message.topic.size()) + message.topic + (message.id != 0 ? number(message.id) : "") +
          static_cast<char>(message.properties.size()) + message.properties + message.payload);
}

}  // namespace eventlog::test
