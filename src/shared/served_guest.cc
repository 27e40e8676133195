#include "shared/served_guest.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/error.h"
#include "engine/topic_state.h"
#include "format/records_access.h"
#include "shared/held_jobs.h"

namespace eventlog::inline v1::internal::shared {
namespace {

// The partitions of `all` that `others` lacks.
std::vector<TopicPartition> Without(const std::vector<TakenPartition>& all,
                                    const std::vector<TakenPartition>& others) {
  std::set<std::pair<int32_t, int32_t>> known;
  for (const TakenPartition& each : others) known.emplace(each.topic_id, each.partition.partition);
  std::vector<TopicPartition> rest;
  for (const TakenPartition& each : all) {
    if (!known.contains({each.topic_id, each.partition.partition})) rest.push_back(each.partition);
  }
  return rest;
}

GuestJob JobOf(const RecordView& view, const HeldRecord& held, int32_t deliveries) {
  GuestJob job = {*held.topic->name(), held.topic->id(),    view.partition(),
                  view.offset(),       view.leader_epoch(), RecordsAccess::TimestampMs(view),
                  held.holder,         deliveries};
  const ProducerRecord record = view;
  job.record.resize(EncodedRecordBytes(record, 0, 0));
  EncodeRecord(job.record.data(), record, 0, 0);
  return job;
}

}  // namespace

ServedGuest::ServedGuest(Engine* engine, Event* wake, Hello hello, bool keeps_partitions)
    : engine_(engine), wake_(wake) {
  SetSeats(std::move(hello.seats));
  for (auto& [id, seat] : seats_) {
    if (seat.member != nullptr && keeps_partitions) seat.member->Claim(seat.state.member->owned);
  }
  for (const Holding& holding : hello.holdings) {
    auto queue = ClaimJobs(holding, engine_);
    if (!queue.ok()) continue;
    Held& held = held_[holding.holder] = {*std::move(queue), holding.retries};
    for (const Holding::Job& job : holding.jobs) held.offsets.push_back(job.offset);
  }
}

ServedGuest::~ServedGuest() {
  StopListening();
  for (const auto& [holder, held] : held_) Free(holder, held, /*has_failed=*/false);
}

void ServedGuest::Take(Report report) {
  is_listening_ = true;
  report_ = std::max(report_, report.number);
  for (const ShareHolder holder : report.let_go) {
    const auto held = held_.extract(holder);
    if (!held.empty()) Free(holder, held.mapped(), /*has_failed=*/true);
  }
  for (const int64_t take : report.abandoned) {
    std::erase_if(held_, [take](const auto& entry) {
      if (entry.second.take == take) Free(entry.first, entry.second, /*has_failed=*/false);
      return entry.second.take == take;
    });
  }
  if (report.seats.has_value()) SetSeats(*std::move(report.seats));
}

// --- Seats

void ServedGuest::SetSeats(std::vector<SeatState> states) {
  StopListening();
  ForgetAcknowledged();  // a queue that nobody uses can be forgotten when its consumer leaves
  std::map<int64_t, Seat> before = std::exchange(seats_, {});
  for (SeatState& state : states) {
    Seat& seat = seats_[state.id];
    const auto known = before.extract(state.id);
    // What a seat is never changes.
    if (!known.empty() && known.mapped().state.member.has_value() == state.member.has_value()) {
      seat = std::move(known.mapped());
    }
    seat.state = std::move(state);
    seat.has_reported = true;
    if (seat.member == nullptr || !seat.state.member.has_value()) continue;
    seat.member->SetAssignment(seat.state.partitions);
    seat.member->NotePolled(seat.state.member->last_poll_ms);
  }
  before.clear();  // before others join their groups
  JoinAll();
  FindWatched();
}

void ServedGuest::JoinAll() {
  for (auto& [id, seat] : seats_) {
    if (seat.has_joined || (seat.state.is_new && engine_->shares()->is_held())) continue;
    StopListening();
    seat.has_joined = true;
    engine_->LookAtTopics().IgnoreError();  // no error in an owner
    if (seat.state.member.has_value()) {
      seat.refusal = JoinGroup(*seat.state.member, &seat);
    } else if (seat.state.worker.has_value()) {
      // The pointer does not keep the engine, which keeps this object.
      auto worker =
          ShareConsumerState::Create({std::shared_ptr<Engine>(), engine_}, *seat.state.worker);
      seat.refusal = worker.status();
      if (worker.ok()) seat.worker = *std::move(worker);
    }
  }
}

absl::Status ServedGuest::JoinGroup(const MemberState& state, Seat* seat) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(state.group));
  EVENTLOG_RETURN_IF_ERROR(engine_->shares()->CheckHasOffsets(state.group));
  const Subscription subscription(state.topics);
  EVENTLOG_RETURN_IF_ERROR(subscription.Check());
  for (const TopicRef& topic : state.named) {
    EVENTLOG_RETURN_IF_ERROR(engine_->topics().Find(topic.name, topic.id).status());
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      auto member, engine_->memberships()->JoinWhenFree(state.group, state.assignor, state.id));
  if (!state.topics.empty()) {
    EVENTLOG_RETURN_IF_ERROR(engine_->topics().Subscribe(member.get(), subscription).status());
  }
  engine_->groups()->NoteMember();
  member->SetAssignment(seat->state.partitions);
  member->NotePolled(state.last_poll_ms);
  seat->member = std::move(member);
  return absl::OkStatus();
}

