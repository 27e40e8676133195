// Projections into SQLite on replicas, and local projections.
#include <sqlite3.h>

#include <atomic>
#include <deque>

#include "components/event_store/replicated_store.h"
#include "eventlog/projection.h"
#include "eventlog/sqlite_view.h"
#include "fmt/format.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using ViewState = ProjectionDescription::State;
constexpr absl::Duration kViewPatience = absl::Minutes(1);

// Copies the events of type Note to a table.
class NotesView {
 public:
  explicit NotesView(const std::string& path) : writer_(Connect(path)), reader_(Connect(path)) {
    Must(Run(writer_, "PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes(stream, data)"));
  }
  ~NotesView() {
    is_held = false;
    projection.Close();
    sqlite3_close(writer_);
    sqlite3_close(reader_);
  }
  NotesView(const NotesView&) = delete;
  NotesView& operator=(const NotesView&) = delete;

  // Each row of a version above 1 ends with that version.
  ProjectionOptions Options(bool is_local, int32_t version = 1) {
    ProjectionOptions options = {.name = "notes",
                                 .query = {{.types = {"Note"}}},
                                 .database = SqliteView(writer_),
                                 .retry_backoff = absl::Milliseconds(1),
                                 .standby = !is_local,
                                 .version = version,
                                 .local = is_local};
    options.apply = [this, version](const EventView& event, WriteBatch& /*batch*/) {
      if (is_held) return absl::UnavailableError("held");
      return Run(writer_, fmt::format("INSERT INTO notes VALUES ('{}', '{}{}')", event.stream(),
                                      event.data(), version > 1 ? std::to_string(version) : ""));
    };
    options.erase = [this](const Erasure& erasure, WriteBatch& /*batch*/) {
      if (is_held) return absl::UnavailableError("held");
      return Run(writer_, fmt::format("DELETE FROM notes WHERE stream = '{}'", erasure.stream));
    };
    if (version > 1) options.reset = Reset();
    return options;
  }
  std::function<absl::Status(WriteBatch&)> Reset() {
    return [this](WriteBatch& /*batch*/) { return Run(writer_, "DELETE FROM notes"); };
  }
  void StartLocal(const EventStore& store, int32_t version = 1) {
    projection.Close();
    projection = Must(Projection::Start(store, Options(/*is_local=*/true, version)));
  }
  Texts Rows() const {
    Texts rows;
    Must(Run(reader_, "SELECT data FROM notes ORDER BY rowid", &rows));
    return rows;
  }

  std::atomic<bool> is_held = false;  // makes the handlers fail
  Projection projection;

 private:
  static sqlite3* Connect(const std::string& path) {
    sqlite3* connection = nullptr;
    REQUIRE(sqlite3_open(path.c_str(), &connection) == SQLITE_OK);
    sqlite3_busy_timeout(connection, 60'000);
    Must(Run(connection, "PRAGMA synchronous = OFF"));
    return connection;
  }
  static absl::Status Run(sqlite3* connection, const std::string& sql, Texts* rows = nullptr) {
    const auto add = [](void* to, int /*columns*/, char** row, char** /*names*/) {
      if (to != nullptr) static_cast<Texts*>(to)->emplace_back(row[0]);
      return 0;
    };
    const bool is_done = sqlite3_exec(connection, sql.c_str(), add, rows, nullptr) == SQLITE_OK;
    return is_done ? absl::OkStatus() : absl::InternalError(sqlite3_errmsg(connection));
  }

  sqlite3* const writer_;
  sqlite3* const reader_;
};

bool HasNotReached(const EventStore& store, int64_t position) {
  return ReasonOf(store.WaitFor("notes", position, absl::ZeroDuration())) == ErrorReason::kTimedOut;
}

struct LocalViews : ReplicatedStore {
  // Waits for the view through its replica's store, and returns its rows.
  Texts RowsAt(const StoreReplica& replica, const NotesView& view, int64_t position) {
    AwaitPosition(replica, position);
    Must(replica.store.WaitFor("notes", position, kViewPatience));
    return view.Rows();
  }

  const TempDir directory;
  NotesView on_a{directory / "a.db"}, on_b{directory / "b.db"}, on_c{directory / "c.db"};
};

TEST_CASE_METHOD(LocalViews, "a local projection runs on every replica, also across a failover",
                 "[once]") {
  const std::array views = {&on_a, &on_b, &on_c};
  const auto check = [&](int64_t position, const Texts& rows) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      CAPTURE(i);
      CHECK(RowsAt(*all[i], *views[i], position) == rows);
      CHECK(views[i]->projection.Describe().events == std::ssize(rows));
    }
  };
  for (std::size_t i = 0; i < all.size(); ++i) views[i]->StartLocal(all[i]->store);
  check(a.Add("s", "x"), {"x"});
  network.Isolate("a");
  const int64_t position = AwaitSuccessor().Add("s", "y");
  CHECK(HasNotReached(a.store, position));
  network.Heal();
  check(position, {"x", "y"});
  CHECK(Must(a.store.ListSubscriptions()).empty());
}

