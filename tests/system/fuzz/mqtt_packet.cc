// Input: the bytes that an MQTT broker sends to a subscriber.
#include <string_view>

#include "connect/mqtt/packet.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

void CheckPacket(std::string_view bytes, const mqtt::Packet& packet) {
  for (const std::string_view view : {packet.reasons, packet.topic, packet.payload}) {
    EVENTLOG_ASSERT(view.empty() || Within(bytes, view.data(), view.data() + view.size()));
  }
  // A prefix of the packet must be reported as incomplete.
  for (const std::size_t size : {bytes.size() - 1, bytes.size() / 2, std::size_t{1}}) {
    std::string_view part = bytes.substr(0, size);
    mqtt::Packet ignored;
    const auto taken = mqtt::TakePacket(&part, &ignored);
    EVENTLOG_ASSERT(taken.ok() && !*taken && part.size() == size);
  }
}

}  // namespace

FUZZ_TARGET(mqtt_packet) {
  std::string_view left = input;
  while (!left.empty()) {
    const std::string_view before = left;
    mqtt::Packet packet;
    const auto taken = WithBudget(1 << 10, [&] { return mqtt::TakePacket(&left, &packet); });
    EVENTLOG_ASSERT(taken.ok() || absl::IsDataLoss(taken.status()));
    if (!taken.ok() || !*taken) return Outcome::kRejected;
    CheckPacket(before.substr(0, before.size() - left.size()), packet);
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
