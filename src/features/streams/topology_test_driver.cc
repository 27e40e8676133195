#include "eventlog/testing/topology_test_driver.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "base/error.h"
#include "eventlog/testing/manual_clock.h"
#include "streams/topic_pattern.h"

namespace eventlog::inline v1 {

struct TopologyTestDriver::State {
  ManualClock clock;
  Log log;
  Streams streams;
  std::vector<std::string> patterns;
  std::map<std::string, Consumer, std::less<>> outputs;
};

TopologyTestDriver::TopologyTestDriver(std::unique_ptr<State> state) : state_(std::move(state)) {}
TopologyTestDriver::~TopologyTestDriver() = default;
TopologyTestDriver::TopologyTestDriver(TopologyTestDriver&&) noexcept = default;
TopologyTestDriver& TopologyTestDriver::operator=(TopologyTestDriver&&) noexcept = default;

Streams& TopologyTestDriver::streams() { return state_->streams; }
Log& TopologyTestDriver::log() { return state_->log; }

absl::StatusOr<TopologyTestDriver> TopologyTestDriver::Start(const StreamsBuilder& program,
                                                             const StreamsOptions& options) {
  auto state = std::make_unique<State>();
  EVENTLOG_ASSIGN_OR_RETURN(state->log, Log::Open({.memory = true, .clock = &state->clock}));
  std::set<std::string> topics;
  for (const auto& topic : program.topology_->topics) {
    if (topic.is_pattern) {
      state->patterns.push_back(topic.name);
    } else if (!topic.is_repartition && !topic.name.empty()) {
      topics.insert(topic.name);
    }
  }
  if (!options.dead_letter_topic.empty()) topics.insert(options.dead_letter_topic);
  for (const std::string& topic : topics) EVENTLOG_RETURN_IF_ERROR(state->log.OpenTopic(topic));
  EVENTLOG_ASSIGN_OR_RETURN(state->streams, Streams::Start(state->log, program, options));
  return TopologyTestDriver(std::move(state));
}

absl::Status TopologyTestDriver::Pipe(std::string_view topic, const std::optional<std::string>& key,
                                      const std::optional<std::string>& value,
                                      std::optional<absl::Time> timestamp, HeadersView headers) {
  const bool is_matched = std::any_of(
      state_->patterns.begin(), state_->patterns.end(),
      [&](const auto& pattern) { return streams_internal::Matches(pattern, std::string(topic)); });
  // Reject a misspelled topic name, which OpenTopic would silently create.
  if (!is_matched) EVENTLOG_RETURN_IF_ERROR(state_->log.DescribeTopic(topic).status());
  if (timestamp.has_value() && *timestamp > state_->clock.Now()) state_->clock.SetWall(*timestamp);
  EVENTLOG_ASSIGN_OR_RETURN(const Topic input, state_->log.OpenTopic(topic));
  ProducerRecord record = {.headers = headers, .timestamp = timestamp};
  if (key.has_value()) record.key = *key;
  if (value.has_value()) record.value = *value;
  EVENTLOG_RETURN_IF_ERROR(input.Append(record));
  return state_->streams.CatchUp();
}

absl::StatusOr<std::vector<Record>> TopologyTestDriver::ReadRecords(std::string_view topic) {
  auto output = state_->outputs.find(topic);
  if (output == state_->outputs.end()) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                              state_->log.NewConsumer({.topics = {std::string(topic)}}));
    output = state_->outputs.emplace(std::string(topic), std::move(consumer)).first;
  }
  std::vector<Record> result;
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(output->second.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) result.push_back(record.ToOwned());
  } while (!records.caught_up());
  return result;
}

absl::Status TopologyTestDriver::AdvanceWallClockTime(absl::Duration by) {
  state_->clock.Advance(by);
  return state_->streams.CatchUp();
}

}  // namespace eventlog::inline v1
