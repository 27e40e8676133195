#include "kafka/http/record_waits.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/utf8.h"
#include "eventlog/clock.h"
#include "eventlog/errors.h"
#include "fmt/format.h"
#include "kafka/http/json.h"
#include "kafka/topics/topic_access.h"
#include "text/record_json.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr int64_t kMaxWaitMs = 3'600'000;
constexpr std::size_t kShownTopics = 10;

absl::Duration RealTime() { return Clock::System()->Monotonic(); }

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

}  // namespace

void RecordWaits::Add(std::string_view body, net::HttpReply reply) {
  nlohmann::json fields = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  Wait wait;
  std::string wrong;
  const bool good = fields.is_object() && Take(&fields, "topic", &wait.topic, &wrong) &&
                    Take(&fields, "count", &wait.count, &wrong) &&
                    Take(&fields, "timeout_ms", &wait.timeout_ms, &wrong) && fields.empty();
  if (!good || wait.count < 1 || wait.timeout_ms < 0 || wait.timeout_ms > kMaxWaitMs) {
    return reply(Refuse(400,
                        "a wait requires a 'topic', a 'count' of 1 or more, and a 'timeout_ms' of "
                        "at most one hour"));
  }
  wait.deadline = RealTime() + absl::Milliseconds(wait.timeout_ms);
  wait.reply = std::move(reply);
  waits_.push_back(std::move(wait));
  CheckWaits();
}

void RecordWaits::CheckWaits() {
  const absl::Duration begun = RealTime();
  waits_.remove_if([this](Wait& wait) { return TryComplete(&wait); });
  if (waits_.empty()) return;
  // Pause long enough that counting records takes at most a tenth of the event loop's time.
  const absl::Duration pause = std::max(absl::Milliseconds(5), (RealTime() - begun) * 10);
  next_check_ = loop_->After(pause, [this] { CheckWaits(); });
}

bool RecordWaits::TryComplete(Wait* wait) const {
  int64_t count = 0;
  const absl::Status read = VisitCommitted(
      engine_, wait->topic, [&](const RecordView&) { return ++count < wait->count; });
  if (!read.ok() && ReasonOf(read) != ErrorReason::kUnknownTopic) {
    wait->reply(Refuse(read));
  } else if (count == wait->count) {
    wait->reply(Done());
  } else if (RealTime() >= wait->deadline) {
    wait->reply(Refuse(408, TimeoutMessage(*wait)));
  } else {
    return false;
  }
  return true;
}

std::string RecordWaits::TimeoutMessage(const Wait& wait) const {
  const Sample wanted = SampleOf(engine_, wait.topic, 5);
  std::string said = fmt::format("{} has {} after {} ms, expected {}{}", wait.topic,
                                 wanted.Counted(), wait.timeout_ms, wait.count, wanted.lines);
  std::size_t others = 0;
  for (const std::string& topic : TopicNames(engine_.get()).value_or(std::vector<std::string>())) {
    const Sample other = topic == wait.topic ? Sample() : SampleOf(engine_, topic, 1);
    if (other.count == 0 || ++others > kShownTopics) continue;
    said += fmt::format("\n{} has {}{}", topic, other.Counted(), other.lines);
  }
  if (others > kShownTopics)
    said += fmt::format("\n{} more topics have records", others - kShownTopics);
  return others == 0 ? said + "\nno other topic has records" : said;
}

}  // namespace eventlog::inline v1::kafka
