// The calls that a LogServer executes. Each is a function of the server, which the client names as
// a template argument. A call is encoded as the client's Releases, its index in AllCalls and its
// arguments; its result is the function's result. Unless noted, a call runs the public method of
// the same name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "engine/append/record_check.h"
#include "eventlog/managed_topic.h"
#include "remote/protocol/fields.h"
#include "remote/protocol/record_runs.h"
#include "remote/protocol/write_elements.h"

namespace eventlog::inline v1::remote {

class ServedSession;
using internal::ConsumerPlace;
using internal::multiprocess::Holding;

struct TopicFacts {
  TopicRef ref = {};
  std::string topic_id = {};  // as in TopicDescription
  int32_t partitions = 0;
  internal::KeyRules key_rules = 0;
};
struct SendResults {
  std::vector<absl::StatusOr<RecordMetadata>> records = {};
  std::vector<TopicFacts> topics = {};  // those that still exist
};
struct SelectedRecords {
  RecordRuns records = {};
  int64_t begin = 0;  // as in ManagedRead, after the read
  int64_t end = 0;
};

// All that another server needs to continue a consumer.
struct ConsumerImage {
  HandleId id = 0;
  ConsumerOptions options = {};
  ConsumerGroupMetadata member = {};  // as the application knows it
  std::vector<ConsumerPlace> places = {};
};
// A call of a consumer may change it even if it fails.
struct ConsumerReply {
  absl::Status status = {};
  RecordRuns records = {};
  std::vector<TopicPartitionOffset> offsets = {};
  int64_t number = 0;
  ConsumerGroupMetadata member = {};
  uint64_t places = 0;
  std::vector<std::pair<uint64_t, ConsumerPlace>> changed_places = {};  // by index
  bool has_updates = false;  // otherwise a Watch reports when it has
};
struct Jobs {
  absl::Status status = {};
  RecordRuns records = {};
  std::vector<Holding> holdings = {};
  bool has_updates = false;  // as in ConsumerReply
};
struct Redriven {
  absl::StatusOr<RedriveCounts> counts = RedriveCounts();
  std::vector<std::pair<TopicPartitionOffset, absl::Status>> kept = {};
};

// What a client had in its previous session.
struct ClientImage {
  std::vector<ConsumerImage> consumers = {};
  std::vector<std::pair<HandleId, ShareConsumerOptions>> workers = {};
  std::vector<Holding> holdings = {};
  std::vector<ConsumerGroupMetadata> revoked = {};  // of consumers that have lost their groups
};
// The consumers and share consumers that cannot continue.
using Failures = std::vector<std::pair<HandleId, absl::Status>>;

inline auto FieldsOf(Wire, TopicFacts& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, SendResults& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, SelectedRecords& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, ConsumerImage& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, ConsumerReply& m) { return AllFields<8>(m); }
inline auto FieldsOf(Wire, Jobs& m) { return AllFields<4>(m); }
inline auto FieldsOf(Wire, Redriven& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, ClientImage& m) { return AllFields<4>(m); }

namespace calls {

using absl::Status;
using absl::StatusOr;
using Session = ServedSession&;
using Name = std::string_view;
using Offsets = std::vector<TopicPartitionOffset>;
using Partitions = std::vector<TopicPartition>;
using Ids = std::vector<std::string>;
using Selectors = std::vector<RecordSelector>;

// --- topic_calls.cc
StatusOr<TopicFacts> OpenTopic(Session session, Name name, const TopicOptions& options);
StatusOr<TopicFacts> CreateTopic(Session session, Name name, const TopicOptions& options);
StatusOr<TopicFacts> RefreshTopic(Session session, const TopicRef& topic);
Status AlterTopic(Session session, Name name, const TopicOptions& options,
                  const AlterTopicOptions& how);
Status DeleteTopic(Session session, Name name);
StatusOr<TopicDescription> DescribeTopic(Session session, Name name);
StatusOr<std::vector<std::string>> ListTopics(Session session);
StatusOr<RecordMetadata> Append(Session session, const TopicRef& topic,
                                const ProducerRecord& record);
StatusOr<std::vector<RecordMetadata>> AppendAll(Session session, const TopicRef& topic,
                                                const std::vector<ProducerRecord>& records);
StatusOr<SendResults> SendAll(Session session, const WriteElements& records);  // with a Producer
StatusOr<std::vector<RecordMetadata>> Write(Session session, const WriteElements& write);
StatusOr<Record> Latest(Session session, const TopicRef& topic, BytesView key);
StatusOr<RecordRuns> History(Session session, const TopicRef& topic, BytesView key, int64_t from);
StatusOr<Watermarks> GetWatermarks(Session session, const TopicRef& topic, int32_t partition);
StatusOr<Offsets> ListOffsets(Session session, const TopicRef& topic, const OffsetSpec& spec);
Status DeleteRecords(Session session, const TopicRef& topic, int32_t partition, int64_t offset);
Status Compact(Session session, const TopicRef& topic);
StatusOr<SelectedRecords> ReadManaged(Session session, const TopicRef& topic, const Selectors& any,
                                      int64_t begin, int64_t end, int64_t max_records,
                                      bool backwards);
StatusOr<int64_t> WriteManaged(Session session, const TopicRef& topic,
                               const std::vector<ProducerRecord>& records, const Selectors& unless,
                               int64_t from, const WriteElements& with);
Status CheckErasable(Session session, const TopicRef& topic);
Status EraseManaged(Session session, const TopicRef& topic, const std::vector<int64_t>& offsets);

// --- consumer_calls.cc
// With the places of a consumer that has lost its group, this is its Rejoin.
StatusOr<ConsumerReply> NewConsumer(Session session, const ConsumerImage& image);
StatusOr<ConsumerReply> Poll(Session session, HandleId id);  // does not wait
StatusOr<ConsumerReply> CommitPositions(Session session, HandleId id);
StatusOr<ConsumerReply> Commit(Session session, HandleId id, const Offsets& offsets);
StatusOr<ConsumerReply> Committed(Session session, HandleId id);
StatusOr<ConsumerReply> SeekAll(Session session, HandleId id, const OffsetSpec& to);
StatusOr<ConsumerReply> Seek(Session session, HandleId id, const TopicPartition& partition,
                             const OffsetSpec& to);
StatusOr<ConsumerReply> SeekTo(Session session, HandleId id, const Offsets& offsets);
StatusOr<ConsumerReply> Position(Session session, HandleId id, const TopicPartition& partition);
StatusOr<ConsumerReply> ResolveOffsets(Session session, HandleId id, const OffsetSpec& spec);
StatusOr<ConsumerReply> Lag(Session session, HandleId id);
StatusOr<ConsumerReply> Assign(Session session, HandleId id, const Partitions& partitions);
StatusOr<ConsumerReply> SetPaused(Session session, HandleId id, const Partitions& partitions,
                                  bool paused);

// --- job_calls.cc
Status NewWorker(Session session, HandleId id, const ShareConsumerOptions& options);
StatusOr<Jobs> TakeJobs(Session session, HandleId id);  // a Poll that does not wait
Status AcceptJob(Session session, HandleId id, const JobRef& job);
Status ReleaseJob(Session session, HandleId id, const JobRef& job, absl::Duration delay);
Status RejectJob(Session session, HandleId id, const JobRef& job, Name reason, Name details);
Status GiveBackJob(Session session, HandleId id, const JobRef& job, absl::Duration delay);
Status ExemptJob(Session session, HandleId id, const JobRef& job);
Status OpenJobQueue(Session session, const TopicRef& topic, Name group);
StatusOr<std::string> JobIdAt(Session session, const TopicRef& topic, Name group, int32_t partition,
                              int64_t offset);
StatusOr<Record> JobAt(Session session, const TopicRef& topic, Name group, int32_t partition,
                       int64_t offset);
StatusOr<JobDescription> DescribeJob(Session session, const TopicRef& topic, Name group, Name id);
StatusOr<std::vector<JobDescription>> ListJobs(Session session, const TopicRef& topic, Name group,
                                               const JobFilter& filter);
StatusOr<JobCounts> CountJobs(Session session, const TopicRef& topic, Name group);
StatusOr<bool> CancelJob(Session session, const TopicRef& topic, Name group, Name id);
StatusOr<int64_t> PurgeJobs(Session session, const TopicRef& topic, Name group);
StatusOr<std::vector<DeadJob>> ListDeadJobs(Session session, const DeadJobsOptions& of,
                                            std::size_t limit, Name after);
StatusOr<DeadJob> FindDeadJob(Session session, const DeadJobsOptions& of, Name id);
StatusOr<int64_t> CountDeadJobs(Session session, const DeadJobsOptions& of);
Status RetryDeadJobs(Session session, const DeadJobsOptions& of, const Ids& ids);
Status DiscardDeadJobs(Session session, const DeadJobsOptions& of, const Ids& ids);
StatusOr<int64_t> PurgeDeadJobs(Session session, const DeadJobsOptions& of);
StatusOr<Redriven> RedriveAll(Session session, const RedriveOptions& options);

// --- log_calls.cc
StatusOr<Failures> Resume(Session session, const ClientImage& image);  // a session's first call
Status Settle(Session session);                                        // only delivers the Releases
StatusOr<std::vector<std::string>> ListGroups(Session session);
StatusOr<Offsets> CommittedOffsets(Session session, Name group);
StatusOr<GroupDescription> DescribeGroup(Session session, Name group);
Status AlterOffsets(Session session, Name group, const Offsets& offsets);
Status DeleteGroup(Session session, Name group);
Status HoldRecords(Session session, const HoldOptions& options);
Status RunMaintenance(Session session, absl::Duration budget);
Status CheckWritable(Session session);
Status Reopen(Session session);
Status AdoptTable(Session session, Name name);
StatusOr<bool> IsAdopting(Session session, Name name);
Status EndAdoption(Session session, Name name);
StatusOr<std::vector<RunnerHealth>> DescribeHealth(Session session);
Status ReportHealth(Session session, const HealthReport& report);
StatusOr<internal::ViewNotes> ReadViewNotes(Session session, Name store, Name view);
Status ChangeViewNotes(Session session, Name store, Name view,
                       const internal::ViewNoteChanges& changes);
StatusOr<std::string> PrometheusText(Session session);

template <auto... kCalls>
struct List {
  static constexpr std::size_t kSize = sizeof...(kCalls);
  // Returns kSize if the call is not in the list.
  template <auto kCall>
  static constexpr std::size_t IndexOf() {
    std::size_t index = 0;
    static_cast<void>(((std::is_same_v<List<kCall>, List<kCalls>> || (++index, false)) || ...));
    return index;
  }
  template <auto... kMore>
  List<kCalls..., kMore...> operator+(List<kMore...>) const;
};

// If a session ends during one of these, the client repeats it in the next session.
using Repeatable =
    List<OpenTopic, RefreshTopic, DescribeTopic, ListTopics, Latest, History, GetWatermarks,
         ListOffsets, Compact, ReadManaged, CheckErasable, EraseManaged, ExemptJob, OpenJobQueue,
         JobIdAt, JobAt, DescribeJob, ListJobs, CountJobs, ListDeadJobs, FindDeadJob, CountDeadJobs,
         Settle, ListGroups, CommittedOffsets, DescribeGroup, HoldRecords, RunMaintenance,
         CheckWritable, Reopen, IsAdopting, DescribeHealth, ReportHealth, ReadViewNotes,
         PrometheusText>;
// Likewise. These change the state of the session, so the client cannot be interrupted before it
// has their results. Commits are fenced, and so can be repeated.
using OfHandles =
    List<Resume, NewConsumer, Poll, CommitPositions, Commit, Committed, SeekAll, Seek, SeekTo,
         Position, ResolveOffsets, Lag, Assign, SetPaused, NewWorker, TakeJobs>;
// If a session ends during one of these, its outcome is unknown.
using Writes = List<CreateTopic, AlterTopic, DeleteTopic, Append, AppendAll, SendAll, Write,
                    DeleteRecords, WriteManaged, AcceptJob, ReleaseJob, RejectJob, GiveBackJob,
                    CancelJob, PurgeJobs, RetryDeadJobs, DiscardDeadJobs, PurgeDeadJobs, RedriveAll,
                    AlterOffsets, DeleteGroup, AdoptTable, EndAdoption, ChangeViewNotes>;

}  // namespace calls

using AllCalls = decltype(calls::Repeatable() + calls::OfHandles() + calls::Writes());

enum class CallKind { kRepeatable, kOfHandle, kWrite };

template <auto kCall, typename = decltype(kCall)>
struct CallTraits;
template <auto kCall, typename Returned, typename... Parameters>
struct CallTraits<kCall, Returned (*)(ServedSession&, Parameters...)> {
  using Result = Returned;
  using Arguments = std::tuple<std::remove_cvref_t<Parameters>...>;
  static constexpr std::size_t kIndex = AllCalls::IndexOf<kCall>();
  static_assert(kIndex < AllCalls::kSize, "add the call to one of the lists");
  static constexpr CallKind kKind = kIndex < calls::Repeatable::kSize ? CallKind::kRepeatable
                                    : kIndex < AllCalls::kSize - calls::Writes::kSize
                                        ? CallKind::kOfHandle
                                        : CallKind::kWrite;
  // Appends the index and the arguments.
  static void Encode(std::string* to, const std::remove_cvref_t<Parameters>&... arguments) {
    internal::WireWriter(to).PutAll(kIndex, arguments...);
  }
};
template <auto kCall>
using ResultOf = typename CallTraits<kCall>::Result;

inline absl::Status StatusOf(const absl::Status& result) { return result; }
template <typename T>
const absl::Status& StatusOf(const absl::StatusOr<T>& result) {
  return result.status();
}

// The error of a call that was not stored twice, and perhaps not at all.
inline absl::Status UnknownOutcome(std::string_view why) {
  return internal::MakeError(ErrorReason::kTimedOut,
                             std::string(why) + "; the change may or may not have been applied");
}
inline absl::Status LostGroup(std::string_view group) {
  return internal::MakeError(ErrorReason::kGroupActive,
                             "the consumer has lost group " + std::string(group) +
                                 ", because it had no server for longer than session_timeout");
}

}  // namespace eventlog::inline v1::remote
