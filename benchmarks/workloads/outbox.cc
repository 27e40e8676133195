// PostgreSQL's CPU time for adding an event to an outbox, one per transaction. PostgreSQL runs in
// single-user mode, without fsync.
#include <glob.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "eventlog/postgres_outbox.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"

namespace eventlog::bench {
namespace {

// Returns PostgreSQL's bin folder, or "" if it is not installed.
std::string FindPostgres() {
  glob_t found = {};
  const bool is_there = glob("/usr/lib/postgresql/*/bin", 0, nullptr, &found) == 0;
  std::string folder = is_there ? found.gl_pathv[found.gl_pathc - 1] : "";
  globfree(&found);
  return folder;
}

double SecondsOfChildren() {
  rusage usage = {};
  getrusage(RUSAGE_CHILDREN, &usage);
  return absl::ToDoubleSeconds(absl::DurationFromTimeval(usage.ru_utime) +
                               absl::DurationFromTimeval(usage.ru_stime));
}

class Database {
 public:
  explicit Database(std::string programs) : programs_(std::move(programs)) {
    if (geteuid() == 0) Run("chown postgres " + scratch_.path());
    Run(absl::StrCat(user_, programs_, "/initdb --no-sync -D ", scratch_ / "data"));
  }

  // Executes the statements, and returns the CPU time that they took.
  double Execute(const std::string& statements) const {
    std::ofstream(scratch_ / "input") << statements << ";\n\n";
    const double before = SecondsOfChildren();
    Run(absl::StrCat(user_, programs_, "/postgres --single -j -F -c synchronous_commit=off ",
                     "-c exit_on_error=on -D ", scratch_ / "data", " postgres <",
                     scratch_ / "input"));
    return SecondsOfChildren() - before;
  }

  double MicrosecondsToAdd(const std::string& insert, int64_t events) const {
    const auto loop = [&](int64_t count) {
      return Execute(
          absl::StrCat("DO $$ DECLARE event text := repeat('x', 200); BEGIN FOR i IN 1..", count,
                       " LOOP INSERT INTO ", insert, "; COMMIT; END LOOP; END $$"));
    };
    return (loop(events + 1) - loop(1)) * 1e6 / static_cast<double>(events);
  }

 private:
  void Run(const std::string& command) const {
    const std::string output = scratch_ / "output";
    const std::string line =
        absl::StrCat("cd / && ", command, " >", output, " 2>&1 || ! cat ", output);
    Check(std::system(line.c_str()) == 0, "PostgreSQL has failed");
  }

  const std::string programs_;
  const Scratch scratch_{"/tmp"};  // the postgres user needs access to it
  const std::string user_ =
      geteuid() == 0 ? "setpriv --reuid=postgres --regid=postgres --clear-groups " : "";
};

Measurement AddEvents(const std::string& programs, int64_t events) {
  const Database database(programs);
  database.Execute(PostgresOutboxSchema() +
                   "CREATE TABLE plain(id uuid PRIMARY KEY, aggregatetype text NOT NULL, "
                   "aggregateid text NOT NULL, type text NOT NULL, payload text)");
  return {database.MicrosecondsToAdd(
              "eventlog_outbox(topic, key, value) VALUES ('orders', i, event)", events),
          database.MicrosecondsToAdd(
              "plain VALUES (gen_random_uuid(), 'orders', i, 'placed', event)", events)};
}

}  // namespace

Benchmarks OutboxBenchmarks(const Settings& settings) {
  const std::string programs = FindPostgres();
  if (programs.empty()) return {};
  const int64_t events = settings.Amount(100'000);
  return {{.name = "outbox_insert_cpu_vs_plain",
           .unit = "microseconds",
           .versus = "the plain table that Debezium reads",
           .bar = AtMost(2.2, 1.5),
           .measure = [=] { return AddEvents(programs, events); },
           .remark = "one writer; with many, more rows are written a second time"}};
}

}  // namespace eventlog::bench
