#include "system/modes/changes.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/time/clock.h"
#include "eventlog/health.h"
#include "eventlog/lineage.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/rng.h"
#include "system/modes/series.h"
#include "system/modes/service.h"

namespace eventlog::test::modes {
namespace {

constexpr absl::Duration kChangePatience = absl::Minutes(1);

// Waits until the runner's health, which any process can read, has an error with this reason.
absl::Status AwaitStoredError(const Log& log, std::string_view name, ErrorReason reason) {
  std::string error;
  for (const absl::Time end = absl::Now() + kChangePatience; absl::Now() < end;) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<RunnerHealth> all, DescribeHealth(log));
    for (const RunnerHealth& health : all) {
      if (health.report.name != name) continue;
      if (health.report.reason == ErrorReasonName(reason)) return absl::OkStatus();
      error = health.report.error;
    }
    absl::SleepFor(absl::Milliseconds(5));
  }
  return Violation(
      fmt::format("{} has not reported {}, but \"{}\"", name, ErrorReasonName(reason), error));
}

class Operator {
 public:
  Operator(std::string directory, uint64_t seed) : directory_(std::move(directory)), rng_(seed) {}

  absl::Status Run(int changes);
  const std::string& history() const { return history_; }

 private:
  using Worker = std::unique_ptr<ServiceWorker>;

  absl::Status DeployVersion();
  absl::Status AddType();
  absl::Status ForgetVersion();
  absl::Status RollBack();
  absl::Status Rebuild();
  absl::Status DropTables();
  absl::Status RestoreDatabase();
  absl::Status StartSecondLog();
  absl::Status Restart() { return Deploy(release_); }

  absl::StatusOr<Worker> Start(const ServiceRelease& release) const {
    return ServiceWorker::Start(directory_ + "/log", database_.path(), release);
  }
  // Runs both releases side by side, and then stops the old one.
  absl::Status Deploy(ServiceRelease next);
  ServiceRelease WithOtherQuery(int32_t added_versions);
  // Appends events of all types in use, and outbox rows.
  absl::Status Serve();
  absl::Status CheckViews();
  absl::Status CheckOutbox();

  const std::string directory_;
  Rng rng_;
  std::string history_ = "start";
  ServiceDatabase database_{directory_ + "/service.db"};
  ServiceDatabase backup_{directory_ + "/backup.db"};
  Log log_;
  EventStore store_;
  std::vector<std::string> types_ = {"T0", "T1", "T2"};
  ServiceRelease release_ = {ViewCode{1, {"T0"}}, ViewCode{1, {"T0", "T1"}}};
  Worker worker_;
  std::size_t view_ = 0;  // that the current change is about
  int64_t rows_ = 0;      // inserted into the outbox
};

absl::Status Operator::Run(int changes) {
  using Change = std::pair<const char*, absl::Status (Operator::*)()>;
  std::array<Change, kKindsOfChanges> kinds = {{{"new version", &Operator::DeployVersion},
                                                {"added type", &Operator::AddType},
                                                {"forgotten version", &Operator::ForgetVersion},
                                                {"rollback", &Operator::RollBack},
                                                {"rebuild", &Operator::Rebuild},
                                                {"dropped tables", &Operator::DropTables},
                                                {"restore", &Operator::RestoreDatabase},
                                                {"second log", &Operator::StartSecondLog},
                                                {"restart", &Operator::Restart}}};
  EVENTLOG_RETURN_IF_ERROR(database_.CreateViews());
  EVENTLOG_ASSIGN_OR_RETURN(log_, Log::Open({.directory = directory_ + "/log", .shared = true}));
  EVENTLOG_ASSIGN_OR_RETURN(store_, EventStore::Open(log_, "shop"));
  EVENTLOG_ASSIGN_OR_RETURN(worker_, Start(release_));
  for (int done = 0;; ++done) {
    EVENTLOG_RETURN_IF_ERROR(Serve());
    EVENTLOG_RETURN_IF_ERROR(CheckViews());
    EVENTLOG_RETURN_IF_ERROR(CheckOutbox());
    if (done == changes) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(Serve());  // the workers are busy during the change
    if (done == 0 || rng_.Chance(48)) EVENTLOG_RETURN_IF_ERROR(backup_.CopyFrom(database_));
    const std::size_t next = static_cast<std::size_t>(done) % kinds.size();
    std::swap(kinds[next], kinds[next + rng_.Below(kinds.size() - next)]);
    view_ = rng_.Below(kViewNames.size());
    history_ += fmt::format(", {} ({})", kinds[next].first, kViewNames[view_]);
    EVENTLOG_RETURN_IF_ERROR((this->*kinds[next].second)());
  }
}

