// judge RECORDS RESULTS SEED COUNT: writes COUNT random records to the file RECORDS, runs the
// topologies on them, and writes their output to RESULTS. Judge.java runs the same topologies in
// Kafka Streams.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "components/streams/judge/topologies.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "fmt/format.h"

namespace eventlog::streams_judge {
namespace {

// Topics that are listed more than once receive more records.
constexpr const char* kTopics[] = {"left",   "left",   "left",      "right", "right",  "table1",
                                   "table2", "global", "versioned", "timed", "many.1", "many.2"};

bool IsInput(const Text& topic) {
  return std::find(std::begin(kTopics), std::end(kTopics), topic) != std::end(kTopics);
}

struct Input {
  Text topic = {};
  std::optional<Text> key = {};
  std::optional<Text> value = {};
  int64_t time = 0;
  std::optional<Text> header = {};
};

// Generates mostly ordered records, with some late ones and occasional long gaps.
std::vector<Input> MakeInputs(uint64_t seed, int count) {
  std::mt19937_64 random(seed);
  const auto choose = [&](const auto& choices) { return choices[random() % std::size(choices)]; };
  const auto one_in = [&](uint64_t times) { return random() % times == 0; };
  constexpr const char* kKeys[] = {"a", "b", "c", "d", "aa", "ab", ""};
  constexpr int64_t kSteps[] = {0, 100, 300, 700, 1500};
  constexpr int64_t kPauses[] = {9000, 30'000, 200'000};
  constexpr int64_t kDelays[] = {0, 0, 0, 500, 2000, 5000, 14'000};
  int64_t now = 1'800'000'000'000;
  std::vector<Input> inputs;
  while (std::ssize(inputs) < count) {
    now += one_in(50) ? choose(kPauses) : choose(kSteps);
    Input input = {.topic = choose(kTopics), .time = now - choose(kDelays)};
    const bool is_left = input.topic == "left";
    const bool is_table =
        input.topic.starts_with("table") || input.topic == "global" || input.topic == "versioned";
    if (input.topic == "right" || !one_in(20)) input.key = choose(kKeys);
    if (!one_in(is_table ? 5 : 20)) {
      input.value = fmt::format("v{}", random() % 10);
      if (input.topic == "timed") *input.value += fmt::format("@{}", now - choose(kDelays));
      if (is_left && one_in(3)) *input.value += fmt::format("-v{}", random() % 10);
    }
    if (one_in(4)) input.header = fmt::format("h{}", std::ssize(inputs));
    inputs.push_back(std::move(input));
  }
  // These final records close all join windows.
  for (const char* topic : {"left", "right"}) inputs.push_back({topic, "z", "v0", now + 3'600'000});
  return inputs;
}

void WriteInputs(const std::vector<Input>& inputs, std::ostream& out) {
  for (const Input& input : inputs) {
    out << fmt::format("{}\t{}\t{}\t{}\t{}\n", input.topic, input.key.value_or("null"),
                       input.value.value_or("null"), input.time, input.header.value_or("null"));
  }
}

absl::Status Pipe(const Input& input, TopologyTestDriver* driver) {
  std::vector<Header> headers;
  if (input.header.has_value()) headers.push_back({"trace", *input.header});
  const auto pipe = [&](const auto& key, const auto& value) {
    return driver->PipeInput(input.topic, key, value, absl::FromUnixMillis(input.time), headers);
  };
  const auto with_value = [&](const auto& key) {
    return input.value.has_value() ? pipe(key, *input.value) : pipe(key, std::nullopt);
  };
  return input.key.has_value() ? with_value(*input.key) : with_value(std::nullopt);
}

// Escapes non-printable bytes as hexadecimal.
Text Readable(BytesView bytes) {
  if (bytes.is_null()) return "null";
  Text text;
  for (const char byte : bytes.view()) {
    text += byte > ' ' && byte <= '~' ? Text(1, byte)
                                      : fmt::format("\\{:02x}", static_cast<unsigned char>(byte));
  }
  return text;
}

BytesView ViewOf(const std::optional<Text>& bytes) {
  return bytes.has_value() ? BytesView(*bytes) : BytesView();
}

// Judge.java applies the same rules to the same topic names.
absl::Status WriteResults(TopologyTestDriver* driver, std::ostream& out) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto names, driver->log().ListTopics());
  for (const Text& name : names) {
    // The internal topics of these operators differ from those of Kafka Streams.
    if (IsInput(name) || name.starts_with("judge-own-")) continue;
    if (name.starts_with("judge-")) {
      out << name << "\n";
      continue;
    }
    // Kafka Streams emits these results with a delay, and with the headers of another record.
    const bool is_delayed = name.starts_with("unjoined-");
    // Kafka Streams also loses the headers of session results.
    const bool has_headers = !is_delayed && !name.starts_with("sessions");
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Record> records, driver->ReadRecords(name));
    std::vector<Text> lines;
    for (const Record& record : records) {
      BytesView trace;
      for (const Header& header : record.headers.view()) trace = header.value;
      lines.push_back(fmt::format("{}\t{}\t{}\t{}\t{}\n", name, Readable(ViewOf(record.key)),
                                  Readable(ViewOf(record.value)),
                                  absl::ToUnixMillis(record.timestamp),
                                  Readable(has_headers ? trace : nullptr)));
    }
    if (is_delayed) std::sort(lines.begin(), lines.end());
    for (const Text& line : lines) out << line;
  }
  return absl::OkStatus();
}

absl::Status Run(const std::vector<Input>& inputs, std::ostream& out) {
  StreamsBuilder builder;
  const Inputs in = {
      &builder, builder.Stream<Text, Text>("left"), builder.Stream<Text, Text>("right"),
      builder.Table<Text, Text>("table1", "table1"), builder.Table<Text, Text>("table2", "table2")};
  AddBasicTopologies(in);
  AddMoreTopologies(in);
  EVENTLOG_ASSIGN_OR_RETURN(auto driver,
                            TopologyTestDriver::Start(builder, {.application_id = "judge"}));
  for (const char* chosen : {"chosen-large", "chosen-small"}) {
    EVENTLOG_RETURN_IF_ERROR(driver.log().OpenTopic(chosen));
  }
  // Advance the clock past the timestamps of all records.
  EVENTLOG_RETURN_IF_ERROR(driver.AdvanceWallClockTime(absl::Hours(24 * 365 * 40)));
  for (const Input& input : inputs) EVENTLOG_RETURN_IF_ERROR(Pipe(input, &driver));
  return WriteResults(&driver, out);
}

absl::Status Main(const std::vector<Text>& arguments) {
  const std::vector<Input> inputs = MakeInputs(std::stoull(arguments[3]), std::stoi(arguments[4]));
  std::ofstream records(arguments[1]);
  WriteInputs(inputs, records);
  std::ofstream results(arguments[2]);
  return Run(inputs, results);
}

}  // namespace
}  // namespace eventlog::streams_judge

int main(int argc, char** argv) {
  if (argc != 5) {
    std::cerr << "usage: judge RECORDS RESULTS SEED COUNT\n";
    return 2;
  }
  const absl::Status status = eventlog::streams_judge::Main({argv, argv + argc});
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
