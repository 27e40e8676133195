#include "event_store/reservations.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/checksum.h"
#include "base/no_cancellation.h"
#include "event_store/event_format.h"
#include "eventlog/clock.h"
#include "eventlog/interruptible.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::string_view kReservationKey = "reservation";
constexpr absl::Duration kMinTurn = absl::Milliseconds(100);
constexpr absl::Duration kMaxPause = absl::Milliseconds(100);  // as Interruptible requires
constexpr absl::Duration kMaxMargin = absl::Seconds(10);
constexpr int64_t kRecentRecords = 16'384;  // older reservations are not read

// A reservation's timeout and selectors, or the ticket that is released.
using ReservationRecord =
    std::variant<std::pair<absl::Duration, std::vector<std::vector<uint64_t>>>, Ticket>;

std::vector<uint64_t> HashesOf(const RecordSelector& terms) {
  std::vector<uint64_t> hashes;
  for (const Header& term : terms) {
    hashes.push_back(internal::Hash64(term.value.view(), internal::Hash64(term.key)));
  }
  std::sort(hashes.begin(), hashes.end());
  hashes.erase(std::unique(hashes.begin(), hashes.end()), hashes.end());
  return hashes;
}

std::vector<uint64_t> HashesOf(const NewEvent& event) {
  RecordSelector terms = SelectorOfStream(event.stream);
  terms.push_back({kTypeHeader, event.type});
  for (const std::string& tag : event.tags) terms.push_back({kTagHeader, tag});
  return HashesOf(terms);
}

}  // namespace

Ticket Reservations::Reserve(const std::vector<EventCondition>& conditions,
                             absl::Duration attempt) {
  std::vector<Terms> selectors;
  for (const EventCondition& condition : conditions) {
    for (const RecordSelector& selector : SelectorsOf(condition.fail_if_events_match)) {
      selectors.push_back(HashesOf(selector));
    }
  }
  const auto cache = cache_->Get();
  if (!cache.ok()) return kNoTicket;
  const ReservationRecord record =
      std::pair(kMinTurn + attempt + std::min(3 * attempt, kMaxMargin), std::move(selectors));
  const auto stored = cache->topic.Append(
      {.key = kReservationKey, .value = ToBytes(record), .timestamp = Clock::System()->Now()});
  return stored.ok() ? stored->offset : kNoTicket;
}

void Reservations::Release(Ticket ticket) {
  if (ticket == kNoTicket) return;
  if (const auto cache = cache_->Get(); cache.ok()) {
    cache->topic.Append({kReservationKey, ToBytes(ReservationRecord(ticket))}).IgnoreError();
  }
}

void Reservations::ReleaseIn(WriteBatch* batch, Ticket ticket) {
  if (ticket == kNoTicket) return;
  if (const auto cache = cache_->Get(); cache.ok()) {
    batch->Append(cache->topic, {kReservationKey, ToBytes(ReservationRecord(ticket))});
  }
}

void Reservations::Refresh() {
  int64_t known = 0;
  {
    const internal::MutexLock lock(&mutex_);
    known = read_upto_;
  }
  const auto cache = cache_->Get();
  if (!cache.ok() || cache->watermarks.high_watermark == known) return;
  const int64_t end = cache->watermarks.high_watermark;
  if (end < known) {  // the topic was recreated
    const internal::MutexLock lock(&mutex_);
    active_.clear();
    known = read_upto_ = 0;
  }
  ConsumerRecords records;
  cache->topic.History(kReservationKey, std::max(known, end - kRecentRecords), &records)
      .IgnoreError();
  const internal::MutexLock lock(&mutex_);
  for (const RecordView& stored : records) {
    if (stored.offset() >= read_upto_ && stored.offset() < end) Apply(stored);
  }
  read_upto_ = std::max(read_upto_, end);
}

void Reservations::Apply(const RecordView& stored) {
  auto record = SerdeFor<ReservationRecord>::Deserialize(stored.value());
  if (!record.ok()) return;
  auto* const added = std::get_if<0>(&*record);
  if (added == nullptr) {
    active_.erase(std::get<Ticket>(*record));
    return;
  }
  std::erase_if(active_, [&](const auto& each) { return each.second.expiry < stored.timestamp(); });
  absl::Time expiry = stored.timestamp() + added->first;
  for (const auto& [ticket, earlier] : active_) expiry += earlier.timeout;
  active_[stored.offset()] = {added->first, expiry, std::move(added->second)};
}

void Reservations::AwaitTurn(Ticket ticket, const std::vector<NewEvent>& events) {
  std::vector<Terms> all;
  Await(ticket, [&](const Reservation& other) {
    while (all.size() < events.size()) all.push_back(HashesOf(events[all.size()]));
    return std::any_of(other.selectors.begin(), other.selectors.end(), [&](const Terms& selector) {
      return std::any_of(all.begin(), all.end(), [&](const Terms& terms) {
        return std::includes(terms.begin(), terms.end(), selector.begin(), selector.end());
      });
    });
  });
}

void Reservations::AwaitAll() {
  Await(kNoTicket, [](const Reservation& /*other*/) { return true; });
}

void Reservations::Await(Ticket ticket, absl::FunctionRef<bool(const Reservation&)> blocks) {
  Refresh();
  std::vector<std::pair<Ticket, absl::Duration>> ahead;
  {
    const internal::MutexLock lock(&mutex_);
    for (const auto& [other, reservation] : active_) {
      if (other < ticket && blocks(reservation)) ahead.emplace_back(other, reservation.timeout);
    }
  }
  for (std::size_t i = 0; i < ahead.size(); ++i) {
    AwaitRelease(ahead[i].first, ahead[i].second, ahead.size() - i);
  }
}

void Reservations::AwaitRelease(Ticket other, absl::Duration timeout, std::size_t waiting) {
  const absl::Duration min_pause = absl::Microseconds(100) * waiting;
  for (const absl::Duration start = Clock::System()->Monotonic();; Refresh()) {
    const absl::Duration waited = Clock::System()->Monotonic() - start;
    {
      const internal::MutexLock lock(&mutex_);
      const auto found = active_.find(other);
      if (found == active_.end()) return;
      if (waited >= timeout || Clock::System()->Now() >= found->second.expiry) {
        active_.erase(found);
        return;
      }
    }
    if (internal::IsInterrupted()) return;
    internal::UncancellableSleep(std::min(std::max(min_pause, waited / 8), kMaxPause));
  }
}

}  // namespace eventlog::inline v1::event_store_internal