void ServedGuest::FindWatched() {
  std::map<const Partition*, Watched> before = std::exchange(watched_, {});
  for (const auto& [id, seat] : seats_) {
    for (const auto& [name, number] : seat.state.partitions) {
      const auto topic = engine_->topics().Find(name);
      if (!topic.ok() || !(*topic)->FindPartition(number).ok()) continue;
      const std::shared_ptr<Partition>& partition = (*topic)->partition(number);
      auto known = before.extract(partition.get());
      watched_.emplace(partition.get(), known.empty() ? Watched{partition} : known.mapped());
    }
  }
}

// --- News

// Only while the guest listens, so that appends pay nothing for one that is busy with the last
// news.
void ServedGuest::Listen() {
  if (registration_.has_value()) return;
  std::vector<WaitSet*> sets = {engine_->guests()};
  for (const auto& [key, watched] : watched_) sets.push_back(watched.partition->waiters());
  for (const auto& [id, seat] : seats_) {
    if (seat.member != nullptr) sets.push_back(seat.member->waiters());
    if (seat.worker == nullptr || !seat.waits_for_jobs) continue;
    worker_registrations_.push_back(seat.worker->Watch(wake_));
  }
  registration_.emplace(wake_, std::move(sets));
}

void ServedGuest::StopListening() {
  registration_.reset();
  worker_registrations_.clear();
}

std::optional<News> ServedGuest::TakeNews() {
  if (!is_listening_) return std::nullopt;
  JoinAll();
  Listen();  // before it looks, so that it misses nothing
  News news = {report_, engine_->health().Check()};
  const int64_t topics = engine_->topics().changes();
  bool has_any = std::exchange(told_topics_, topics) != topics || news.report != told_.report ||
                 news.health.ok() != told_.health.ok();
  for (auto& [key, watched] : watched_) {
    const int64_t end = watched.partition->high_watermark();
    has_any = std::exchange(watched.told_end, end) != end || has_any;
  }
  told_ = news;
  for (auto& [id, seat] : seats_) {
    if (auto of_seat = NewsOf(&seat)) news.seats.push_back(*std::move(of_seat));
  }
  if (!has_any && news.seats.empty()) return std::nullopt;
  if (!news.seats.empty()) {
    const auto offsets = engine_->topics().Find(kConsumerOffsetsTopic);
    news.offsets_end = offsets.ok() ? (*offsets)->partition(0)->high_watermark() : 0;
  }
  is_listening_ = false;
  StopListening();
  return news;
}

