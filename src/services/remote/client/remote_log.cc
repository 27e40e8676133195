// Implements Log on a remote log, and OpenRemote.
#include <map>
#include <memory>
#include <utility>

#include "base/callback_scope.h"
#include "base/must_leak.h"
#include "client/producer_state.h"
#include "engine/test_overrides.h"
#include "remote/client/client_work.h"
#include "remote/client/remote_consumer.h"
#include "remote/client/remote_producer.h"
#include "remote/client/remote_topic.h"
#include "remote/client/remote_worker.h"

namespace eventlog::inline v1 {
namespace remote {
namespace {

using absl::Status;
using absl::StatusOr;
using internal::HandleAccess;
using Offsets = std::vector<TopicPartitionOffset>;

class RemoteLog final : public internal::RemoteLogHandle {
 public:
  explicit RemoteLog(std::shared_ptr<Link> link)
      : link_(std::move(link)),
        options_{.memory = link_->facts().is_in_memory,
                 .background_thread = true,
                 .max_write_bytes = link_->facts().max_write_bytes,
                 .max_record_bytes = link_->facts().max_record_bytes,
                 .clock = link_->clock()} {}
  ~RemoteLog() override {
    if (!link_->is_forked()) return;
    internal::Leak(std::move(sender_));
    internal::Leak(std::move(work_));
  }
  RemoteLog(const RemoteLog&) = delete;
  RemoteLog& operator=(const RemoteLog&) = delete;

  // --- Topics and handles
  StatusOr<Topic> OpenTopic(std::string_view name, const TopicOptions& options,
                            bool must_be_new) override {
    EVENTLOG_ASSIGN_OR_RETURN(const TopicFacts facts,
                              must_be_new ? link_->Call<calls::CreateTopic>(name, options)
                                          : link_->Call<calls::OpenTopic>(name, options));
    internal::MutexLock lock(&mutex_);
    std::weak_ptr<internal::TopicState>& known = topics_[facts.ref.name];
    std::shared_ptr<internal::TopicState> state = known.lock();
    if (state == nullptr || TopicIn(state).ref().id != facts.ref.id) {
      const auto work_runner = [link = link_, work = work_] {
        return link->is_forked() ? nullptr : work->runner();
      };
      known = state = std::make_shared<internal::TopicState>(
          facts.ref.name, std::make_shared<RemoteTopic>(link_, facts, work_runner));
    }
    TopicIn(state).Update(facts);
    return HandleAccess::Make<Topic>(std::move(state));
  }
  Status AlterTopic(std::string_view name, const TopicOptions& options,
                    const AlterTopicOptions& how) override {
    EVENTLOG_RETURN_IF_ERROR(link_->Call<calls::AlterTopic>(name, options, how));
    if (const auto state = FindTopic(name)) TopicIn(state).Refresh().IgnoreError();
    return absl::OkStatus();
  }
  Status DeleteTopic(std::string_view name) override {
    EVENTLOG_RETURN_IF_ERROR(link_->Call<calls::DeleteTopic>(name));
    if (const auto state = FindTopic(name)) TopicIn(state).Refresh().IgnoreError();
    return absl::OkStatus();
  }
  StatusOr<TopicDescription> DescribeTopic(std::string_view name) override {
    return link_->Call<calls::DescribeTopic>(name);
  }
  StatusOr<std::vector<std::string>> ListTopics() override {
    return link_->Call<calls::ListTopics>();
  }
  StatusOr<Producer> NewProducer(ProducerOptions options) override {
    EVENTLOG_RETURN_IF_ERROR(link_->Check());
    EVENTLOG_RETURN_IF_ERROR(internal::CheckProducerOptions(options));
    EVENTLOG_RETURN_IF_ERROR(sender_->Start());
    return HandleAccess::MakeOfCluster<Producer>(
        std::make_unique<RemoteProducer>(link_, sender_, std::move(options)));
  }
  StatusOr<Consumer> NewConsumer(ConsumerOptions options) override {
    return RemoteConsumer::Create(link_, std::move(options));
  }
  StatusOr<ShareConsumer> NewShareConsumer(ShareConsumerOptions options) override {
    return NewRemoteWorker(link_, options);
  }
  Status Write(const WriteBatch& batch, std::vector<RecordMetadata>* metadata) override {
    EVENTLOG_RETURN_IF_ERROR(link_->Check());
    if (batch.size() == 0) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(HandleAccess::State(batch)->CheckSize(options_));
    EVENTLOG_ASSIGN_OR_RETURN(const WriteElements write,
                              ElementsFor(*link_, HandleAccess::State(batch).get()));
    const auto record = [&](const auto& result) {
      RecordAccepted(link_.get(), write, result.status());
    };
    EVENTLOG_ASSIGN_OR_RETURN(auto stored, link_->CallAndRecord<calls::Write>(record, write));
    if (metadata != nullptr) *metadata = std::move(stored);
    return absl::OkStatus();
  }

  // --- Groups
  StatusOr<std::vector<std::string>> ListGroups() override {
    return link_->Call<calls::ListGroups>();
  }
  StatusOr<Offsets> CommittedOffsets(std::string_view group) override {
    return link_->Call<calls::CommittedOffsets>(group);
  }
  StatusOr<GroupDescription> DescribeGroup(std::string_view group) override {
    return link_->Call<calls::DescribeGroup>(group);
  }
  Status AlterOffsets(std::string_view group,
                      absl::Span<const TopicPartitionOffset> offsets) override {
    return link_->Call<calls::AlterOffsets>(group, Offsets(offsets.begin(), offsets.end()));
  }
  Status DeleteGroup(std::string_view group) override {
    return link_->Call<calls::DeleteGroup>(group);
  }
  Status HoldRecords(const HoldOptions& options) override {
    return link_->Call<calls::HoldRecords>(options);
  }