absl::Status Operator::DeployVersion() { return Deploy(WithOtherQuery(1)); }

absl::Status Operator::AddType() {
  ServiceRelease next = release_;
  next[view_].types.push_back(types_.emplace_back(fmt::format("T{}", types_.size())));
  return Deploy(next);
}

absl::Status Operator::ForgetVersion() {
  release_ = WithOtherQuery(0);
  EVENTLOG_RETURN_IF_ERROR(CheckOutbox());
  EVENTLOG_ASSIGN_OR_RETURN(worker_, Start(release_));
  EVENTLOG_RETURN_IF_ERROR(Serve());
  EVENTLOG_RETURN_IF_ERROR(AwaitStoredError(log_, kViewNames[view_], ErrorReason::kConfigMismatch));
  if (rng_.Chance(128)) return Rebuild();
  ServiceRelease next = release_;
  ++next[view_].version;
  return Deploy(next);
}

absl::Status Operator::RollBack() {
  const ServiceRelease previous = release_;
  EVENTLOG_RETURN_IF_ERROR(DeployVersion());
  if (rng_.Chance(64)) EVENTLOG_RETURN_IF_ERROR(backup_.CopyFrom(database_));
  EVENTLOG_ASSIGN_OR_RETURN(worker_, Start(previous));
  EVENTLOG_RETURN_IF_ERROR(Serve());
  EVENTLOG_RETURN_IF_ERROR(AwaitStoredError(log_, kViewNames[view_], ErrorReason::kConfigMismatch));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> rows, database_.RowsOf(view_));
  if (!rows.back().ends_with(fmt::format(" {}", release_[view_].version))) {
    return Violation("the old release has written " + rows.back());
  }
  release_ = previous;
  return store_.RebuildView(kViewNames[view_], release_[view_].version);
}

absl::Status Operator::Rebuild() { return store_.RebuildView(kViewNames[view_]); }

// Rows that are not relayed yet would be lost with their table.
absl::Status Operator::DropTables() {
  EVENTLOG_RETURN_IF_ERROR(CheckOutbox());
  EVENTLOG_RETURN_IF_ERROR(
      database_.Execute("BEGIN IMMEDIATE; DROP TABLE eventlog_checkpoints; "
                        "DROP TABLE eventlog_outbox; DROP TABLE eventlog_owners; COMMIT"));
  EVENTLOG_RETURN_IF_ERROR(
      store_.Append({{.type = release_[0].types[0]}, {.type = release_[1].types[0]}}));
  for (const char* name : {kViewNames[0], kViewNames[1], kRelayName}) {
    EVENTLOG_RETURN_IF_ERROR(AwaitStoredError(log_, name, ErrorReason::kDurableDataMissing));
  }
  for (const char* name : kViewNames) EVENTLOG_RETURN_IF_ERROR(store_.RebuildView(name));
  EVENTLOG_RETURN_IF_ERROR(AdoptTable(log_, kRelayName));
  return CheckOutbox();
}

// The views need no remedy. The outbox needs the documented one: its relayed rows are deleted.
absl::Status Operator::RestoreDatabase() {
  EVENTLOG_RETURN_IF_ERROR(CheckOutbox());
  EVENTLOG_RETURN_IF_ERROR(backup_.Execute("DELETE FROM eventlog_outbox"));
  EVENTLOG_RETURN_IF_ERROR(database_.CopyFrom(backup_));
  EVENTLOG_RETURN_IF_ERROR(AdoptTable(log_, kRelayName));
  return CheckOutbox();
}

absl::Status Operator::StartSecondLog() {
  const std::string directory = directory_ + "/second";
  {
    EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = directory, .shared = true}));
    EVENTLOG_ASSIGN_OR_RETURN(const EventStore store, EventStore::Open(log, "shop"));
    EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription first, store_.Describe());
    const auto count = static_cast<std::size_t>(first.head) + 100;  // past every checkpoint
    EVENTLOG_RETURN_IF_ERROR(
        store.Append(std::vector<NewEvent>(count, {.type = release_[view_].types[0]})));
    const ServiceRelease release = rng_.Chance(128) ? WithOtherQuery(1) : release_;
    EVENTLOG_ASSIGN_OR_RETURN(const Worker worker,
                              ServiceWorker::Start(directory, database_.path(), release));
    EVENTLOG_RETURN_IF_ERROR(Serve());
    for (const char* name : {kViewNames[0], kViewNames[1], kRelayName}) {
      EVENTLOG_RETURN_IF_ERROR(AwaitStoredError(log, name, ErrorReason::kWrongLog));
    }
    if (log.DescribeTopic("rows").ok()) {
      return Violation("the second log has relayed rows");
    }
  }
  std::filesystem::remove_all(directory);
  return absl::OkStatus();
}

