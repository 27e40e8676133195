#include "group/share_partition.h"

#include <algorithm>
#include <random>
#include <vector>

#include "format/record_batch.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr ShareRetries kRetries = {.backoff_ms = 1000, .delivery_count_limit = 20};

std::vector<ShareRange> Rest(int64_t begin) { return {{begin, kMaxOffset, 0, 0}}; }

TEST_CASE("SharePartition keeps no state for finished jobs, even if an earlier job is still held",
          "[group]") {
  SharePartition partition;
  partition.Hold(0, 1, 1);  // never finished
  for (int64_t offset = 1; offset < 10'000; ++offset) {
    const auto offer = partition.Next({}, 10'000);
    REQUIRE(offer.has_value());
    REQUIRE(offer->begin == offset);
    partition.Hold(offset, 1, 1);
    partition.Settle(offset);
    partition.Finish(offset);
  }
  CHECK_FALSE(partition.Next({}, 10'000).has_value());
  CHECK(partition.Unfinished() ==
        std::vector<ShareRange>{{0, 1, 1, 0}, {10'000, kMaxOffset, 0, 0}});
  CHECK(partition.start() == 0);
}

TEST_CASE("SharePartition reports consecutive delayed jobs as a single unfinished range",
          "[group]") {
  SharePartition partition;
  for (int64_t offset = 0; offset < 100; ++offset) partition.Delay(offset, 1000 + offset);
  CHECK(partition.Unfinished() == Rest(0));
  CHECK(partition.UntilDue({.wall_ms = 400}) == absl::Milliseconds(600));
  const auto offer = partition.Next({.wall_ms = 1000}, 100);
  REQUIRE(offer.has_value());
  CHECK(offer->begin == 0);
  CHECK_FALSE(offer->is_untouched);
}

TEST_CASE("delayed jobs beyond the limit share entries, and each is offered when it is due",
          "[group]") {
  constexpr auto kFirst = static_cast<int64_t>(SharePartition::kMaxDelayed);
  constexpr int64_t kEnd = kFirst + 3000;
  std::mt19937 random(1);
  std::vector<int64_t> due_ms(kFirst, 1'000'000);
  for (int64_t i = kFirst; i < kEnd; ++i) due_ms.push_back(static_cast<int64_t>(random() % 100));
  SharePartition partition;
  int64_t unfinished = kEnd;
  for (int64_t now_ms = 0; now_ms < 100; ++now_ms) {
    while (const auto offer = partition.Next({.wall_ms = now_ms}, kEnd)) {
      const int64_t due = due_ms[static_cast<std::size_t>(offer->begin)];
      if (due > now_ms) {
        partition.Delay(offer->begin, due);
        continue;
      }
      REQUIRE(due == now_ms);
      partition.Hold(offer->begin, 1, 1);
      partition.Finish(offer->begin);
      --unfinished;
    }
    if (now_ms % 20 != 0) continue;
    CHECK(partition.UntilDue({.wall_ms = now_ms}) == absl::Milliseconds(1));
    CHECK(partition.CountUnfinished(0, kEnd) == unfinished);
    SharePartition restored;
    restored.Restore(partition.Unfinished());
    CHECK(restored.CountUnfinished(0, kEnd) == unfinished);
  }
  CHECK(unfinished == kFirst);
}

TEST_CASE("a job is delivered in smaller batches as its delivery count approaches the limit",
          "[group]") {
  const auto most = [](int32_t limit, std::size_t among) {
    std::vector<std::size_t> together;
    for (int32_t deliveries = 0; deliveries < limit; ++deliveries) {
      const ShareRetries retries = {.delivery_count_limit = limit};
      together.push_back(std::min(retries.MaxBatchSize(deliveries, among), among));
    }
    return together;
  };
  using Sizes = std::vector<std::size_t>;
  CHECK(most(1, 500) == Sizes{500});
  CHECK(most(2, 500) == Sizes{500, 500});
  CHECK(most(3, 500) == Sizes{500, 500, 1});
  CHECK(most(5, 500) == Sizes{500, 500, 500, 250, 1});
  CHECK(most(6, 500) == Sizes{500, 500, 500, 250, 125, 1});
  CHECK(most(10, 4) == Sizes{4, 4, 4, 4, 4, 2, 1, 1, 1, 1});
  const ShareRetries patient = {.delivery_count_limit = 1'000'000};
  CHECK(patient.MaxBatchSize(900'000, 500) == 1);
}

TEST_CASE("records released without a backoff are redelivered in offset order", "[group]") {
  constexpr ShareRetries kAtOnce = {.backoff_ms = 0};
  SharePartition partition;
  for (const int64_t offset : {0, 1, 2}) partition.Hold(offset, 1, 1);
  partition.Drop(2, 1, kAtOnce);
  partition.Drop(1, 1, kRetries);
  CHECK(partition.Next({.log_ms = 5}, 3)->begin == 2);
  partition.Drop(0, 1, kAtOnce);
  const auto offer = partition.Next({.log_ms = 6}, 3);
  REQUIRE(offer.has_value());
  CHECK(offer->begin == 0);
  CHECK(offer->waiting == 3);
}

TEST_CASE("CountUnfinished counts only the offsets in the given range", "[group]") {
  SharePartition partition;
  CHECK(partition.CountUnfinished(3, 10) == 7);
  CHECK(partition.CountUnfinished(10, 10) == 0);
  partition.Skip(0, 4);
  partition.Hold(5, 1, 1);
  partition.Hold(6, 1, 1);
  partition.Settle(6);
  partition.Finish(6);
  CHECK(partition.CountUnfinished(0, 10) == 5);  // 4, 5, 7, 8 and 9
  CHECK(partition.CountUnfinished(5, 8) == 2);
}

TEST_CASE("SharePartition discards the state of truncated records", "[group]") {
  SharePartition partition;
  CHECK_FALSE(partition.CutTo(0));
  partition.Skip(0, 10);
  partition.Hold(12, 1, 1);
  CHECK_FALSE(partition.CutTo(13));
  CHECK(partition.CutTo(12));
  CHECK(partition.Unfinished() == Rest(10));
  CHECK(partition.CutTo(5));
  CHECK(partition.Unfinished() == Rest(5));
}

TEST_CASE("an abandoned job is redelivered only after its in-flight acknowledgement has failed",
          "[group]") {
  SharePartition partition;
  partition.Hold(0, 1, 1);
  partition.Settle(0);
  partition.Drop(0, 1, kRetries);
  CHECK_FALSE(partition.Next({}, 1).has_value());
  partition.Unsettle(0);
  CHECK(partition.Next({}, 1).has_value());
}

TEST_CASE("KeepHolders preserves which worker holds each unfinished job when state is reloaded",
          "[group]") {
  SharePartition before;
  for (int64_t offset = 0; offset < 3; ++offset) before.Hold(offset, 7, 1);
  SharePartition after;
  after.Apply({{0, 1, 1, 0}, {1, 2, ShareRange::kFinished, 0}});
  after.KeepHolders(before);
  CHECK(after.Held(0, 7) == 1);
  CHECK_FALSE(after.Held(1, 7).has_value());
  CHECK(after.Held(2, 7) == 1);
  CHECK(after.Next({}, 9)->begin == 3);
}

// The expected state of one record.
struct Job {
  int32_t deliveries = 0;
  ShareHolder holder = 0;
  int64_t not_before_ms = 0;
  bool is_finished = false;
};

// Simulates workers that acquire, accept, release, drop and lose records, cancellations, and
// process crashes.
class Work {
 public:
  explicit Work(uint64_t seed) : dice_(seed), jobs_(100) {}

  void Step() {
    switch (dice_() % 12) {
      case 0:
        jobs_.resize(jobs_.size() + dice_() % 5);
        break;
      case 1:
        now_.log_ms += static_cast<int64_t>(dice_() % 5000);
        break;
      case 2:
        if (dice_() % 20 == 0) Snapshot();
        if (dice_() % 50 == 0) Crash();
        if (dice_() % 4 == 0) Cancel();
        break;
      case 3:
      case 4:
      case 5:
      case 6:
        return Take();
      default:
        return Acknowledge();
    }
  }
  // Checks that every record is eventually finished.
  void Finish() {
    for (int i = 0; i < 1'000'000 && !AllDone(); ++i) {
      now_.log_ms += 1000;
      Take();
      if (!held_.empty()) Settle(dice_() % held_.size(), true);
    }
    CHECK(AllDone());
    CHECK(partition_.Unfinished() == Rest(static_cast<int64_t>(jobs_.size())));
  }

 private:
  bool AllDone() const {
    return std::all_of(jobs_.begin(), jobs_.end(), [](const Job& job) { return job.is_finished; });
  }
  Job& At(int64_t offset) { return jobs_[static_cast<std::size_t>(offset)]; }

  void Take() {
    for (const ShareRange& lost : partition_.ScheduleLost(now_, kRetries)) {
      At(lost.begin).not_before_ms = now_.log_ms + kRetries.WaitMs(lost.deliveries);
      changes_.push_back(lost);
    }
    REQUIRE(partition_.has_holders() == !held_.empty());
    const auto offer = partition_.Next(now_, static_cast<int64_t>(jobs_.size()));
    if (!offer.has_value()) return;
    int64_t offset = offer->begin;
    if (offer->is_untouched && dice_() % 10 == 0 && offset + 1 < offer->end) {
      At(offset).is_finished = true;  // it was deleted
      partition_.Skip(offset, offset + 1);
      changes_.push_back({offset, offset + 1, ShareRange::kFinished, 0});
      ++offset;
    }
    Job& job = At(offset);
    REQUIRE_FALSE(job.is_finished);
    REQUIRE(job.holder == 0);
    REQUIRE(job.deliveries == offer->deliveries);
    REQUIRE(job.not_before_ms <= now_.log_ms);
    job.holder = ++last_holder_;
    ++job.deliveries;
    partition_.Hold(offset, job.holder, job.deliveries);
    changes_.push_back({offset, offset + 1, job.deliveries, 0});
    held_.push_back(offset);
  }

  void Cancel() {
    const auto offset = static_cast<int64_t>(dice_() % jobs_.size());
    Job& job = At(offset);
    const std::optional<ShareRange> previous = partition_.Withdraw(offset, ++last_holder_);
    REQUIRE(previous.has_value() == (!job.is_finished && job.holder == 0));
    if (!previous.has_value()) return;
    if (dice_() % 2 == 0) {  // the write has failed
      // The backoff of a dropped record has not started, and is skipped.
      if (previous->not_before_ms == 1) job.not_before_ms = 0;
      return partition_.PutBack(*previous);
    }
    partition_.Finish(offset);
    job.is_finished = true;
    changes_.push_back({offset, offset + 1, ShareRange::kFinished, 0});
  }

  void Acknowledge() {
    if (!held_.empty()) Settle(dice_() % held_.size(), dice_() % 2 == 0);
  }

  void Settle(std::size_t i, bool accept) {
    const int64_t offset = held_[i];
    Job& job = At(offset);
    REQUIRE(partition_.Held(offset, job.holder) == job.deliveries);
    REQUIRE_FALSE(partition_.Held(offset, job.holder + 1).has_value());
    held_.erase(held_.begin() + static_cast<std::ptrdiff_t>(i));
    const ShareHolder holder = std::exchange(job.holder, 0);
    if (!accept && dice_() % 4 == 0) return partition_.Lose(offset, holder);
    if (!accept && dice_() % 2 == 0) {
      partition_.Drop(offset, holder, kRetries);
      job.not_before_ms = now_.log_ms + kRetries.WaitMs(job.deliveries);
      return;
    }
    partition_.Settle(offset);
    REQUIRE_FALSE(partition_.Held(offset, holder).has_value());
    if (accept) {
      partition_.Finish(offset);
      job.is_finished = true;
      changes_.push_back({offset, offset + 1, ShareRange::kFinished, 0});
    } else {
      job.not_before_ms = now_.log_ms + kRetries.WaitMs(job.deliveries);
      partition_.Release(offset, job.not_before_ms);
      changes_.push_back({offset, offset + 1, job.deliveries, job.not_before_ms});
    }
  }

  // Takes a snapshot. Keeps some earlier changes, so that a crash applies them again.
  void Snapshot() {
    snapshot_ = partition_.Unfinished();
    const std::size_t again = dice_() % 10;
    if (changes_.size() > again)
      changes_.erase(changes_.begin(), changes_.end() - static_cast<std::ptrdiff_t>(again));
  }

  void Crash() {
    partition_.Restore(snapshot_);
    std::shuffle(changes_.begin(), changes_.end(), dice_);
    for (const ShareRange& change : changes_) partition_.Apply({change});
    held_.clear();
    for (Job& job : jobs_) {
      job.holder = 0;
      job.not_before_ms = 0;  // a dropped record is redelivered immediately
    }
    Snapshot();
  }

  std::mt19937_64 dice_;
  SharePartition partition_;
  std::vector<Job> jobs_;  // by offset
  std::vector<int64_t> held_;
  std::vector<ShareRange> snapshot_ = Rest(0);
  std::vector<ShareRange> changes_;  // since the snapshot
  ShareHolder last_holder_ = 0;
  LogMoment now_;
};

TEST_CASE("under random worker actions, a job has at most one holder and is finished once",
          "[group][promise:one-worker]") {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    INFO("seed " << seed);
    Work work(seed);
    for (int i = 0; i < 5000; ++i) work.Step();
    work.Finish();
  }
}

TEST_CASE("a job that replicated state marks as finished stays finished whatever its worker does",
          "[group]") {
  SharePartition partition;
  for (int64_t offset = 0; offset < 5; ++offset) partition.Hold(offset, 1, 1);
  for (int64_t offset = 2; offset < 5; ++offset) partition.Settle(offset);
  partition.Apply({{0, 5, ShareRange::kFinished, 0}});
  partition.UndoHold(0);
  partition.Postpone(1, {}, kRetries);
  partition.Release(2, 1000);
  partition.Unsettle(3);
  partition.Finish(4);
  CHECK(partition.Unfinished() == Rest(5));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