std::optional<SeatNews> ServedGuest::NewsOf(Seat* seat) {
  if (!seat->has_joined) return std::nullopt;
  SeatNews news = {seat->state.id, seat->refusal};
  const bool is_first = !std::exchange(seat->is_told, true);
  if (seat->member != nullptr) {
    news.change = ChangeOf(seat);
    // A new member has to see the commits of the last one, whatever it reads.
    if (is_first && seat->state.is_new && !news.change.has_value()) news.change.emplace();
    if (news.change.has_value()) ++seat->changes;
  }
  if (seat->worker != nullptr && seat->waits_for_jobs) {
    news.has_jobs = seat->worker->has_news();
    seat->waits_for_jobs = !news.has_jobs;
  }
  return is_first || news.change.has_value() || news.has_jobs ? std::optional(news) : std::nullopt;
}

// A member is told one change at a time. When it has followed that, it lacks what it has released.
std::optional<GroupChange> ServedGuest::ChangeOf(Seat* seat) {
  const MemberState& state = *seat->state.member;
  Membership* const member = seat->member.get();
  if (state.topics.empty() || state.changes != seat->changes || !state.has_followed) {
    return std::nullopt;
  }
  if (!std::exchange(seat->has_reported, false) && !member->has_news()) return std::nullopt;
  const std::vector<TakenPartition> owned = member->Owned();
  GroupChange change = {.revoked = Without(state.owned, owned)};  // it has claimed these in vain
  if (!change.revoked.empty()) return change;
  std::vector<TopicPartitionOffset> begins;
  for (const auto& [partition, topic_id, begin] : state.owned) {
    begins.push_back({partition.topic, partition.partition, begin});
  }
  member->SetBegin(begins);
  change = member->Follow(Without(owned, state.owned));
  if (change.revoked.empty() && change.taken.empty()) return std::nullopt;
  return change;
}

absl::Duration ServedGuest::UntilDue() const {
  absl::Duration until = absl::InfiniteDuration();
  for (const auto& [id, seat] : seats_) {
    if (!is_listening_ || seat.worker == nullptr || !seat.waits_for_jobs) continue;
    until = std::min(until, seat.worker->UntilDue());
  }
  return until;
}

// --- Jobs

Answer ServedGuest::TakeJobs(const shared::TakeJobs& request) {
  Answer answer;
  const auto found = seats_.find(request.seat);
  if (found == seats_.end() || found->second.worker == nullptr) return answer;
  Seat& seat = found->second;
  ForgetAcknowledged();
  ConsumerRecords records;
  answer.status = seat.worker->Poll(absl::ZeroDuration(), &records);
  std::map<int64_t, int32_t> deliveries;  // by offset, of the last hold
  for (const RecordView& view : records) {
    const ShareHold* const hold = ShareHold::Of(view);
    const HeldRecord job = hold->At(view.offset());
    for (const ShareRange& range : hold->HandOver()) deliveries[range.begin] = range.deliveries;
    Held& held =
        held_.try_emplace(job.holder, Held{job.queue, seat.worker->retries(), {}, request.number})
            .first->second;
    held.offsets.push_back(view.offset());
    answer.jobs.push_back(JobOf(view, job, deliveries[view.offset()]));
  }
  answer.has_more = !answer.status.ok() || seat.worker->has_news();
  if (std::exchange(seat.waits_for_jobs, !answer.has_more) != !answer.has_more) {
    StopListening();
    wake_->Set();
  }
  return answer;
}

void ServedGuest::ForgetAcknowledged() {
  std::erase_if(held_, [](auto& entry) {
    const auto& [holder, held] = entry;
    ShareQueue* const queue = held.queue.get();
    MutexLock lock(&queue->mutex);
    for (const int64_t offset : held.offsets) {
      if (queue->records.Held(offset, holder).has_value()) return false;
    }
    return true;
  });
}

void ServedGuest::Free(ShareHolder holder, const Held& held, bool has_failed) {
  ShareQueue* const queue = held.queue.get();
  Wakeups wakeups;
  MutexLock lock(&queue->mutex);
  for (const int64_t offset : held.offsets) {
    queue->records.Drop(offset, holder, has_failed ? held.retries : ShareRetries{.backoff_ms = 0});
    queue->before.Drop(offset, holder, held.retries);
  }
  queue->waiters.NotifyLocked(&wakeups);
}

}  // namespace eventlog::inline v1::internal::shared
