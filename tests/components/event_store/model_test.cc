// Compares random histories with a list of events. EVENTLOG_SEED selects another history.
#include <algorithm>
#include <deque>
#include <map>

#include "components/event_store/stores.h"
#include "support/environment.h"
#include "support/lab/rng.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

bool Has(const Texts& texts, const std::string& text) {
  return std::find(texts.begin(), texts.end(), text) != texts.end();
}

bool Matches(const EventQuery& query, const NewEvent& event) {
  return query.empty() || std::any_of(query.begin(), query.end(), [&](const EventFilter& filter) {
           return (!filter.stream.has_value() || filter.stream == event.stream) &&
                  (filter.types.empty() || Has(filter.types, event.type)) &&
                  std::all_of(filter.tags.begin(), filter.tags.end(),
                              [&](const std::string& tag) { return Has(event.tags, tag); });
         });
}

class StoreModel {
 public:
  explicit StoreModel(uint64_t seed) : rng_(seed) {}

  void Step(const EventStore& store) {
    if (hidden_steps_ > 0 && --hidden_steps_ == 0) Must(store.FinishErasures());
    head_ = Must(store.Describe()).head;
    if (hidden_steps_ == 0 && rng_.Chance(4)) return Erase(store);
    rng_.Chance(170) ? Append(store) : Read(store);
  }

 private:
  // Streams, tags and types share their names. Low numbers are much more frequent.
  std::string Name() { return std::to_string(rng_.Below(1U << rng_.Below(7))); }
  Texts Names() {
    Texts names(rng_.Below(3));
    for (std::string& name : names) name = Name();
    return names;
  }
  int64_t Position() {
    return static_cast<int64_t>(rng_.Below(static_cast<uint64_t>(head_ + 2))) - 1;
  }
  EventQuery Query() {
    EventQuery query(rng_.Below(4));
    for (EventFilter& filter : query) {
      filter = {.tags = Names(), .types = Names()};
      if (rng_.Chance(50) || (filter.tags.empty() && filter.types.empty())) filter.stream = Name();
    }
    return query;
  }
  int64_t Last(const EventQuery& query) const {
    const auto last = std::find_if(events_.rbegin(), events_.rend(),
                                   [&](const auto& entry) { return Matches(query, entry.second); });
    return last == events_.rend() ? -1 : last->first;
  }

  void Append(const EventStore& store) {
    std::vector<NewEvent> events(1 + rng_.Below(40));
    for (NewEvent& event : events) {
      event = {Name(), Name(), std::to_string(rng_.Next()) + std::string(rng_.Below(300), '.'),
               Names()};
    }
    const std::string id = std::to_string(rng_.Below(2000));
    if (commands_.contains(id)) events = commands_[id].second;
    int64_t version = Last({{.stream = events[0].stream}});
    if (version != kNoStream) version = std::max(version, erasures_[events[0].stream]);
    REQUIRE(Must(store.Version(events[0].stream)) == version);
    events[0].expected_version = rng_.Chance(240) ? version : Position();
    EventCondition condition = {Query()};
    const int64_t last = Last(condition.fail_if_events_match);
    condition.after = rng_.Chance(220) ? last : std::max<int64_t>(last - 1, -1);
    const auto result = store.Append(events, {id, {condition}});
    if (commands_.contains(id)) {
      REQUIRE(Must(result).is_duplicate);
    } else if (last > condition.after || version != events[0].expected_version) {
      REQUIRE(ActualOffset(result.status()) == (last > condition.after ? last : version));
      return;
    } else {
      for (const NewEvent& event : events) events_[++head_] = event;
      commands_[id] = {head_, events};
    }
    REQUIRE(Must(result).position == commands_[id].first);
  }

  void Read(const EventStore& store) {
    const EventQuery query = Query();
    EventRange range = {.limit = int64_t{3} << rng_.Below(10), .backwards = rng_.Chance(128)};
    if (rng_.Chance(128)) range.after = Position();
    if (rng_.Chance(128)) range.before = Position() + 1;
    Texts expected;
    for (const auto& [position, event] : events_) {
      if (position > range.after && position < range.before && Matches(query, event)) {
        expected.push_back(event.data);
      }
    }
    if (range.backwards) std::reverse(expected.begin(), expected.end());
    const Texts actual = ReadAll(store, query, range);
    REQUIRE(actual.size() == expected.size());
    REQUIRE((actual == expected));
  }

  void Erase(const EventStore& store) {
    Erasure erasure;
    (rng_.Chance(128) ? erasure.stream : erasure.tag) = Name();
    const int64_t notice = rng_.Chance(128) ? Must(store.Erase(erasure))
                                            : Must(store.Hide({erasure}, absl::Hours(1))).position;
    if (!Must(store.Describe()).unfinished_erasures.empty()) hidden_steps_ = 5;
    std::erase_if(events_, [&](const auto& entry) {
      const NewEvent& event = entry.second;
      if (event.stream != erasure.stream && !Has(event.tags, erasure.tag)) return false;
      erasures_[event.stream] = notice;
      return true;
    });
  }

  Rng rng_;
  int64_t head_ = kStartPosition;
  int hidden_steps_ = 0;  // until the hidden events are removed
  std::map<int64_t, NewEvent> events_;
  std::map<std::string, int64_t> erasures_;  // the last one that changed each stream
  std::map<std::string, std::pair<int64_t, std::vector<NewEvent>>> commands_;
};

TEST_CASE("queries, conditions, command IDs and erasures agree with a model", "[once]") {
  const std::string kind = GENERATE("memory", "disk", "compressed", "shared");
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", 1);
  CAPTURE(kind, seed);
  const TempDir directory;
  LogOptions log = {.memory = kind == "memory", .shared = kind == "shared"};
  if (!log.memory) log.directory = directory.path();
  EventStoreOptions options = kSmallSegments;
  if (kind == "compressed") options.topic.compression_type = CompressionType::kLz4;
  std::deque<OpenStore> opened;
  StoreModel model(seed + kind.size());
  for (std::size_t step = 1; step <= 600; ++step) {
    CAPTURE(step);
    if (step % 170 == 0 && !log.memory) opened.pop_front();
    while (opened.size() < (log.shared ? 3 : 1)) opened.emplace_back(log, options);
    model.Step(opened[step % opened.size()].store);
  }
}

}  // namespace
}  // namespace eventlog::test
