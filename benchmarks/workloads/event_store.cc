// The event store against SQLite, and against itself with ten times the events. An event has 100
// bytes of data and one tag. Each stored aggregate has 100 events, which are spread evenly over the
// whole history. Every command has an ID, loads an aggregate and appends one event.
#include <algorithm>
#include <atomic>
#include <ctime>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "absl/strings/str_format.h"
#include "baselines/files.h"
#include "eventlog/aggregates.h"
#include "eventlog/projection.h"
#include "harness/measure.h"
#include "peers/sqlite_event_store.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int64_t kEventsPerAggregate = 100;
constexpr int kCommandThreads = 16;
// Every repetition loads the same aggregates, so the warm-up puts them into the page cache. Their
// data exceeds the own caches of both systems.
constexpr int64_t kLoadedAggregates = 1000;
constexpr char kTable[] = "SQLite, an indexed event table, WAL, synchronous=FULL";
constexpr int64_t kColdLoads = 15;
constexpr int64_t kStoredEventBytes = 172;  // approximately, in a segment

struct Changed {
  static constexpr std::string_view kType = "Changed";
  std::string text;
  using Serde = MembersSerde<&Changed::text>;
};
struct Entity {
  using Event = std::variant<Changed>;
  int64_t events = 0;
  void Apply(const Changed& changed) { events += changed.text.empty() ? 0 : 1; }
};

std::string StreamOf(int64_t number) { return "entity-" + std::to_string(number); }
std::string IdOf(int64_t number) {
  return std::to_string(static_cast<uint64_t>(number) * 0x9e3779b97f4a7c15);
}
NewEvent EventOf(int64_t entity) {
  NewEvent event = EncodeEvent(StreamOf(entity), Changed{kValue.substr(sizeof(int32_t))});
  event.tags = {"owner:" + std::to_string(entity / 4)};
  return event;
}

void OnThreads(int count, const std::function<void(int thread)>& work) {
  std::vector<std::jthread> threads;
  for (int i = 0; i < count; ++i) threads.emplace_back(work, i);
}

struct ColdLoads {
  double median_us = 0;
  int64_t read_kib = 0;  // from the device, per load
};

// A filled store, and the workloads. The initial events are in commits of ten.
class Contender {
 public:
  virtual ~Contender() = default;

  // Each thread creates aggregates, and sends ten commands to each.
  double CommandsPerSecond(int64_t count) {
    const int64_t end = next_entity_ + count / 10;
    const auto work = [&](int thread) {
      for (int64_t entity = next_entity_++; entity < end; entity = next_entity_++) {
        for (int i = 0; i < 10; ++i) Execute(thread, IdOf(-10 * entity - i), EventOf(entity));
      }
    };
    return static_cast<double>(count) / SecondsOf([&] { OnThreads(kCommandThreads, work); });
  }
  void LoadNext() {
    const int64_t entity = loads_++ % kLoadedAggregates * 7919 % entities();
    Check(Load(StreamOf(entity)).events == kEventsPerAggregate, "an aggregate is incomplete");
  }
  // Evicts the store's files from the page cache before each load.
  ColdLoads LoadCold() {
    std::vector<double> seconds;
    int64_t bytes = 0;
    while (std::ssize(seconds) < kColdLoads) {
      EvictAll(directory());
      const int64_t before = CountIo().device_read_bytes;
      seconds.push_back(SecondsOf([&] { LoadNext(); }));
      bytes += CountIo().device_read_bytes - before;
    }
    return {1e6 * Median(seconds), bytes / kColdLoads / 1024};
  }
  double CatchUpMillions() {
    int64_t count = 0;
    const double seconds = SecondsOf([&] {
      CatchUp([&](int64_t, std::string_view stream, std::string_view type, std::string_view data) {
        count += stream.front() == 'e' && type == Changed::kType && data.back() == 'v' ? 1 : 0;
      });
    });
    Check(count >= events_, "the subscription has missed events");
    return Millions(count, seconds);
  }

 protected:
  Contender(const std::string& parent, int64_t events) : scratch_(parent), events_(events) {}
  int64_t entities() const { return events_ / kEventsPerAggregate; }
  const std::string& directory() const { return scratch_.path(); }

