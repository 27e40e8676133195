#include "connect/mqtt/packet.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mqtt {
namespace {

using internal::ByteReader;

constexpr uint16_t kKeepAliveSeconds = 60;

// --- writing

void AppendNumber(uint16_t number, std::string* to) {
  internal::AppendLe(to, __builtin_bswap16(number));
}

void AppendText(std::string_view text, std::string* to) {
  AppendNumber(static_cast<uint16_t>(text.size()), to);
  *to += text;
}

// Encodes a packet. `first` is its first byte, which holds the type and flags.
std::string Encode(uint8_t first, std::string_view body) {
  std::string packet(1, static_cast<char>(first));
  std::size_t length = body.size();
  for (; length >= 0x80; length >>= 7) packet += static_cast<char>(length | 0x80);
  packet += static_cast<char>(length);
  packet += body;
  return packet;
}

// --- reading

absl::Status MalformedError(std::string_view why) {
  return internal::MakeError(absl::StatusCode::kDataLoss,
                             fmt::format("invalid MQTT 5 data: {}", why));
}

uint16_t ReadNumber(ByteReader* in) { return __builtin_bswap16(in->Read<uint16_t>()); }

// Reads a variable-length integer. Returns nullopt if it exceeds the maximum of four bytes.
std::optional<std::size_t> ReadLength(ByteReader* in) {
  std::size_t length = 0;
  for (int shift = 0; shift < 28; shift += 7) {
    const auto byte = in->Read<uint8_t>();
    length |= std::size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return length;
  }
  return std::nullopt;
}

void SkipProperties(ByteReader* in) {
  // An overlong length is treated as larger than any packet, so the read fails.
  in->ReadBytes(ReadLength(in).value_or(kMaxPacketBytes));
}

// Returns the size of a property of this type, or nullopt if it is length-prefixed.
std::optional<std::size_t> SizeOfProperty(uint8_t type) {
  constexpr std::string_view kBytes = "\x24\x25\x28\x29\x2a";
  constexpr std::string_view kNumbers = "\x13\x21\x22";
  constexpr std::string_view kLongNumbers = "\x11\x27";
  const auto is_one_of = [type](std::string_view types) {
    return types.find(static_cast<char>(type)) != std::string_view::npos;
  };
  if (is_one_of(kBytes)) return 1;
  if (is_one_of(kNumbers)) return 2;
  if (is_one_of(kLongNumbers)) return 4;
  return std::nullopt;
}

// Reads the session expiry interval from the CONNACK properties. If the property is absent, returns
// kNeverExpires, which is the value that the client requested. Stops at the first property that
// cannot be parsed.
uint32_t ReadSessionSeconds(ByteReader* in) {
  constexpr uint8_t kSessionExpiry = 0x11;
  constexpr uint8_t kUserProperty = 0x26;  // a pair of strings
  ByteReader properties(in->ReadBytes(ReadLength(in).value_or(kMaxPacketBytes)));
  while (properties.remaining() > 0) {
    const auto type = properties.Read<uint8_t>();
    if (type == kUserProperty) properties.ReadBytes(ReadNumber(&properties));
    const auto size = SizeOfProperty(type);
    ByteReader value(properties.ReadBytes(size.has_value() ? *size : ReadNumber(&properties)));
    if (!properties.ok()) break;
    if (type == kSessionExpiry) return __builtin_bswap32(value.Read<uint32_t>());
  }
  return kNeverExpires;
}

int QosOf(uint8_t first) { return first >> 1 & 3; }

// Whether a broker may send a packet with this first byte to a subscriber.
bool IsExpected(uint8_t first) {
  const auto type = static_cast<PacketType>(first >> 4);
  if (type == PacketType::kPublish) return QosOf(first) <= kQos1;
  return (first & 0xf) == 0 && (type == PacketType::kConnack || type == PacketType::kSuback ||
                                type == PacketType::kUnsuback || type == PacketType::kPingresp ||
                                type == PacketType::kDisconnect);
}

void ReadPublish(uint8_t first, ByteReader* in, Packet* packet) {
  packet->is_duplicate = (first & 8) != 0;
  packet->is_retained = (first & 1) != 0;
  packet->topic = in->ReadBytes(ReadNumber(in));
  if (QosOf(first) == kQos1) packet->id = ReadNumber(in);
  SkipProperties(in);
  packet->payload = in->ReadBytes(in->remaining());
}

// Parses the packet body. Returns false if it is malformed.
bool ReadBody(uint8_t first, ByteReader* in, Packet* packet) {
  switch (packet->type) {
    case PacketType::kConnack:
      packet->has_session = (in->Read<uint8_t>() & 1) != 0;
      packet->reasons = in->ReadBytes(1);
      // Brokers that support only MQTT 3 send no properties.
      if (in->remaining() > 0) packet->session_seconds = ReadSessionSeconds(in);
      break;
    case PacketType::kPublish:
      ReadPublish(first, in, packet);
      return in->ok() && !packet->topic.empty() && (packet->id != 0 || QosOf(first) == 0);
    case PacketType::kSuback:
    case PacketType::kUnsuback:
      ReadNumber(in);
      SkipProperties(in);
      packet->reasons = in->ReadBytes(in->remaining());
      return in->ok() && !packet->reasons.empty();
    case PacketType::kDisconnect:
      if (in->remaining() > 0) packet->reasons = in->ReadBytes(1);
      if (in->remaining() > 0) SkipProperties(in);
      break;
    case PacketType::kPingresp:
      break;
  }
  return in->ok() && in->remaining() == 0;
}

struct Reason {
  uint8_t code;
  std::string_view words;
};
constexpr Reason kReasons[] = {
    {0x00, "the broker has closed the connection"},
    {0x01, "the broker does not support MQTT 5"},  // the code that an MQTT 3 broker returns
    {0x84, "the broker does not support MQTT 5"},
    {0x85, "the broker rejected this client_id"},
    {0x86, "bad user name or password"},
    {0x87, "not authorized"},
    {0x88, "the broker is not available"},
    {0x89, "the broker is busy"},
    {0x8a, "the client is banned"},
    {0x8b, "the broker is shutting down"},
    {0x8d, "keep-alive timeout"},
    {0x8e, "another client has taken over this client_id"},
    {0x8f, "the broker rejected this subscription"},
    {0x97, "quota exceeded"},
    {0x9e, "the broker does not support shared subscriptions"},
    {0xa2, "the broker does not support wildcard subscriptions"},
};

}  // namespace

