// A series is a set of numbered items, each of which must be stored exactly once. Most workloads
// write one, and read it back directly or after a component has copied it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "system/modes/facts.h"

namespace eventlog::test::modes {

// Returns the error for a broken invariant, which no fault excuses.
absl::Status Violation(const std::string& what);

struct Item {
  static absl::StatusOr<Item> Parse(std::string_view value);
  // The key keeps the items of a lane in one partition.
  std::string key() const { return std::to_string(lane); }
  // Its size varies, so that segments roll.
  std::string value() const;

  int64_t lane = 0;
  int64_t number = 0;
};

// Returns the number of acknowledged items in each lane.
std::vector<int64_t> AcknowledgedIn(const SeriesFacts& facts);

class SeriesWriter {
 public:
  explicit SeriesWriter(SeriesFacts* facts) : facts_(facts) {}

  Item Next();
  // Records the result of writing the items since the last call, and returns it. After an error
  // that leaves their state unknown, the writer continues in a new lane.
  absl::Status Finish(const absl::Status& status);
  // Appends the next item.
  absl::Status AppendTo(const Topic& topic);

 private:
  SeriesFacts* const facts_;
  std::optional<Item> next_;
};

class SeriesChecker {
 public:
  struct Options {
    bool is_ordered = true;  // each lane arrives in order
    // False: items that were acknowledged before a restore need not arrive.
    bool survives_restore = true;
    // Once it is set, unacknowledged items may be missing before later ones.
    const std::atomic<bool>* may_have_rejected = nullptr;
  };

  SeriesChecker(const SeriesFacts* facts, Options options) : facts_(facts), options_(options) {}

  // Call it before each read. With `is_immediate`, that read must complete all items that are
  // acknowledged now. Otherwise they may arrive later.
  void Begin(bool is_immediate);
  // Fails if the item is a duplicate, or follows a gap.
  absl::Status Add(std::string_view value);
  // Returns how many items were acknowledged at the last Begin whose items have all arrived.
  absl::StatusOr<int64_t> End();

 private:
  struct Lane {
    int64_t complete = 0;
    std::set<int64_t> ahead;
  };

  const SeriesFacts* const facts_;
  const Options options_;
  std::map<int64_t, Lane> lanes_;
  std::optional<std::vector<int64_t>> awaited_;
  bool is_immediate_ = false;
  int64_t checked_ = 0;
};

// Checks the series in a topic, with one consumer for all reads.
class SeriesReader {
 public:
  SeriesReader(const SeriesFacts* facts, std::string topic, SeriesChecker::Options options = {})
      : topic_(std::move(topic)), checker_(facts, options) {}

  // Reads to the end. Returns the result of SeriesChecker::End.
  absl::StatusOr<int64_t> Read(Log& log, bool is_immediate);

 private:
  const std::string topic_;
  SeriesChecker checker_;
  std::optional<Consumer> consumer_;
};

// Passes the records up to the end to `use`, and stops at its first error.
template <typename Use>
absl::Status ReadToEnd(Consumer* consumer, Use use) {
  ConsumerRecords records;
  do {
    if (absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records); !polled.ok()) {
      return polled;
    }
    for (const RecordView& record : records) {
      if (absl::Status used = use(record); !used.ok()) return used;
    }
  } while (!records.caught_up());
  return absl::OkStatus();
}

}  // namespace eventlog::test::modes