 private:
  virtual void Execute(int thread, const std::string& id, const NewEvent& event) = 0;
  virtual Entity Load(const std::string& stream) = 0;
  virtual void CatchUp(SqliteEventStore::Visit visit) = 0;

  const Scratch scratch_;
  const int64_t events_;
  std::atomic<int64_t> next_entity_{entities()};
  int64_t loads_ = 0;
};

class OurStore final : public Contender {
 public:
  // The events fill about `segments` segments. 0: segments have their default size.
  OurStore(const std::string& parent, int64_t events, int64_t segments = 0)
      : Contender(parent, events),
        segment_bytes_(segments == 0 ? 0 : events * kStoredEventBytes / segments) {
    std::atomic<int64_t> next = 0;
    OnThreads(64, [&](int) {
      for (int64_t first = next.fetch_add(10); first < events; first = next.fetch_add(10)) {
        std::vector<NewEvent> commit;
        for (int64_t i = first; i < first + 10; ++i) commit.push_back(EventOf(i % entities()));
        Value(store_.Append(commit, {IdOf(first + 9)}));
      }
    });
    Check(log_.RunMaintenance());
  }

  int64_t Segments() const { return std::ssize(SegmentFiles(directory())); }

 private:
  void Execute(int /*thread*/, const std::string& id, const NewEvent& event) override {
    const auto handler = [&](Command& command) {
      command.Append(event);
      return aggregates_.Load(command, event.stream).status();
    };
    Check(!Value(store_.Execute(id, handler)).is_duplicate, "a command ID was repeated");
  }
  Entity Load(const std::string& stream) override { return Value(aggregates_.Load(stream)); }
  void CatchUp(SqliteEventStore::Visit visit) override {
    EventSubscription subscription = Value(store_.Subscribe({}));
    for (EventPage page; !page.caught_up();) {
      Check(subscription.Poll(absl::ZeroDuration(), &page));
      for (const EventView& e : page) visit(e.position(), e.stream(), e.type(), e.data());
    }
  }

  const int64_t segment_bytes_;
  Log log_ = Value(Log::Open({.directory = directory()}));
  const EventStore store_ =
      Value(EventStore::Open(log_, "events", {.topic = {.segment_bytes = segment_bytes_}}));
  const Aggregates<Entity> aggregates_{store_, {.cached_states = 0}};
};

