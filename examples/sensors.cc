// Sensors publish their values over MQTT. This program stores them in a log and, optionally, copies
// them to a PostgreSQL table. No value is lost, even across crashes.
//
//   sensors BROKER DIRECTORY [CONNECTION]    runs until stdin closes:
//   sensors mqtt://127.0.0.1:1883 /var/lib/plant dbname=plant
//
// docs/reference/mqtt.md has the table.
#include <iostream>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/mqtt_source.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/status_macros.h"

namespace {

// The key of a record is its MQTT topic, such as "sensors/kiln/temperature".
constexpr char kStore[] = R"(
  INSERT INTO temperature(sensor, at, celsius)
    SELECT split_part(key, '/', 2), timestamp, (value->>'celsius')::float8 FROM records)";

void Show(const std::string& name, const eventlog::Connector& connector) {
  const auto now = connector.Describe();
  std::cout << name << ": " << now.records << " values";
  if (!now.error.ok()) std::cout << ", waiting since " << now.since << ": " << now.error;
  std::cout << std::endl;
}

absl::Status Run(const std::string& broker, const std::string& directory,
                 const std::string& connection) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("temperatures"));
  EVENTLOG_ASSIGN_OR_RETURN(
      auto sensors,
      eventlog::Connector::Start(log,
                                 eventlog::MqttSource({.server = broker,
                                                       .client_id = "plant-1",
                                                       .subscriptions = {"sensors/+/temperature"},
                                                       .topic = "temperatures"}),
                                 {.name = "sensors"}));
  eventlog::Connector table;
  if (!connection.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        table, eventlog::Connector::Start(
                   log,
                   eventlog::PostgresSink(
                       {.connection = connection, .name = "temperatures", .statement = kStore}),
                   {.name = "table", .topics = {"temperatures"}, .dead_letter_topic = "refused"}));
  }
  for (std::string line; std::getline(std::cin, line);) {
    Show("from sensors", sensors);
    if (!connection.empty()) Show("into the table", table);
  }
  EVENTLOG_RETURN_IF_ERROR(sensors.CatchUp(absl::Seconds(30)));
  return connection.empty() ? absl::OkStatus() : table.CatchUp(absl::Seconds(30));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3 && argc != 4) {
    std::cerr << "usage: sensors BROKER DIRECTORY [CONNECTION]\n";
    return 1;
  }
  const absl::Status status = Run(argv[1], argv[2], argc == 4 ? argv[3] : "");
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