TEST_CASE_METHOD(LocalViews, "a local projection continues after a restart, and has versions",
                 "[once]") {
  on_a.StartLocal(a.store);
  on_b.StartLocal(b.store);
  CHECK(RowsAt(b, on_b, a.Add("s", "x")) == Texts{"x"});
  on_b.StartLocal(b.store);
  const int64_t position = a.Add("s", "y");
  CHECK(RowsAt(b, on_b, position) == Texts{"x", "y"});
  on_b.StartLocal(b.store, 2);
  CHECK(RowsAt(b, on_b, position) == Texts{"x2", "y2"});
  CHECK(RowsAt(a, on_a, a.Add("s", "z")) == Texts{"x", "y", "z"});
  on_b.projection.Close();
  CHECK(ReasonOf(Projection::Start(b.store, on_b.Options(/*is_local=*/true)).status()) ==
        ErrorReason::kConfigMismatch);
}

TEST_CASE_METHOD(LocalViews, "a local projection on a follower applies an erasure", "[once]") {
  on_b.StartLocal(b.store);
  a.Add("ann", "SECRET");
  CHECK(RowsAt(b, on_b, a.Add("bob", "kept")) == Texts{"SECRET", "kept"});
  on_b.is_held = true;
  const int64_t position = Must(a.store.Erase({.stream = "ann"}));
  CHECK(HasNotReached(b.store, position));
  on_b.is_held = false;
  CHECK(RowsAt(b, on_b, position) == Texts{"kept"});
}

TEST_CASE_METHOD(LocalViews, "WaitFor and CatchUp follow the database of a local projection",
                 "[once]") {
  const EventStore other = Must(EventStore::Open(b.replica.log(), "events"));
  on_a.StartLocal(a.store);
  on_b.is_held = true;
  on_b.StartLocal(b.store);
  const int64_t ignored = Must(a.store.Append({{"s", "Other"}})).position;
  const int64_t position = a.Add("s", "x");
  CHECK(RowsAt(a, on_a, position) == Texts{"x"});
  CHECK(RowsAt(b, on_b, ignored).empty());
  AwaitPosition(b, position);
  CHECK(HasNotReached(b.store, position));
  CHECK(HasNotReached(other, position));
  CHECK(ReasonOf(on_b.projection.CatchUp(absl::ZeroDuration())) == ErrorReason::kTimedOut);
  on_b.is_held = false;
  Must(other.WaitFor("notes", position, kViewPatience));
  CHECK(on_b.Rows() == Texts{"x"});
  a.Add("s", "y");
  const int64_t last = Must(a.store.Append({{"s", "Other"}})).position;
  AwaitPosition(b, last);
  Must(on_b.projection.CatchUp(kViewPatience));
  CHECK(on_b.Rows() == Texts{"x", "y"});
  Must(other.WaitFor("notes", last, absl::ZeroDuration()));
}

// As after a power loss, or when the directory of the replica has been replaced.
TEST_CASE_METHOD(LocalViews, "a local projection waits for a follower that is behind its database",
                 "[once]") {
  network.Isolate("c");
  on_b.StartLocal(b.store);
  CHECK(RowsAt(b, on_b, a.Add("s", "x")) == Texts{"x"});
  on_b.StartLocal(c.store);
  REQUIRE(Eventually([&] { return !on_b.projection.Describe().error.ok(); }));
  CHECK(on_b.projection.Describe().state == ViewState::kRetrying);
  network.Heal();
  CHECK(RowsAt(c, on_b, a.Add("s", "y")) == Texts{"x", "y"});
}

