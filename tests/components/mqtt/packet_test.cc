// Tests of the packet parser, with fragmented and with malformed input.
#include "connect/mqtt/packet.h"

#include <algorithm>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "components/mqtt/publish.h"
#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::mqtt {
namespace {

using test::EncodeMessage;
using test::Message;

std::string RandomText(std::mt19937_64& random, std::size_t most) {
  std::string text(random() % (most + 1), '\0');
  for (char& c : text) c = static_cast<char>(random());
  return text;
}

Message RandomMessage(std::mt19937_64& random) {
  const std::size_t most = random() % 8 == 0 ? 20'000 : 200;
  return {.topic = "t" + RandomText(random, 50),
          .payload = RandomText(random, most),
          .id = static_cast<uint16_t>(random() % 3 == 0 ? 0 : 1 + random() % 65'535),
          .is_duplicate = random() % 2 == 0,
          .is_retained = random() % 2 == 0,
          .properties = RandomText(random, 127)};
}

TEST_CASE("messages are decoded correctly however the bytes are fragmented") {
  const uint64_t seed = test::FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  for (int round = 0; round < 200; ++round) {
    std::vector<Message> messages;
    std::string bytes;
    for (uint64_t i = random() % 10; i > 0; --i) {
      messages.push_back(RandomMessage(random));
      bytes += EncodeMessage(messages.back());
    }
    std::size_t arrived = 0;
    std::string_view left = std::string_view(bytes).substr(0, 0);
    Packet packet;
    for (const Message& message : messages) {
      while (true) {
        const auto taken = TakePacket(&left, &packet);
        REQUIRE(taken.ok());
        if (*taken) break;
        REQUIRE(arrived < bytes.size());
        arrived += 1 + random() % std::min<std::size_t>(bytes.size() - arrived, 500);
        left = {left.data(), static_cast<std::size_t>(bytes.data() + arrived - left.data())};
      }
      REQUIRE(packet.type == PacketType::kPublish);
      CHECK(packet.topic == message.topic);
      CHECK(packet.payload == message.payload);
      CHECK(packet.id == message.id);
      CHECK(packet.is_duplicate == message.is_duplicate);
      CHECK(packet.is_retained == message.is_retained);
    }
    CHECK(left.empty());
  }
}

TEST_CASE("invalid packets from a broker are rejected with a reason") {
  const auto why = [](std::string bytes) {
    Packet packet;
    std::string_view left = bytes;
    const auto taken = TakePacket(&left, &packet);
    CHECK(absl::IsDataLoss(taken.status()));
    return std::string(taken.status().message());
  };
  using Catch::Contains;
  CHECK_THAT(why("HTTP/1.1 400 Bad Request"), Contains("invalid MQTT 5 data") && Contains("0x48"));
  CHECK_THAT(why("\x34"), Contains("0x34"));  // QoS 2, which was not requested
  CHECK_THAT(why("\x36"), Contains("0x36"));  // invalid QoS
  CHECK_THAT(why("\x92"), Contains("0x92"));  // flags that only a client may set
  CHECK_THAT(why("\x30\xff\xff\xff\xff\x01"), Contains("more than four bytes"));
  CHECK_THAT(why("\x30\xff\xff\xff\x7f"), Contains("a packet of 268435455 bytes"));
  const std::vector<std::pair<int, std::string>> damaged = {
      {3, test::EncodePacket(0x30, "")},
      {3, test::EncodePacket(0x30, std::string("\0\0\0", 3))},       // no topic
      {3, test::EncodePacket(0x30, std::string("\0\5t\0", 4))},      // truncated topic
      {3, test::EncodePacket(0x32, std::string("\0\1t\0\0\0", 6))},  // no packet ID
      {3, test::EncodePacket(0x30, std::string("\0\1t\x09x", 5))},   // truncated properties
      {3, test::EncodePacket(0x30, std::string("\0\1t\xff\xff\xff\xff\x01", 8))},
      {2, test::EncodePacket(0x20, std::string("\0", 1))},
      {2, test::EncodePacket(0x20, std::string("\0\0\0more", 7))},
      {9, test::EncodePacket(0x90, std::string("\0\1\0", 3))},  // no reason codes
      {13, test::EncodePacket(0xd0, "x")},
      {14, test::EncodePacket(0xe0, std::string("\0\0x", 3))},
  };
  for (const auto& [type, bytes] : damaged) {
    CHECK_THAT(why(bytes), Contains("a packet of type " + std::to_string(type) + " is malformed"));
  }
}

TEST_CASE("DescribeReason explains the broker's reason codes") {
  CHECK(DescribeReason(0x87) == "not authorized (0x87)");
  CHECK(DescribeReason(0x99) == "the broker rejected the request (0x99)");
  Packet packet;
  std::string_view left("\x20\x02\0\x01", 4);  // an MQTT 3 CONNACK
  REQUIRE(TakePacket(&left, &packet).value());
  CHECK(DescribeReason(static_cast<uint8_t>(packet.reasons[0])) ==
        "the broker does not support MQTT 5 (0x01)");
}

}  // namespace
}  // namespace eventlog::mqtt
