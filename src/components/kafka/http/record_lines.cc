#include "kafka/http/record_lines.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "catalog/topic_config.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/http/topic_requests.h"
#include "kafka/topics/topic_access.h"
#include "text/json_text.h"
#include "text/record_json.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::kafka {
namespace {

// Maximum size of a line that defines a topic. Parsed JSON can take 60 times as much memory as its
// text.
constexpr std::size_t kMaxTopicLineBytes = 64 << 10;

struct Line {
  std::size_t number = 0;
  std::string_view text = {};
  std::string topic = {};
  std::optional<text::JsonRecord> record = {};  // nullopt: the line defines a topic
};

absl::Status AtLine(std::size_t number, const absl::Status& error) {
  return error.ok() ? error : internal::Annotate(error, fmt::format("line {}", number));
}

absl::Status ParseLine(Line* line) {
  EVENTLOG_RETURN_IF_ERROR(text::CheckJson("invalid JSON", line->text));
  const auto topic =
      line->text.starts_with('{') ? text::JsonAt(line->text, "/topic") : std::nullopt;
  if (!topic.has_value() || !topic->starts_with('"')) {
    return absl::InvalidArgumentError(
        R"(each line must be an object with a topic: {"topic": "orders", "value": "placed"})");
  }
  line->topic = text::StringOf(*topic);
  EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(line->topic));
  const auto members = text::JsonMembers(line->text);
  const bool is_topic = std::all_of(members.begin(), members.end(), [](const auto& member) {
    const std::string name = text::StringOf(member.first);
    return name == "topic" || name == "partitions" || name == "configs";
  });
  if (is_topic && line->text.size() <= kMaxTopicLineBytes) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(line->record, text::FromJson(line->text));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Line>> ParseLines(std::string_view file) {
  std::vector<Line> lines;
  std::size_t number = 0;
  for (const absl::string_view each : absl::StrSplit(internal::ToAbsl(file), '\n')) {
    Line line = {++number, text::WithoutBlanks(internal::ToStd(each))};
    if (line.text.empty()) continue;
    EVENTLOG_RETURN_IF_ERROR(AtLine(number, ParseLine(&line)));
    lines.push_back(std::move(line));
  }
  return lines;
}

absl::Status CreateTopicOf(const Line& line, internal::Engine* engine, int32_t num_partitions) {
  auto fields = nlohmann::json::parse(line.text, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object())
    return absl::InvalidArgumentError("a number in the topic definition is too large");
  fields.erase("topic");
  // SaveLines writes topic definitions with only a partition count. Accept such a definition if the
  // topic already exists with that count.
  const nlohmann::json as_it_is = {{"partitions", CountPartitions(engine, line.topic).value_or(0)}};
  if (fields == as_it_is && as_it_is["partitions"] != 0) return absl::OkStatus();
  fields["name"] = line.topic;
  return CreateTopic(std::move(fields), engine, num_partitions);
}

}  // namespace

absl::Status LoadLines(std::string file, const std::shared_ptr<internal::Engine>& engine,
                       int32_t num_partitions) {
  EVENTLOG_RETURN_IF_ERROR(text::TextDecoder().Decode(/*all=*/true, 0, &file));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Line> lines, ParseLines(file));
  // for each topic, the partition count that its records need
  std::map<std::string, int32_t> partitions;
  for (const Line& line : lines) {
    int32_t& needed = partitions.emplace(line.topic, num_partitions).first->second;
    if (!line.record.has_value() || line.record->partition >= internal::kMaxPartitions) continue;
    needed = std::max(needed, line.record->partition + 1);
  }
  for (const Line& line : lines) {
    if (line.record.has_value()) continue;
    EVENTLOG_RETURN_IF_ERROR(
        AtLine(line.number, CreateTopicOf(line, engine.get(), partitions[line.topic])));
  }
  for (const Line& line : lines) {
    if (!line.record.has_value()) continue;
    const auto topic = OpenToAppend(engine, line.topic, partitions[line.topic]);
    EVENTLOG_RETURN_IF_ERROR(AtLine(line.number, topic.status()));
    const auto appended = topic->Append(line.record->ToProducerRecord());
    EVENTLOG_RETURN_IF_ERROR(AtLine(line.number, appended.status()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> SaveLines(std::vector<std::string> topics,
                                      const std::shared_ptr<internal::Engine>& engine) {
  if (topics.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(topics, TopicNames(engine.get()));
  }
  std::string file;
  for (const std::string& topic : topics) {
    // Save the partition count, because it determines the partition of each key. Topic names need
    // no JSON escaping.
    EVENTLOG_ASSIGN_OR_RETURN(const int32_t partitions, CountPartitions(engine.get(), topic));
    if (partitions > 1)
      file += fmt::format("{{\"topic\":\"{}\",\"partitions\":{}}}\n", topic, partitions);
    EVENTLOG_RETURN_IF_ERROR(VisitCommitted(engine, topic, [&file](const RecordView& record) {
      text::AppendJson(text::FieldsOf(record), &file);
      file += '\n';
      return true;
    }));
  }
  return file;
}

}  // namespace eventlog::inline v1::kafka
