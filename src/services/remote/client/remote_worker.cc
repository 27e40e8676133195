#include "remote/client/remote_worker.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

#include "client/handle_access.h"
#include "client/share_consumer_state.h"
#include "engine/call.h"

namespace eventlog::inline v1::remote {
namespace {

class RemoteHold final : public internal::ShareHold {
 public:
  RemoteHold(std::shared_ptr<Link> link,
             std::shared_ptr<const internal::ShareConsumerState> consumer, Holding holding)
      : link_(std::move(link)), consumer_(std::move(consumer)), holding_(std::move(holding)) {}
  ~RemoteHold() override {
    if (link_->is_forked() || consumer_->IsInCall()) return;
    if (link_->handles().LetGo(holding_.holder)) link_->SendReleases(/*waits=*/false);
  }
  RemoteHold(const RemoteHold&) = delete;
  RemoteHold& operator=(const RemoteHold&) = delete;

  const internal::ShareConsumerState* consumer() const override { return consumer_.get(); }
  internal::HeldRecord At(int64_t offset) const override {
    return {.offset = offset, .holder = holding_.holder};
  }
  int32_t DeliveriesOf(int64_t offset) const override {
    const auto job = std::ranges::lower_bound(holding_.jobs, offset, {}, &Holding::Job::offset);
    return job == holding_.jobs.end() || job->offset != offset ? 0 : job->deliveries;
  }

 private:
  const std::shared_ptr<Link> link_;
  const std::shared_ptr<const internal::ShareConsumerState> consumer_;
  const Holding holding_;
};

class RemoteWorker final : public internal::ShareConsumerState,
                           public std::enable_shared_from_this<RemoteWorker> {
 public:
  explicit RemoteWorker(std::shared_ptr<Link> link)
      : link_(std::move(link)), id_(link_->handles().NewId(ready_)) {}

  absl::Status Join(const ShareConsumerOptions& options) {
    const auto record = [&](const absl::Status& result) {
      if (result.ok()) link_->handles().AddWorker(id_, options);
    };
    absl::Status joined = link_->CallAndRecord<calls::NewWorker>(record, id_, options);
    if (!joined.ok()) link_->handles().Remove(id_);
    return joined;
  }

  absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) override {
    records->Clear();
    const absl::Duration deadline = MonotonicNow() + timeout;
    for (bool asks = true;; asks = asks || ready_->Take(deadline - MonotonicNow())) {
      EVENTLOG_RETURN_IF_ERROR(link_->Check());
      if (is_closed_.load()) return internal::ClosedError("the consumer");
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_session,
                                asks ? link_->AwaitSession(deadline) : false);
      if (has_session) EVENTLOG_RETURN_IF_ERROR(Take(records));
      asks = asks && !has_session;
      if (records->empty() && MonotonicNow() < deadline) continue;
      if (asks) ready_->Set();  // for another thread
      return absl::OkStatus();
    }
  }
  absl::StatusOr<int> ReadyFd() override {
    EVENTLOG_RETURN_IF_ERROR(link_->Check());
    return ready_->Descriptor();
  }

  absl::Status Accept(const RecordView& record) override {
    return Acknowledge<calls::AcceptJob>(record);
  }
  absl::Status Release(const RecordView& record, absl::Duration delay) override {
    return Acknowledge<calls::ReleaseJob>(record, delay);
  }
  absl::Status Reject(const RecordView& record, const internal::Rejection& why) override {
    constexpr std::size_t kMoreThanStored = 64 << 10;
    return Acknowledge<calls::RejectJob>(record, why.reason.substr(0, kMoreThanStored),
                                         why.details.substr(0, kMoreThanStored));
  }
  absl::Status GiveBack(const RecordView& record, absl::Duration delay) override {
    return Acknowledge<calls::GiveBackJob>(record, delay);
  }
  absl::Status Exempt(const RecordView& record) override {
    return link_->Call<calls::ExemptJob>(id_, JobOf(record));
  }

  void Close() override {
    is_closed_.store(true);
    if (!link_->is_forked()) ready_->SetForGood();
  }
  void Dispose() override {
    if (link_->is_forked()) return;
    Close();
    ready_->CloseDescriptor();
    link_->handles().Remove(id_);
    link_->SendReleases(/*waits=*/true);
  }
  bool IsInCall() const override {
    return internal::CallMark::IsInside(&internal::CallMark::kCluster);
  }

 private:
  absl::Status Take(ConsumerRecords* records) {
    records->Clear();
    ready_->Clear();
    const auto record = [this](const absl::StatusOr<Jobs>& taken) {
      if (taken.ok()) link_->handles().AddJobs(taken->holdings);
    };
    absl::StatusOr<Jobs> jobs = link_->CallAndRecord<calls::TakeJobs>(record, id_);
    if (!jobs.ok() || jobs->has_updates) ready_->Set();
    if (ReasonOf(jobs.status()) == ErrorReason::kTimedOut) return absl::OkStatus();
    if (!jobs.ok()) EVENTLOG_RETURN_IF_ERROR(link_->handles().FailureOf(id_));
    EVENTLOG_RETURN_IF_ERROR(jobs);
    EVENTLOG_RETURN_IF_ERROR(jobs->status);
    std::map<ShareHolder, const internal::ShareHold*> holds;
    for (Holding& holding : jobs->holdings) {
      const ShareHolder holder = holding.holder;
      auto hold = std::make_shared<const RemoteHold>(link_, shared_from_this(), std::move(holding));
      holds[holder] = hold.get();
      internal::ConsumerRecordsAccess::pins(records)->Pin(std::move(hold));
    }
    return Fill(std::move(jobs->records), records,
                [&](ShareHolder holder) { return holds[holder]; });
  }

  JobRef JobOf(const RecordView& record) const {
    const internal::HeldRecord held = internal::ShareHold::HeldBy(this, record);
    return {held.holder, held.offset};
  }
  template <auto kCall, typename... Arguments>
  absl::Status Acknowledge(const RecordView& record, const Arguments&... arguments) {
    const JobRef job = JobOf(record);
    const auto forget = [&](const absl::Status& done) {
      if (done.ok()) link_->handles().ForgetJob(job);
    };
    return link_->CallAndRecord<kCall>(forget, id_, job, arguments...);
  }

  const std::shared_ptr<Link> link_;
  const std::shared_ptr<ReadySignal> ready_ = std::make_shared<ReadySignal>();
  const HandleId id_;
  std::atomic<bool> is_closed_ = false;
};

}  // namespace

absl::StatusOr<ShareConsumer> NewRemoteWorker(std::shared_ptr<Link> link,
                                              const ShareConsumerOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(link->Check());
  auto worker = std::make_shared<RemoteWorker>(std::move(link));
  EVENTLOG_RETURN_IF_ERROR(worker->Join(options));
  return internal::HandleAccess::Make<ShareConsumer>(std::move(worker));
}

}  // namespace eventlog::inline v1::remote
