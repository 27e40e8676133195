#include "remote/client/remote_consumer.h"

#include <algorithm>
#include <utility>

#include "client/consumer_state.h"
#include "client/handle_access.h"

namespace eventlog::inline v1::remote {

using internal::ConsumerRecordsAccess;

absl::StatusOr<Consumer> RemoteConsumer::Create(std::shared_ptr<Link> link,
                                                ConsumerOptions options) {
  EVENTLOG_RETURN_IF_ERROR(link->Check());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckConsumerOptions(options));
  auto consumer = std::make_unique<RemoteConsumer>(std::move(link), options);
  options.filter = nullptr;
  EVENTLOG_RETURN_IF_ERROR(consumer->Join({.options = std::move(options)}));
  return internal::HandleAccess::MakeOfCluster<Consumer>(std::move(consumer));
}

RemoteConsumer::~RemoteConsumer() { Close().IgnoreError(); }

absl::Status RemoteConsumer::CheckOpen() const {
  return id_ == 0 ? internal::ClosedError("the consumer") : link_->Check();
}

absl::Status RemoteConsumer::Join(ConsumerImage image) {
  image.id = link_->handles().NewId(ready_);
  const auto record = [&](absl::StatusOr<ConsumerReply>& reply) {
    if (!reply.ok()) return;
    member_ = reply->member;
    link_->handles().AddConsumer({image.id, image.options, member_});
    link_->handles().Remove(std::exchange(id_, image.id));
    Record(id_, &reply);
  };
  const auto joined = link_->CallAndRecord<calls::NewConsumer>(record, image);
  if (id_ != image.id) link_->handles().Remove(image.id);
  EVENTLOG_RETURN_IF_ERROR(joined);
  is_uncommitted_ = true;
  next_commit_ = MonotonicNow() + options_.auto_commit_interval;
  return absl::OkStatus();
}

void RemoteConsumer::Record(HandleId id, absl::StatusOr<ConsumerReply>* reply) {
  if (!reply->ok()) return;
  if (!member_.member_id.empty()) member_.generation = (*reply)->member.generation;
  if ((*reply)->has_updates) ready_->Set();
  if (link_->handles().Update(id, **reply)) return;
  *reply = internal::Corrupt("the server's response", "the consumer's partitions do not match");
}

template <auto kCall, typename... Arguments>
absl::StatusOr<ConsumerReply> RemoteConsumer::Call(const Arguments&... arguments) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  ready_->Clear();
  absl::StatusOr<ConsumerReply> reply = link_->CallAndRecord<kCall>(
      [this](absl::StatusOr<ConsumerReply>& result) { Record(id_, &result); }, id_, arguments...);
  if (!reply.ok() || is_woken_.load()) ready_->Set();
  if (!reply.ok()) EVENTLOG_RETURN_IF_ERROR(link_->handles().FailureOf(id_));
  if (reply.ok()) EVENTLOG_RETURN_IF_ERROR(reply->status);
  return reply;
}

// --- Polling

absl::Status RemoteConsumer::Poll(absl::Duration timeout, ConsumerRecords* records) {
  records->Clear();
  const absl::Duration deadline = MonotonicNow() + timeout;
  must_fetch_ = true;
  for (bool ends = false;;) {
    if (absl::Status polled = PollStep(deadline, records, &ends); !polled.ok()) {
      records->Clear();
      return polled;
    }
    const absl::Duration now = MonotonicNow();
    if (ends || deadline <= now) return absl::OkStatus();
    const absl::Duration end = has_to_commit() ? std::min(deadline, next_commit_) : deadline;
    must_fetch_ = must_fetch_ || ready_->Take(end - now);
  }
}