std::string EncodeConnect(std::string_view client_id, std::string_view user,
                          std::string_view password) {
  constexpr std::string_view kSessionNeverExpires("\x05\x11\xff\xff\xff\xff", 6);  // MQTT property
  constexpr char kUserAndPassword = '\xc0';
  std::string body;
  AppendText("MQTT", &body);
  body += '\5';
  body += user.empty() ? '\0' : kUserAndPassword;
  AppendNumber(kKeepAliveSeconds, &body);
  body += kSessionNeverExpires;
  AppendText(client_id, &body);
  if (!user.empty()) {
    AppendText(user, &body);
    AppendText(password, &body);
  }
  return Encode(0x10, body);
}

std::string EncodeSubscribe(uint16_t id, const std::vector<std::string>& filters) {
  constexpr char kRetainedIfNew = 0x10;
  std::string body;
  AppendNumber(id, &body);
  body += '\0';  // no properties
  for (const std::string& filter : filters) {
    AppendText(filter, &body);
    body += static_cast<char>(kRetainedIfNew | kQos1);
  }
  return Encode(0x82, body);
}

std::string EncodeUnsubscribe(uint16_t id, const std::vector<std::string>& filters) {
  std::string body;
  AppendNumber(id, &body);
  body += '\0';  // no properties
  for (const std::string& filter : filters) AppendText(filter, &body);
  return Encode(0xa2, body);
}

std::string EncodePuback(uint16_t id) {
  std::string body;
  AppendNumber(id, &body);
  return Encode(0x40, body);
}

absl::StatusOr<bool> TakePacket(std::string_view* bytes, Packet* packet) {
  ByteReader header(*bytes);
  const auto first = header.Read<uint8_t>();
  if (!header.ok()) return false;
  // Check the packet type before waiting for the rest of the packet. If the server does not speak
  // MQTT, it may never send more bytes.
  if (!IsExpected(first)) {
    return MalformedError(
        fmt::format("unexpected packet from the broker, with first byte {:#04x}", first));
  }
  const std::optional<std::size_t> length = ReadLength(&header);
  if (!header.ok()) return false;
  if (!length.has_value())
    return MalformedError("the packet length is encoded in more than four bytes");
  if (*length > kMaxPacketBytes) {
    return MalformedError(
        fmt::format("a packet of {} bytes exceeds the maximum record size", *length));
  }
  if (header.remaining() < *length) return false;
  ByteReader body(header.ReadBytes(*length));
  *packet = {.type = static_cast<PacketType>(first >> 4)};
  if (!ReadBody(first, &body, packet)) {
    return MalformedError(fmt::format("a packet of type {} is malformed", first >> 4));
  }
  bytes->remove_prefix(static_cast<std::size_t>(header.position() - bytes->data()));
  return true;
}

std::string DescribeReason(uint8_t reason) {
  const auto* const found = std::find_if(std::begin(kReasons), std::end(kReasons),
                                         [&](const Reason& each) { return each.code == reason; });
  return fmt::format("{} ({:#04x})",
                     found == std::end(kReasons) ? "the broker rejected the request" : found->words,
                     reason);
}

}  // namespace eventlog::inline v1::mqtt
