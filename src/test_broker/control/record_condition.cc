#include "test_broker/control/record_condition.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/utf8.h"
#include "eventlog/errors.h"
#include "fmt/format.h"
#include "kafka/topics/topic_access.h"
#include "text/record_json.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::size_t kShownTopics = 10;

std::string Shown(BytesView bytes) {
  constexpr std::size_t kShownBytes = 100;
  if (bytes.is_null()) return "null";
  const std::string_view all = bytes.view();
  std::string shown = "\"";
  std::size_t at = 0;
  while (at < std::min(all.size(), kShownBytes)) {
    const std::size_t size = std::max<std::size_t>(internal::Utf8CharBytes(all, at), 1);
    const std::string letter(all.substr(at, size));
    shown += size > 1 || letter == "\"" ? letter : absl::CHexEscape(letter);
    at += size;
  }
  return shown + (at < all.size() ? "\"..." : "\"");
}

// The record count of a topic, and its first records, one per line.
struct Sample {
  int64_t count = 0;
  std::string lines = {};

  std::string Counted() const { return fmt::format("{} record{}", count, count == 1 ? "" : "s"); }
};

Sample SampleOf(const std::shared_ptr<internal::Engine>& engine, const std::string& topic,
                int64_t shown) {
  Sample sample;
  const auto add = [&](const RecordView& record) {
    if (sample.count++ >= shown) return true;
    const text::RecordFields fields = text::FieldsOf(record);
    sample.lines += fmt::format("\n  partition {}, offset {}: key {}, value {}", record.partition(),
                                record.offset(), Shown(fields.key), Shown(fields.value));
    return true;
  };
  VisitCommitted(engine, topic, add).IgnoreError();  // a missing topic counts as empty
  return sample;
}

std::string DescribeRecords(const std::shared_ptr<internal::Engine>& engine,
                            const std::string& wanted_topic, int64_t count, int64_t timeout_ms) {
  const Sample wanted = SampleOf(engine, wanted_topic, 5);
  std::string message = fmt::format("{} has {} after {} ms, expected {}{}", wanted_topic,
                                    wanted.Counted(), timeout_ms, count, wanted.lines);
  std::size_t others = 0;
  for (const std::string& topic : TopicNames(engine.get()).value_or(std::vector<std::string>())) {
    const Sample other = topic == wanted_topic ? Sample() : SampleOf(engine, topic, 1);
    if (other.count == 0 || ++others > kShownTopics) continue;
    message += fmt::format("\n{} has {}{}", topic, other.Counted(), other.lines);
  }
  if (others > kShownTopics)
    message += fmt::format("\n{} more topics have records", others - kShownTopics);
  return others == 0 ? message + "\nno other topic has records" : message;
}

}  // namespace

WaitCondition RecordCountCondition(const std::shared_ptr<internal::Engine>& engine,
                                   const std::string& topic, int64_t count) {
  return {[=]() -> absl::StatusOr<bool> {
            int64_t found = 0;
            const absl::Status read =
                VisitCommitted(engine, topic, [&](const RecordView&) { return ++found < count; });
            if (!read.ok() && ReasonOf(read) != ErrorReason::kUnknownTopic) return read;
            return found == count;
          },
          [=](int64_t timeout_ms) { return DescribeRecords(engine, topic, count, timeout_ms); }};
}

}  // namespace eventlog::inline v1::kafka
