// Seeds with the packets that an MQTT broker sends.
#include <string>

#include "components/mqtt/publish.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {

void AddMqttSeeds(std::map<std::string, Corpus>* corpora) {
  const std::string message = EncodeMessage({"sensors/a", "21.5", 7, true, true, "\x01\x01"});
  const std::string answers = EncodePacket(0x20, std::string("\0\0\3\x21\0\x14", 6)) +
                              EncodePacket(0x90, std::string("\0\2\0\1\x87", 5)) +
                              EncodePacket(0xb0, std::string("\0\1\0\x11", 4)) +
                              EncodePacket(0xd0, "") + EncodePacket(0xe0, "\x8e");
  Corpus& packets = (*corpora)["mqtt_packet"];
  packets["seed-session"] = answers + message + EncodeMessage({"t", "", 0});
  packets["seed-long"] = EncodeMessage({"t", std::string(300, 'x')});
  packets["seed-cut"] = message.substr(0, message.size() - 1);
  packets["seed-mqtt-3"] = EncodePacket(0x20, std::string("\0\1", 2));
  packets["seed-damaged"] = message + EncodePacket(0x30, "");
}

}  // namespace eventlog::test