// Each thread has a connection. Writers queue on a mutex instead of sleeping in the busy handler.
class SqliteStore final : public Contender {
 public:
  SqliteStore(const std::string& parent, int64_t events) : Contender(parent, events) {
    SqliteEventStore loader(directory());
    loader.Run("PRAGMA cache_size=-1000000; BEGIN");
    for (int64_t i = 0; i < events; ++i) {
      loader.Insert(EventOf(i % entities()), i / entities(), i % 10 == 9 ? IdOf(i) : "");
    }
    loader.Run("COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
    for (int i = 0; i < kCommandThreads; ++i) connections_.emplace_back(directory());
  }

  // Like LoadCold, but with read(2) instead of a mapping, whose page faults read far ahead.
  ColdLoads LoadColdUnmapped() {
    connections_[0].SetMapped(false);
    const ColdLoads loads = LoadCold();
    connections_[0].SetMapped(true);
    return loads;
  }

 private:
  static Entity LoadFrom(SqliteEventStore* db, const std::string& stream) {
    Entity entity;
    db->ReadStream(stream, [&](int64_t, std::string_view, std::string_view type, auto data) {
      if (type == Changed::kType) entity.Apply(Value(SerdeFor<Changed>::Deserialize(data)));
    });
    return entity;
  }
  void Execute(int thread, const std::string& id, const NewEvent& event) override {
    SqliteEventStore& db = connections_[static_cast<std::size_t>(thread)];
    Check(!db.HasCommand(id), "a command ID was repeated");
    const int64_t version = LoadFrom(&db, event.stream).events;
    const std::lock_guard lock(writing_);
    db.Run("BEGIN IMMEDIATE");
    db.Insert(event, version, id);
    db.Run("COMMIT");
  }
  Entity Load(const std::string& stream) override { return LoadFrom(&connections_[0], stream); }
  void CatchUp(SqliteEventStore::Visit visit) override {
    for (int64_t after = 0, rows = 1; rows > 0; after += rows) {
      rows = connections_[0].ReadPage(after, visit);
    }
  }

  std::deque<SqliteEventStore> connections_;
  std::mutex writing_;
};

// Returns a function that fills the store on its first call.
template <typename Store, typename... Arguments>
std::function<Store&()> Lazily(const Settings& settings, int64_t events, Arguments... arguments) {
  return [store = std::make_shared<std::optional<Store>>(), parent = settings.directory,
          count = settings.Amount(events), arguments...]() -> Store& {
    return store->has_value() ? **store : store->emplace(parent, count, arguments...);
  };
}

Measurement LoadMicros(Contender& ours, Contender& theirs) {
  const auto seconds =
      SecondsInTurn(kLoadedAggregates, {[&] { ours.LoadNext(); }, [&] { theirs.LoadNext(); }});
  return {1e6 * Median(seconds[0]), 1e6 * Median(seconds[1])};
}

// SQLite's result is the better one of its two ways to read.
Measurement ColdLoadMicros(OurStore& ours, SqliteStore& sqlite) {
  const ColdLoads log = ours.LoadCold();
  const ColdLoads mapped = sqlite.LoadCold();
  const ColdLoads unmapped = sqlite.LoadColdUnmapped();
  return {
      .ours = log.median_us,
      .theirs = std::min(mapped.median_us, unmapped.median_us),
      .detail = absl::StrFormat(
          "from the device per load: %d KiB; SQLite %d KiB in %.0f us, mapped %d KiB in %.0f us",
          log.read_kib, unmapped.read_kib, unmapped.median_us, mapped.read_kib, mapped.median_us)};
}

// Returns the CPU time of the process per call, in microseconds.
double CpuMicros(int count, const std::function<void(int i)>& call) {
  const std::clock_t start = std::clock();
  for (int i = 0; i < count; ++i) call(i);
  return 1e6 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC / count;
}

// A store that lives for one measurement.
struct FreshStore {
  explicit FreshStore(const Settings& settings) : scratch(settings.directory) {}
  void Change(const std::string& stream) const {
    const auto decide = [](const Entity&) { return std::vector<Entity::Event>{Changed{kValue}}; };
    Check(entities.Execute(stream, "", decide).status());
  }

