// Wrong clocks, and times at which no backup was running. [promise:point-in-time]
#include "components/continuous_backup/shipped_log.h"

namespace eventlog::test {
namespace {

struct DatedLog : ShippedLog {
  DatedLog() { clock.Advance(absl::Hours(24 * 1000)); }

  // Stores a point, possibly in a new run, and returns its time.
  absl::Time Put(const std::string& value) {
    if (restarts) backup.Close();
    Append(value);
    const absl::Time time = Ship();
    Must(backup.FinishMaintenance(absl::Minutes(1)));
    clock.Advance(absl::Seconds(2));
    return time;
  }
  std::string ValuesAt(absl::Time at) {
    Must(Restore({.at = at}));
    Log restored = OpenLog(OptionsFor("restored"));
    std::string values;
    for (const std::string& value : ReadTopic(&restored, "t")) values += value;
    return values;
  }

  bool restarts = false;
};

TEST_CASE_METHOD(DatedLog, "a clock that was wrong expires nothing and misdates nothing later",
                 "[backup]") {
  restarts = GENERATE(false, true);
  const absl::Duration error = absl::Hours(GENERATE(24 * 400, 5, -24 * 400));
  CAPTURE(restarts, error);
  const absl::Time first = Put("a");
  const absl::Time before = Put("b");
  clock.SetWall(clock.Now() + error);
  for (const char* const value : {"c", "d", "e"}) Put(value);
  CHECK(ValuesAt(absl::InfiniteFuture()) == "abcde");
  clock.SetWall(clock.Now() - error);
  const absl::Time after = Put("f");
  if (error > absl::ZeroDuration())
    CHECK_THAT(backup.Describe().warning, Catch::Contains("was set back"));
  const absl::Time last = Put("g");
  CHECK(ValuesAt(first) == "a");
  CHECK(ValuesAt(before) == "ab");
  if (error < absl::ZeroDuration()) {
    Must(Restore({.at = first - absl::Hours(24)}));
    CHECK_THAT(warnings, Catch::Contains("set back past this time"));
  }
  CHECK(ValuesAt(after) == "abcdef");
  CHECK(Must(Restore()).time == last);
  CHECK(Must(CheckStore({.store = store})).oldest.time == first);

  for (int i = 0; i < 16; ++i) {  // the wrong dates do not prevent expiry either
    clock.Advance(kKeep / 4);
    Put("");
  }
  CHECK(Must(CheckStore({.store = store})).oldest.time > last);
  CHECK(Must(CheckStore({.store = store})).oldest.time < clock.Now());
}

TEST_CASE_METHOD(DatedLog, "times increase despite a small step back", "[backup]") {
  const absl::Time first = Put("a");
  clock.SetWall(first - absl::Seconds(3));
  Put("b");
  CHECK(Must(Restore()).time == first + absl::Milliseconds(1));
  CHECK(ValuesAt(first) == "a");
}

TEST_CASE_METHOD(DatedLog, "a restore warns if the backup was stopped or behind at its time",
                 "[backup]") {
  enum Cause { kIdleLog, kIdleAndStopped, kStopped, kOutage };
  const Cause cause = GENERATE(kIdleLog, kIdleAndStopped, kStopped, kOutage);
  CAPTURE(cause);
  absl::Time before = Put("a");
  if (cause == kStopped || cause == kIdleAndStopped) backup.Close();
  if (cause == kStopped || cause == kOutage) Append("b");
  if (cause == kOutage) {
    store->before = [](std::string_view, const std::string&) {
      return absl::UnavailableError("down");
    };
    CHECK_FALSE(TryShip().ok());
    before = clock.Now();
    Append("c");
  }
  clock.Advance(absl::Minutes(5));
  const absl::Time at = clock.Now();
  store->before = nullptr;
  const absl::Time after = Ship();
  Put("d");
  CHECK(Must(Restore({.at = at})).time == before);
  if (cause == kIdleLog || cause == kIdleAndStopped) {
    CHECK(warnings.empty());
  } else {
    CHECK_THAT(warnings,
               Catch::Contains(TimeText(before) + ", and the next one is " + TimeText(after)));
  }
}

}  // namespace
}  // namespace eventlog::test