TEST_CASE("a local projection cannot write to the log") {
  const TempDir directory;
  OpenStore open;
  const Topic topic = Must(open.log.OpenTopic("output"));
  NotesView view(directory / "view.db");
  ProjectionOptions options = view.Options(/*is_local=*/true);
  SECTION("it needs a database") {
    options.database = nullptr;
    CHECK(ReasonOf(Projection::Start(open.store, options).status()) == ErrorReason::kInvalidOption);
  }
  SECTION("it has no dead-letter topic") {
    options.dead_letter_topic = "skipped";
    CHECK(ReasonOf(Projection::Start(open.store, options).status()) == ErrorReason::kInvalidOption);
  }
  SECTION("it stops if a handler uses the batch") {
    options.apply = [&topic, insert = options.apply](const EventView& event, WriteBatch& batch) {
      batch.Append(topic, {.value = "x"});
      return insert(event, batch);
    };
    open.Add("s", "x");
    Projection projection = Must(Projection::Start(open.store, options));
    CHECK(ReasonOf(projection.CatchUp(kViewPatience)) == ErrorReason::kReadOnly);
    CHECK(view.Rows().empty());
    CHECK(Must(topic.GetWatermarks(0)).log_end_offset == 0);
  }
}

TEST_CASE("every handle of a read-only log can wait for its local projection", "[once]") {
  const TempDir directory;
  const OpenStore writer({.directory = directory / "log"});
  const OpenStore reader({.directory = directory / "log", .open_mode = OpenMode::kReadOnly});
  NotesView view(directory / "view.db");
  view.StartLocal(reader.store);
  Must(reader.Other().WaitFor("notes", writer.Add("s", "x"), kViewPatience));
  CHECK(view.Rows() == Texts{"x"});
}

// The projections commit to the log from their own threads, so the replicas run in real time.
struct StandbyViews : ReplicatedStore {
  StandbyViews() : ReplicatedStore(Time::kReal) {}

  void Start(bool shares_database, bool can_reset) {
    for (const StoreReplica* const each : all) {
      NotesView& view = views.emplace_back(directory / (shares_database ? "shared" : each->name));
      ProjectionOptions options = view.Options(/*is_local=*/false);
      if (can_reset) options.reset = view.Reset();
      view.projection = Must(Projection::Start(each->store, options));
    }
  }
  // Returns the position of an event whose checkpoint the leader has committed and "b" has seen.
  int64_t AddAndApply(const std::string& data) {
    const int64_t position = a.Add("s", data);
    Must(a.store.WaitFor("notes", position, kViewPatience));
    REQUIRE(Await([&] {
      const auto offsets = Must(b.replica.log().CommittedOffsets("notes"));
      return !offsets.empty() && offsets[0].offset > position;
    }));
    return position;
  }
  NotesView& ViewOf(const StoreReplica& replica) { return views[&replica == &b ? 1 : 2]; }

  const TempDir directory;
  std::deque<NotesView> views;
};

TEST_CASE_METHOD(StandbyViews, "WaitFor does not trust the database of another replica", "[once]") {
  Start(/*shares_database=*/false, /*can_reset=*/GENERATE(false, true));
  const int64_t position = AddAndApply("x");
  CHECK(ViewOf(b).projection.Describe().state == ViewState::kStandby);
  CHECK_THAT(b.store.WaitFor("notes", position, absl::Milliseconds(300)).ToString(),
             Catch::Contains("ProjectionOptions::local"));
  CHECK(ReasonOf(ViewOf(b).projection.CatchUp(absl::ZeroDuration())) == ErrorReason::kTimedOut);

  ViewOf(b).is_held = ViewOf(c).is_held = true;
  Must(a.replica.StepDown());
  StoreReplica& leader = AwaitSuccessor();
  CHECK(HasNotReached(leader.store, position));
  ViewOf(leader).is_held = false;
  Must(leader.store.WaitFor("notes", position, kViewPatience));
  CHECK(ViewOf(leader).Rows() == Texts{"x"});
  const int64_t later = leader.Add("s", "y");
  Must(ViewOf(leader).projection.CatchUp(kViewPatience));
  CHECK(ViewOf(leader).Rows() == Texts{"x", "y"});
  AwaitPosition(a, later);
  CHECK(HasNotReached(a.store, later));
}

TEST_CASE_METHOD(StandbyViews, "WaitFor returns on a follower that shares the view's database",
                 "[once]") {
  Start(/*shares_database=*/true, /*can_reset=*/false);
  Must(b.store.WaitFor("notes", AddAndApply("x"), kViewPatience));
  CHECK(ViewOf(b).Rows() == Texts{"x"});
  const int64_t ignored = Must(a.store.Append({{"s", "Other"}})).position;
  Must(b.store.WaitFor("notes", ignored, kViewPatience));
  Must(ViewOf(b).projection.CatchUp(kViewPatience));

  Must(a.replica.StepDown());
  Must(a.store.WaitFor("notes", AwaitSuccessor().Add("s", "y"), kViewPatience));
  CHECK(views[0].Rows() == Texts{"x", "y"});
}

}  // namespace
}  // namespace eventlog::test