absl::Status RemoteConsumer::PollStep(absl::Duration deadline, ConsumerRecords* records,
                                      bool* ends) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (is_woken_.exchange(false)) {
    ready_->Set();  // it may also stand for records
    return internal::MakeError(ErrorReason::kWokenUp, "the consumer was woken up");
  }
  const absl::Status failure = link_->handles().FailureOf(id_);
  if (!failure.ok() && ReasonOf(failure) != ErrorReason::kGroupActive) return failure;
  if (!failure.ok()) EVENTLOG_RETURN_IF_ERROR(RecoverGroup(records, ends));
  if (*ends) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_session, link_->AwaitSession(deadline));
  must_fetch_ = must_fetch_ || !has_session;
  if (!has_session) return absl::OkStatus();
  if (!failure.ok()) return Rejoin();
  absl::Status status;
  if (has_to_commit() && next_commit_ <= MonotonicNow()) {
    next_commit_ = MonotonicNow() + options_.auto_commit_interval;
    status = CommitPositions();
  }
  if (status.ok() && must_fetch_) status = Fetch(records, ends);
  // The next step handles an outage or a lost group.
  const bool is_passing =
      !status.ok() && (ReasonOf(status) == ErrorReason::kTimedOut ||
                       ReasonOf(CheckMembership()) == ErrorReason::kGroupActive);
  must_fetch_ = must_fetch_ || is_passing;
  return is_passing ? absl::OkStatus() : status;
}

absl::Status RemoteConsumer::Fetch(ConsumerRecords* records, bool* ends) {
  records->Clear();
  EVENTLOG_ASSIGN_OR_RETURN(ConsumerReply reply, Call<calls::Poll>());
  must_fetch_ = false;
  EVENTLOG_RETURN_IF_ERROR(Fill(std::move(reply.records), records));
  const bool is_at_until = options_.until.has_value() && records->caught_up() &&
                           (!options_.topics.empty() || reply.places > 0);
  *ends = !records->empty() || !records->revoked().empty() || is_at_until;
  // The revoked partitions are released by the next poll.
  if (!records->revoked().empty() && has_to_commit()) CommitPositions().IgnoreError();
  is_uncommitted_ = is_uncommitted_ || !records->empty();
  if (options_.filter == nullptr) return absl::OkStatus();
  std::erase_if(*ConsumerRecordsAccess::records(records),
                [this](const RecordView& record) { return !options_.filter(record); });
  ConsumerRecordsAccess::Finish(records, records->caught_up());
  return absl::OkStatus();
}

// As in ConsumerState, one poll reports the partitions as revoked, and the next one rejoins.
absl::Status RemoteConsumer::RecoverGroup(ConsumerRecords* records, bool* ends) {
  EVENTLOG_RETURN_IF_ERROR(replaced_);
  const std::vector<ConsumerPlace> places = link_->handles().ImageOf(id_).places;
  if (options_.assignor == Assignor::kExclusive &&
      std::ranges::any_of(places, &ConsumerPlace::is_sought)) {
    return internal::Annotate(LostGroup(options_.group),
                              "cannot resume at a position that the application has set; create a "
                              "new consumer, or call Rejoin and Seek");
  }
  must_fetch_ = true;
  *ends = !places.empty() && !std::exchange(has_reported_loss_, true);
  if (*ends) ConsumerRecordsAccess::SetRevoked(records, Assignment());
  return absl::OkStatus();
}

void RemoteConsumer::Wakeup() {
  if (link_->is_forked()) return;
  is_woken_.store(true);
  ready_->Set();
}

absl::StatusOr<int> RemoteConsumer::ReadyFd() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  return ready_->Descriptor();
}

// --- The group

absl::Status RemoteConsumer::CommitPositions() {
  EVENTLOG_RETURN_IF_ERROR(Call<calls::CommitPositions>());
  is_uncommitted_ = false;
  return absl::OkStatus();
}

absl::Status RemoteConsumer::Commit(absl::Span<const TopicPartitionOffset> offsets) {
  return Call<calls::Commit>(std::vector(offsets.begin(), offsets.end())).status();
}

absl::StatusOr<std::vector<TopicPartitionOffset>> RemoteConsumer::Committed() {
  EVENTLOG_ASSIGN_OR_RETURN(ConsumerReply reply, Call<calls::Committed>());
  return std::move(reply.offsets);
}