absl::Status Operator::Deploy(ServiceRelease next) {
  const ServiceRelease previous = std::exchange(release_, std::move(next));
  EVENTLOG_ASSIGN_OR_RETURN(Worker old, Start(release_));
  worker_.swap(old);
  EVENTLOG_RETURN_IF_ERROR(Serve());
  if (rng_.Chance(128)) {
    old.reset();
    EVENTLOG_ASSIGN_OR_RETURN(old, Start(previous));
    EVENTLOG_RETURN_IF_ERROR(Serve());
  }
  return CheckViews();
}

// Each type has events, so the view differs from the current one.
ServiceRelease Operator::WithOtherQuery(int32_t added_versions) {
  ServiceRelease next = release_;
  std::vector<std::string>& types = next[view_].types;
  while (types == release_[view_].types) {
    const std::string& type = types_[rng_.Below(types_.size())];
    if (std::ranges::find(types, type) == types.end()) {
      types.push_back(type);
    } else if (types.size() > 1) {
      std::erase(types, type);
    }
  }
  next[view_].version += added_versions;
  return next;
}

absl::Status Operator::Serve() {
  std::vector<NewEvent> commit;
  for (const std::string& type : types_) {
    commit.push_back({.type = type});
    if (&type != &types_.back() && rng_.Chance(128)) continue;
    EVENTLOG_RETURN_IF_ERROR(store_.Append(std::exchange(commit, {})));
    EVENTLOG_RETURN_IF_ERROR(database_.Execute(
        fmt::format("INSERT INTO eventlog_outbox(topic, value) VALUES ('rows', '{}')", rows_++)));
  }
  return absl::OkStatus();
}

absl::Status Operator::CheckViews() {
  EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription store, store_.Describe());
  ServiceDatabase fresh(":memory:");
  EVENTLOG_RETURN_IF_ERROR(fresh.CreateViews());
  for (std::size_t view = 0; view < kViewNames.size(); ++view) {
    EVENTLOG_RETURN_IF_ERROR(rng_.Chance(128)
                                 ? worker_->view(view).CatchUp(kChangePatience)
                                 : store_.WaitFor(kViewNames[view], store.head, kChangePatience));
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> rows, database_.RowsOf(view));
    EVENTLOG_ASSIGN_OR_RETURN(Projection rebuild,
                              Projection::Start(store_, HandlersOf(view, release_[view], &fresh)));
    EVENTLOG_RETURN_IF_ERROR(rebuild.CatchUp(kChangePatience));
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> expected, fresh.RowsOf(view));
    if (rows == expected) continue;
    const auto [ours, theirs] = std::ranges::mismatch(rows, expected);
    return Violation(fmt::format("{} has {} where a fresh rebuild has {}", kViewNames[view],
                                 ours == rows.end() ? "no row" : *ours,
                                 theirs == expected.end() ? "none" : *theirs));
  }
  return absl::OkStatus();
}

absl::Status Operator::CheckOutbox() {
  EVENTLOG_RETURN_IF_ERROR(worker_->relay().CatchUp(kChangePatience));
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log_.NewConsumer({.topics = {"rows"}}));
  int64_t next = 0;
  EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&consumer, [&next](const RecordView& record) {
    if (record.value() == std::to_string(next++)) return absl::OkStatus();
    return Violation(fmt::format("the log has the row {} instead of {}", record.value(), next - 1));
  }));
  if (next == rows_) return absl::OkStatus();
  return Violation(fmt::format("the log has {} of {} rows", next, rows_));
}

}  // namespace

std::string RunChanges(const std::string& directory, uint64_t seed, int changes) {
  std::filesystem::create_directories(directory);
  {
    Operator changer(directory, seed);
    if (const absl::Status status = changer.Run(changes); !status.ok()) {
      return fmt::format("{}\n  after: {}", std::string(status.message()), changer.history());
    }
  }
  std::filesystem::remove_all(directory);
  return "";
}

}  // namespace eventlog::test::modes
