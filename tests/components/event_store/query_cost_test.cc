// The cost of a query, counted in bytes read and in steps of the search.
#include <fstream>
#include <map>
#include <random>

#include "client/handle_access.h"
#include "components/event_store/stores.h"
#include "engine/topics/topic_state.h"
#include "event_store/event_format.h"
#include "partition/selector_search.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

// Names of very different frequencies. Some occur only early, only late, or in bursts.
std::vector<NewEvent> SkewedEvents(std::mt19937* random) {
  constexpr std::size_t kEvents = 6000;
  std::vector<NewEvent> events;
  for (std::size_t i = 0; i < kEvents; ++i) {
    events.push_back({.stream = "s" + std::to_string((*random)() % 2000),
                      .type = i < kEvents / 2          ? "Early"
                              : (*random)() % 100 == 0 ? "Rare"
                                                       : "Late",
                      .data = std::to_string(i),
                      .tags = {"all", "burst" + std::to_string(i / 100 % 50),
                               "t" + std::to_string((*random)() % (1 + (*random)() % 300))}});
  }
  return events;
}

EventFilter FilterLike(const NewEvent& event, const NewEvent& other, std::mt19937* random) {
  EventFilter filter = {.types = {other.type}};
  if ((*random)() % 3 == 0) filter.stream = event.stream;
  for (const std::string& tag : event.tags) {
    if ((*random)() % 3 != 0) filter.tags.push_back(tag);
  }
  return filter;
}

bool Matches(const NewEvent& event, const EventFilter& filter) {
  return (!filter.stream.has_value() || filter.stream == event.stream) &&
         filter.types[0] == event.type &&
         std::ranges::all_of(filter.tags, [&](const std::string& tag) {
           return std::ranges::count(event.tags, tag) > 0;
         });
}

struct Cost {
  int64_t work = 0;
  int64_t reads = 0;
  int64_t matches = 0;
};

Cost Search(OpenStore& open, const EventQuery& query, int64_t max_records, bool backwards) {
  const Topic topic = Must(open.log.OpenTopic("events"));
  internal::Partition* const partition = internal::HandleAccess::State(topic)->partition(0).get();
  const std::vector<RecordSelector> any = event_store_internal::SelectorsOf(query);
  Cost cost;
  for (ManagedRead read = {any, 0, partition->high_watermark(), max_records, backwards};
       read.begin < read.end; ++cost.reads) {
    internal::SelectorSearch search(partition, &read);
    Must(search.Run([&cost](const internal::KeyedRecord& /*record*/) { ++cost.matches; }));
    cost.work += search.work();
  }
  return cost;
}

TEST_CASE("the work of a query is linear in its filters, and bounded by their rarest names",
          "[once]") {
  std::mt19937 random(7);
  OpenStore open({.memory = true}, GENERATE(EventStoreOptions(), kSmallSegments));
  const std::vector<NewEvent> events = SkewedEvents(&random);
  std::map<std::string, int64_t> counts;
  for (auto first = events.begin(); first != events.end(); first += 500) {
    Must(open.store.Append({first, first + 500}));
  }
  for (const NewEvent& event : events) {
    for (const std::string& name : {event.stream, event.type}) ++counts[name];
    for (const std::string& tag : event.tags) ++counts[tag];
  }
  for (std::size_t round = 0; round < 30; ++round) {
    EventQuery query;
    int64_t rarest_sum = 0;
    while (query.size() < (round % 10 == 9 ? 100 : 1 + round % 3)) {
      const EventFilter& filter = query.emplace_back(
          FilterLike(events[random() % events.size()], events[random() % events.size()], &random));
      int64_t rarest = counts[filter.stream.value_or("all")];
      for (const std::string& name : filter.tags) rarest = std::min(rarest, counts[name]);
      rarest_sum += std::min(rarest, counts[filter.types[0]]);
    }
    Texts expected;
    for (const NewEvent& event : events) {
      const auto matches = [&](const EventFilter& filter) { return Matches(event, filter); };
      if (std::ranges::any_of(query, matches)) expected.push_back(event.data);
    }
    for (const bool backwards : {false, true}) {
      CAPTURE(round, backwards, rarest_sum);
      const Cost cost = Search(open, query, 128, backwards);
      CHECK(cost.matches == std::ssize(expected));
      CHECK(cost.reads <= 2 + rarest_sum / 128);
      // A filter has up to five names. Each lists its entries in doubling steps.
      CHECK(cost.work <= 20 * (rarest_sum + cost.reads * std::ssize(query)) + 5 * 128);
      CHECK(ReadAll(open.store, query,
                    {.limit = 1 + 37 * std::ssize(query), .backwards = backwards}) == expected);
      std::reverse(expected.begin(), expected.end());
    }
  }
}

// Counts the bytes that are read from files.
int64_t BytesRead() {
  std::ifstream file("/proc/self/io");
  std::string name;
  int64_t bytes = -1;
  file >> name >> bytes;
  return bytes;
}

TEST_CASE("a stream that key summaries list is read in both directions, in pages", "[once]") {
  OpenStore open({.memory = true, .background_thread = false}, kSmallSegments);
  const std::string padding(1000, ' ');
  Texts expected;
  for (int i = 0; i < 3000; ++i) {
    const std::string data = std::to_string(i) + padding;
    const bool is_wanted = i % 23 == 0 || (i > 1000 && i < 1100);  // too many for a summary
    Must(open.store.Append({{is_wanted ? "wanted" : "other", "Note", data}}));
    if (is_wanted) expected.push_back(data);
    if (i % 500 == 0) Must(open.log.RunMaintenance());
  }
  const int64_t limit = GENERATE(1, 2, 7, 1000);
  CHECK(ReadAll(open.store, {{.stream = "wanted"}}, {.limit = limit}) == expected);
  std::reverse(expected.begin(), expected.end());
  CHECK(ReadAll(open.store, {{.stream = "wanted"}}, {.limit = limit, .backwards = true}) ==
        expected);
}

TEST_CASE("a filter with a rare tag and a common type reads only the events of the tag", "[once]") {
  if (BytesRead() < 0) return;  // only Linux counts them
  const TempDir directory;
  const OpenStore open({.directory = directory.path(), .background_thread = false});
  std::vector<NewEvent> events;
  for (int i = 0; i < 20'000; ++i) {
    events.push_back(
        {.type = "Defined", .data = std::string(200, 'x'), .tags = {std::to_string(i)}});
  }
  const bool backwards = GENERATE(false, true);
  const std::vector<NewEvent> enrolled(100, {.type = "Enrolled", .tags = {"5"}});
  Must(open.store.Append(backwards ? enrolled : events));
  Must(open.store.Append(backwards ? events : enrolled));
  const EventQuery query = {{.tags = {"5"}, .types = {"Defined", "Enrolled"}}};
  ReadAll(open.store, query);  // loads the index
  const int64_t before = BytesRead();
  CHECK(ReadAll(open.store, query, {.backwards = backwards}).size() == 101);
  CHECK(BytesRead() - before < 200'000);
}

}  // namespace
}  // namespace eventlog::test