  const Scratch scratch;
  Log log = Value(Log::Open({.directory = scratch.path()}));
  const EventStore store = Value(EventStore::Open(log, "events"));
  const Aggregates<Entity> entities{store};
};

Measurement RecentAndNewAggregate(const Settings& settings) {
  const FreshStore fresh(settings);
  Check(fresh.store.Append(std::vector(1000, EventOf(0))).status());
  fresh.Change(StreamOf(0));
  return {CpuMicros(500, [&](int /*i*/) { fresh.Change(StreamOf(0)); }),
          CpuMicros(500, [&](int i) { fresh.Change(StreamOf(1 + i)); })};
}

Measurement WithAndWithoutIdleProjections(const Settings& settings) {
  const FreshStore fresh(settings);
  const double without = CpuMicros(2000, [&](int i) { fresh.Change(StreamOf(i)); });
  std::vector<Projection> projections;
  while (projections.size() < 10) {
    projections.push_back(Value(Projection::Start(
        fresh.store, {.name = StreamOf(std::ssize(projections)),
                      .query = {{.types = {"Other"}}},
                      .apply = [](const EventView&, WriteBatch&) { return absl::OkStatus(); }})));
  }
  return {CpuMicros(2000, [&](int i) { fresh.Change(StreamOf(-1 - i)); }), without};
}

// A million courses are defined, and one of them has 100 enrolments.
Measurement CourseQueryMicros(const Settings& settings) {
  const FreshStore fresh(settings);
  std::vector<NewEvent> commit;
  for (int64_t i = 1; i <= 1'000'000; ++i) {
    commit.push_back({.type = "Defined", .data = kValue, .tags = {"course:" + std::to_string(i)}});
    if (i % 10'000 != 0) continue;
    commit.push_back({.type = "Enrolled", .tags = {"course:5"}});
    Check(fresh.store.Append(std::exchange(commit, {})).status());
  }
  EventPage page;
  const auto query = [&] {
    Check(fresh.store.Read({{.tags = {"course:5"}, .types = {"Defined", "Enrolled"}}}, {}, &page));
    Check(page.size() == 101, "the query has missed events");
  };
  return {1e6 * Median(SecondsInTurn(200, {query})[0])};
}

// An aggregate has one or two events in each segment, as in a store of 5 GB with default segments.
Benchmarks ManySegmentBenchmarks(const Settings& settings) {
  const auto ours = Lazily<OurStore>(settings, 1'000'000, /*segments=*/80);
  const auto sqlite = Lazily<SqliteStore>(settings, 1'000'000);
  return {
      {.name = "event_store_load_80_segments_vs_sqlite",
       .unit = "microseconds",
       .versus = kTable,
       .bar = AtMost(1, 0.5),
       .measure =
           [=] {
             Measurement loads = LoadMicros(ours(), sqlite());
             loads.detail = absl::StrFormat("the store has %d segments", ours().Segments());
             return loads;
           },
       .remark = "100 events, from the page cache"},
      {.name = "event_store_load_80_segments_cold_vs_sqlite",
       .unit = "microseconds",
       .versus = kTable,
       .bar = AtMost(1, 0.5),
       .measure = [=] { return ColdLoadMicros(ours(), sqlite()); },
       .remark = "the same; both stores are open, and are evicted before each load"},
  };
}

}  // namespace

Benchmarks EventStoreBenchmarks(const Settings& settings) {
  const auto ours = Lazily<OurStore>(settings, 1'000'000);
  const auto large = Lazily<OurStore>(settings, 10'000'000);
  const auto sqlite = Lazily<SqliteStore>(settings, 1'000'000);
  const int64_t commands = settings.Amount(20'000);
  const std::string small = "a store with a tenth of the events";
  Benchmarks all = {
      {.name = "event_store_catch_up_vs_sqlite",
       .unit = "million events/s",
       .versus = kTable,
       .bar = AtLeast(5, 10),
       .measure = [=] { return Measurement{ours().CatchUpMillions(), sqlite().CatchUpMillions()}; },
       .remark = "position, stream, type and data, in pages of 1,000, from the page cache"},
      {.name = "event_store_load_vs_sqlite",
       .unit = "microseconds",
       .versus = kTable,
       .bar = AtMost(0.5, 0.35),
       .measure = [=] { return LoadMicros(ours(), sqlite()); },
       .remark = "100 events, without a snapshot"},
      {.name = "event_store_commands_vs_sqlite",
       .unit = "commands/s",
       .versus = kTable,
       .bar = AtLeast(5, 10),
       .measure =
           [=] {
             return Measurement{ours().CommandsPerSecond(commands),
                                sqlite().CommandsPerSecond(commands / 10)};
           },
       .remark = "16 threads; one transaction per command"},
      {.name = "event_store_recent_aggregate_vs_new",
       .unit = "microseconds of CPU time",
       .versus = "a command on a new aggregate",
       .bar = AtMost(2, 1.2),
       .measure = [=] { return RecentAndNewAggregate(settings); },
       .remark = "the aggregate has 1,000 events, and is cached"},
      {.name = "event_store_idle_projections_vs_none",
       .unit = "microseconds of CPU time",
       .versus = "a command without projections",
       .bar = AtMost(2, 1.2),
       .measure = [=] { return WithAndWithoutIdleProjections(settings); },
       .remark = "ten projections that no event matches"},
      {.name = "event_store_course_query",
       .unit = "microseconds",
       .bar = AtMost(1000, 300),
       .measure = [=] { return CourseQueryMicros(settings); },
       .remark = "a tag with 101 events, and a type with a million"},
      {.name = "event_store_load_10M_vs_1M",
       .unit = "microseconds",
       .versus = small,
       .bar = AtMost(2, 1.2),
       .measure = [=] { return LoadMicros(large(), ours()); }},
      {.name = "event_store_commands_10M_vs_1M",
       .unit = "commands/s",
       .versus = small,
       .bar = AtLeast(0.5, 0.9),
       .measure =
           [=] {
             return Measurement{large().CommandsPerSecond(commands),
                                ours().CommandsPerSecond(commands)};
           }},
  };
  for (Benchmark& more : ManySegmentBenchmarks(settings)) all.push_back(std::move(more));
  return all;
}

}  // namespace eventlog::bench