  // --- Dead jobs
  StatusOr<std::vector<DeadJob>> ListDeadJobs(const DeadJobsOptions& of, std::size_t limit,
                                              std::string_view after) override {
    return link_->Call<calls::ListDeadJobs>(of, limit, after);
  }
  StatusOr<DeadJob> FindDeadJob(const DeadJobsOptions& of, std::string_view id) override {
    return link_->Call<calls::FindDeadJob>(of, id);
  }
  StatusOr<int64_t> CountDeadJobs(const DeadJobsOptions& of) override {
    return link_->Call<calls::CountDeadJobs>(of);
  }
  Status RetryDeadJobs(const DeadJobsOptions& of, absl::Span<const std::string> ids) override {
    return link_->Call<calls::RetryDeadJobs>(of, calls::Ids(ids.begin(), ids.end()));
  }
  Status DiscardDeadJobs(const DeadJobsOptions& of, absl::Span<const std::string> ids) override {
    return link_->Call<calls::DiscardDeadJobs>(of, calls::Ids(ids.begin(), ids.end()));
  }
  StatusOr<int64_t> PurgeDeadJobs(const DeadJobsOptions& of) override {
    return link_->Call<calls::PurgeDeadJobs>(of);
  }
  StatusOr<RedriveCounts> Redrive(const RedriveOptions& options) override {
    EVENTLOG_ASSIGN_OR_RETURN(const Redriven redriven, link_->Call<calls::RedriveAll>(options));
    for (const auto& [letter, why] : redriven.kept) {
      if (options.on_kept) options.on_kept(letter, why);
    }
    return redriven.counts;
  }

  // --- Runners and views
  StatusOr<std::string> Lineage() override {
    EVENTLOG_RETURN_IF_ERROR(link_->Check());
    return link_->facts().lineage;
  }
  Status AdoptTable(std::string_view name) override { return link_->Call<calls::AdoptTable>(name); }
  StatusOr<bool> IsAdopting(std::string_view name) override {
    return link_->Call<calls::IsAdopting>(name);
  }
  Status EndAdoption(std::string_view name) override {
    return link_->Call<calls::EndAdoption>(name);
  }
  StatusOr<std::vector<RunnerHealth>> DescribeHealth() override {
    return link_->Call<calls::DescribeHealth>();
  }
  Status ReportHealth(const HealthReport& report) override {
    return link_->Call<calls::ReportHealth>(report);
  }
  StatusOr<internal::ViewNotes> ReadViewNotes(std::string_view store,
                                              std::string_view view) override {
    return link_->Call<calls::ReadViewNotes>(store, view);
  }
  Status ChangeViewNotes(std::string_view store, std::string_view view,
                         const internal::ViewNoteChanges& changes) override {
    return link_->Call<calls::ChangeViewNotes>(store, view, changes);
  }

  // --- The whole log
  const LogOptions& options() const override { return options_; }
  std::string PrometheusText() override {
    return link_->Call<calls::PrometheusText>().value_or("");
  }
  Status RunMaintenance(absl::Duration budget) override {
    EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Log::RunMaintenance"));
    return link_->Call<calls::RunMaintenance>(budget);
  }
  Status CheckWritable() override { return link_->Call<calls::CheckWritable>(); }
  Status Backup() override {
    return absl::UnimplementedError(
        "Log::Backup cannot use a remote log; run it on the machine that has the log");
  }
  std::string cluster_id() override { return link_->Check().ok() ? link_->facts().cluster_id : ""; }
  Status Reopen() override {
    EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Log::Reopen"));
    return link_->Call<calls::Reopen>();
  }
  Status Close(absl::Duration timeout) override {
    if (link_->is_forked()) return link_->Check();
    EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Log::Close"));
    work_->Interrupt();
    sender_->Stop();
    EVENTLOG_RETURN_IF_ERROR(link_->Close(timeout));
    work_->Stop();
    if (const auto after_close = internal::test_overrides.after_close) after_close(this);
    return absl::OkStatus();
  }

 private:
  static const RemoteTopic& TopicIn(const std::shared_ptr<internal::TopicState>& state) {
    return static_cast<const RemoteTopic&>(*state->cluster());
  }
  std::shared_ptr<internal::TopicState> FindTopic(std::string_view name) {
    internal::MutexLock lock(&mutex_);
    const auto found = topics_.find(name);
    return found == topics_.end() ? nullptr : found->second.lock();
  }

  const std::shared_ptr<Link> link_;
  const LogOptions options_;
  std::shared_ptr<RemoteSender> sender_ = std::make_shared<RemoteSender>(link_);
  std::shared_ptr<ClientWork> work_ = std::make_shared<ClientWork>(options_);
  internal::Mutex mutex_;
  // The handles of one topic share its state.
  std::map<std::string, std::weak_ptr<internal::TopicState>, std::less<>> topics_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace remote

absl::StatusOr<Log> OpenRemote(const RemoteOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(auto link, remote::Link::Open(options));
  return internal::HandleAccess::MakeOfCluster<Log>(
      std::make_shared<remote::RemoteLog>(std::move(link)));
}

}  // namespace eventlog::inline v1