absl::Status RemoteConsumer::CheckMembership() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (options_.group.empty()) return absl::OkStatus();
  // The keeper fails the consumer before it begins a new lease, so read the lease first.
  return link_->has_lease() ? link_->handles().FailureOf(id_) : LostGroup(options_.group);
}

absl::Status RemoteConsumer::Rejoin() {
  if (absl::Status kept = CheckMembership(); ReasonOf(kept) != ErrorReason::kGroupActive)
    return kept;
  ConsumerImage image = link_->handles().ImageOf(id_);
  if (options_.topics.empty()) image.options.assignment = Assignment();
  absl::Status joined = Join(std::move(image));
  if (ReasonOf(joined) == ErrorReason::kGroupActive) replaced_ = joined;
  EVENTLOG_RETURN_IF_ERROR(joined);
  has_reported_loss_ = false;
  replaced_ = absl::OkStatus();
  return absl::OkStatus();
}

// --- Positions and partitions

absl::Status RemoteConsumer::SeekAll(const OffsetSpec& to) {
  EVENTLOG_RETURN_IF_ERROR(Call<calls::SeekAll>(to));
  is_uncommitted_ = true;
  return absl::OkStatus();
}

absl::Status RemoteConsumer::Seek(const TopicPartition& partition, const OffsetSpec& to) {
  EVENTLOG_RETURN_IF_ERROR(Call<calls::Seek>(partition, to));
  is_uncommitted_ = true;
  return absl::OkStatus();
}

absl::Status RemoteConsumer::SeekTo(absl::Span<const TopicPartitionOffset> offsets) {
  EVENTLOG_RETURN_IF_ERROR(Call<calls::SeekTo>(std::vector(offsets.begin(), offsets.end())));
  is_uncommitted_ = true;
  return absl::OkStatus();
}

absl::StatusOr<int64_t> RemoteConsumer::Position(const TopicPartition& partition) {
  EVENTLOG_ASSIGN_OR_RETURN(const ConsumerReply reply, Call<calls::Position>(partition));
  return reply.number;
}

absl::StatusOr<std::vector<TopicPartitionOffset>> RemoteConsumer::ListOffsets(
    const OffsetSpec& spec) {
  EVENTLOG_ASSIGN_OR_RETURN(ConsumerReply reply, Call<calls::ResolveOffsets>(spec));
  return std::move(reply.offsets);
}

absl::StatusOr<int64_t> RemoteConsumer::Lag() {
  EVENTLOG_ASSIGN_OR_RETURN(const ConsumerReply reply, Call<calls::Lag>());
  return reply.number;
}

absl::Status RemoteConsumer::Assign(std::vector<TopicPartition> partitions) {
  if (has_to_commit() && options_.topics.empty()) EVENTLOG_RETURN_IF_ERROR(CommitPositions());
  EVENTLOG_RETURN_IF_ERROR(Call<calls::Assign>(partitions));
  is_uncommitted_ = true;
  return absl::OkStatus();
}

std::vector<TopicPartition> RemoteConsumer::Assignment() {
  std::vector<TopicPartition> partitions;
  if (id_ == 0 || link_->is_forked()) return partitions;
  for (ConsumerPlace& place : link_->handles().ImageOf(id_).places) {
    partitions.push_back(std::move(place.partition));
  }
  return partitions;
}

absl::Status RemoteConsumer::SetPaused(absl::Span<const TopicPartition> partitions, bool paused) {
  return Call<calls::SetPaused>(std::vector(partitions.begin(), partitions.end()), paused).status();
}

absl::Status RemoteConsumer::Close() {
  if (id_ == 0) return absl::OkStatus();
  if (link_->is_forked()) return link_->Check();
  absl::Status committed = has_to_commit() ? CommitPositions() : absl::OkStatus();
  ready_->CloseDescriptor();
  link_->handles().Remove(std::exchange(id_, 0));
  link_->SendReleases(/*waits=*/!options_.group.empty());
  return ReasonOf(committed) == ErrorReason::kClosed ? absl::OkStatus() : committed;
}

}  // namespace eventlog::inline v1::remote
