#include "kafka/transactions/transaction_coordinator.h"

#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "engine/offsets/group_offsets.h"
#include "engine/topics/topic_state.h"
#include "engine/transactions/transaction_expiry.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {
namespace {

using internal::MutexLock;
using internal::WriterIdentity;

// Each constant below is the first request version that has the described behavior.
constexpr int16_t kEndRaisesEpoch = 5;          // EndTxn raises the producer epoch
constexpr int16_t kProduceKnowsAbortable = 11;  // Produce supports TRANSACTION_ABORTABLE
constexpr int16_t kManyTransactions = 4;        // AddPartitionsToTxn lists several transactions
constexpr int16_t kCommitAdds = 5;              // TxnOffsetCommit needs no prior AddOffsetsToTxn
constexpr int16_t kCommitKnowsAbortable = 4;    // TxnOffsetCommit supports TRANSACTION_ABORTABLE
// AddPartitionsToTxn, AddOffsetsToTxn and EndTxn support PRODUCER_FENCED.
constexpr int16_t kKnowsFenced = 2;
constexpr int16_t kInitKnowsFenced = 4;  // InitProducerId supports PRODUCER_FENCED

// As in Kafka, group offsets count as one more partition of the transaction.
TopicPartition PartitionOfOffsets() { return {std::string(internal::kConsumerOffsetsTopic), 0}; }

// Clients before version `since` do not know kProducerFenced and get kInvalidProducerEpoch instead.
ErrorCode CodeFor(int16_t version, int16_t since, ErrorCode code) {
  const bool is_new_to_client = code == ErrorCode::kProducerFenced && version < since;
  return is_new_to_client ? ErrorCode::kInvalidProducerEpoch : code;
}

ErrorCode CodeOfTransaction(internal::TransactionError error) {
  switch (error) {
    case internal::TransactionError::kConcurrentTransactions:
      return ErrorCode::kConcurrentTransactions;
    case internal::TransactionError::kProducerFenced:
      return ErrorCode::kProducerFenced;
    case internal::TransactionError::kInvalidProducerIdMapping:
      return ErrorCode::kInvalidProducerIdMapping;
    case internal::TransactionError::kInvalidTxnState:
      return ErrorCode::kInvalidTxnState;
    case internal::TransactionError::kNone:
      break;
  }
  return ErrorCode::kNone;
}

bool IsUnused(const TransactionalId& id, const internal::LogMoment& now,
              const TransactionLimits& limits) {
  return !id.is_open() && !id.is_decided() &&
         now.log_ms - id.used().log_ms > limits.id_expiration_ms;
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(internal::Engine* engine, Producers* producers,
                                               const TransactionLimits& limits)
    : TransactionLog(&engine->topics(), engine->storage().overlap()),
      engine_(engine),
      producers_(producers),
      limits_(limits),
      state_topic_(engine, kTransactionStateTopic),
      is_loaded_(!engine->topics().Find(kTransactionStateTopic).ok()),
      has_ids_(is_loaded_.load()) {
  engine_->transaction_expiry()->Suspend();
}

TransactionCoordinator::~TransactionCoordinator() {
  if (!engine_->fork_guard().Forked()) engine_->transaction_expiry()->Resume();
}

// --- recovery

absl::Status TransactionCoordinator::Load() {
  if (is_loaded_.load()) return absl::OkStatus();
  MutexLock loading(&load_mutex_);
  if (is_loaded_.load()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(Ids ids, Read());
  SetIds(ids);
  has_ids_.store(true);
  EVENTLOG_RETURN_IF_ERROR(Recover(now(), &ids));
  SetIds(ids);
  is_loaded_.store(true);
  return absl::OkStatus();
}

void TransactionCoordinator::SetIds(const Ids& ids) {
  MutexLock lock(&mutex_);
  ids_.clear();
  with_offsets_.clear();
  for (const auto& [name, id] : ids) {
    const EntryPtr& entry = ids_[name] = std::make_shared<Entry>();
    entry->id = id;
    if (!id.offsets().empty()) with_offsets_[name] = entry;
  }
}

void TransactionCoordinator::Reset() {
  std::vector<std::string> names;
  {
    MutexLock lock(&mutex_);
    for (const auto& [name, entry] : ids_) {
      if (!std::exchange(entry->is_hidden, true)) names.push_back(name);
      entry->id.ForgetContents();
      if (entry->id.is_open()) entry->open_at_reset = entry->id.producer();
    }
    with_offsets_.clear();
  }
  for (const std::string& name : names) state_topic_.Remove(name).IgnoreError();
}

bool TransactionCoordinator::SpansReset(const std::string& transactional_id,
                                        const WriterIdentity& producer) const {
  MutexLock lock(&mutex_);
  const auto found = ids_.find(transactional_id);
  return found != ids_.end() && found->second->open_at_reset == producer;
}

// --- ending a transaction

absl::Status TransactionCoordinator::StoreEnd(const std::string& transactional_id, Entry* entry) {
  TransactionalId id = Copy(*entry);
  std::vector<internal::OffsetCommits> commits;
  if (id.commits()) commits = OffsetsToCommit(id);
  EVENTLOG_RETURN_IF_ERROR(StoreOutcome(transactional_id, commits, &id));
  MutexLock lock(&mutex_);
  entry->id = std::move(id);
  with_offsets_.erase(transactional_id);
  return absl::OkStatus();
}

absl::Status TransactionCoordinator::Finish(const std::string& transactional_id, Entry* entry) {
  if (!Copy(*entry).is_decided()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(StoreEnd(transactional_id, entry));
  EVENTLOG_RETURN_IF_ERROR(WriteMissingMarkers(Copy(*entry)));
  MutexLock lock(&mutex_);
  entry->id.Complete();
  return absl::OkStatus();
}

// --- requests

ErrorCode TransactionCoordinator::Change(const std::string& transactional_id, Persistence kept,
                                         absl::FunctionRef<ErrorCode(TransactionalId*)> change) {
  if (!Load().ok()) return ErrorCode::kCoordinatorNotAvailable;
  EntryPtr entry;
  {
    MutexLock lock(&mutex_);
    const auto found = ids_.find(transactional_id);
    if (found != ids_.end()) {
      entry = found->second;
      entry->is_hidden = false;
    } else if (kept == Persistence::kCreated) {
      entry = ids_[transactional_id] = std::make_shared<Entry>();
    } else {
      return ErrorCode::kInvalidProducerIdMapping;
    }
  }
  MutexLock change_mutex(&entry->change_mutex);
  // If the previous transaction still lacks markers, write them before the next one begins.
  absl::Status done = Finish(transactional_id, entry.get());
  if (!done.ok()) return ErrorCode::kCoordinatorNotAvailable;
  {
    MutexLock lock(&mutex_);
    const ErrorCode code = change(&entry->id);
    if (code != ErrorCode::kNone) return code;
    if (!entry->id.offsets().empty()) with_offsets_[transactional_id] = entry;
  }
  done = Finish(transactional_id, entry.get());
  if (done.ok() && kept != Persistence::kInMemory) {
    done = state_topic_.Put(transactional_id, Copy(*entry).Encode());
  }
  return done.ok() ? ErrorCode::kNone : ErrorCode::kCoordinatorNotAvailable;  // the client retries
}

std::optional<std::string> TransactionCoordinator::WhyUnsupported() const {
  // Replicas copy the journal, and the journal does not store transactions.
  if (engine_->storage().kind() == internal::LogKind::kReplicated) {
    return "a replicated log does not support transactions; remove transactional.id";
  }
  if (engine_->role().get() == internal::Role::kReader) {
    return "this server's log is read-only, so it does not support transactions";
  }
  return std::nullopt;
}

InitProducerIdResponse TransactionCoordinator::Init(const InitProducerIdRequest& request,
                                                    int16_t version) {
  InitProducerIdResponse response;
  const std::string& name = *request.transactional_id;
  const auto refuse = [&response, version](ErrorCode code) {
    response.error_code = CodeFor(version, kInitKnowsFenced, code);
    return response;
  };
  if (name.empty()) return refuse(ErrorCode::kInvalidRequest);
  if (WhyUnsupported().has_value()) return refuse(kUnsupported);
  if (request.transaction_timeout_ms <= 0 ||
      request.transaction_timeout_ms > limits_.max_timeout_ms) {
    return refuse(ErrorCode::kInvalidTransactionTimeout);
  }
  const WriterIdentity known = {request.producer_id, request.producer_epoch};
  if (known.producer_id < 0) {  // to a new producer, a hidden id does not exist
    MutexLock lock(&mutex_);
    const auto found = ids_.find(name);
    if (found != ids_.end() && found->second->is_hidden) ids_.erase(found);
  }
  // First abort any transaction that an earlier producer has left open.
  ErrorCode code = Change(name, Persistence::kInMemory, [&](TransactionalId* id) {
    if (!id->is_open()) return ErrorCode::kNone;
    if (known.producer_id >= 0 && known != id->producer()) return ErrorCode::kProducerFenced;
    id->Fence(new_id());
    return ErrorCode::kNone;
  });
  const bool is_new = code == ErrorCode::kInvalidProducerIdMapping;
  if (code != ErrorCode::kNone && !is_new) return refuse(code);
  code = Change(name, Persistence::kCreated, [&](TransactionalId* id) {
    const ErrorCode begun =
        CodeOfTransaction(id->Init(known, request.transaction_timeout_ms, now(), new_id()));
    if (begun != ErrorCode::kNone) return begun;
    response.producer_id = id->producer().producer_id;
    response.producer_epoch = id->producer().producer_epoch;
    return begun;
  });
  return refuse(code);
}

AddPartitionsToTxnResponse TransactionCoordinator::AddPartitions(
    const AddPartitionsToTxnRequest& request, int16_t version) {
  const auto add = [this, version](const AddPartitionsToTxnRequest::Transaction& wanted) {
    std::set<TopicPartition> unknown;
    for (const auto& topic : wanted.topics) {
      for (const int32_t partition : topic.partitions) {
        if (FindTopicOf({topic.name, partition}) == nullptr)
          unknown.insert({topic.name, partition});
      }
    }
    const ErrorCode code =
        !unknown.empty()
            ? ErrorCode::kOperationNotAttempted
            : Change(wanted.transactional_id, Persistence::kInMemory, [&](TransactionalId* id) {
                const ErrorCode checked =
                    CodeOfTransaction(id->Check({wanted.producer_id, wanted.producer_epoch}));
                if (checked != ErrorCode::kNone || wanted.verify_only) return checked;
                id->Begin(now());
                for (const auto& topic : wanted.topics) {
                  for (const int32_t partition : topic.partitions) id->Add({topic.name, partition});
                }
                return ErrorCode::kNone;
              });
    AddPartitionsToTxnResponse::Topics answers;
    for (const auto& topic : wanted.topics) {
      auto& answer = answers.emplace_back();
      answer.name = topic.name;
      for (const int32_t partition : topic.partitions) {
        const bool is_unknown = unknown.contains({topic.name, partition});
        answer.partitions.push_back({partition, is_unknown ? ErrorCode::kUnknownTopicOrPartition
                                                           : CodeFor(version, kKnowsFenced, code)});
      }
    }
    return answers;
  };
  AddPartitionsToTxnResponse response;
  if (version < kManyTransactions) {
    response.topics = add({request.transactional_id, request.producer_id, request.producer_epoch,
                           /*verify_only=*/false, request.topics});
    return response;
  }
  for (const auto& transaction : request.transactions) {
    response.transactions.push_back({transaction.transactional_id, add(transaction)});
  }
  return response;
}

AddOffsetsToTxnResponse TransactionCoordinator::AddOffsets(const AddOffsetsToTxnRequest& request,
                                                           int16_t version) {
  const ErrorCode code =
      Change(request.transactional_id, Persistence::kInMemory, [&](TransactionalId* id) {
        const ErrorCode checked =
            CodeOfTransaction(id->Check({request.producer_id, request.producer_epoch}));
        if (checked != ErrorCode::kNone) return checked;
        id->Begin(now());
        id->Add(PartitionOfOffsets());
        return ErrorCode::kNone;
      });
  AddOffsetsToTxnResponse response;
  response.error_code = CodeFor(version, kKnowsFenced, code);
  return response;
}

ErrorCode TransactionCoordinator::CommitOffsets(const TxnOffsetCommitRequest& request,
                                                int16_t version,
                                                const internal::OffsetCommits& commits) {
  // Validate the offsets now, so that they cannot make the commit fail later.
  const absl::Status good = engine_->groups()->Check(commits);
  if (!good.ok()) return CodeOf(good);
  const ErrorCode code =
      Change(request.transactional_id, Persistence::kStored,
             [&](TransactionalId* id) ABSL_NO_THREAD_SAFETY_ANALYSIS {
               const ErrorCode checked =
                   CodeOfTransaction(id->Check({request.producer_id, request.producer_epoch}));
               if (checked != ErrorCode::kNone) return checked;
               if (version < kCommitAdds && !id->Has(PartitionOfOffsets())) {
                 return version >= kCommitKnowsAbortable ? ErrorCode::kTransactionAbortable
                                                         : ErrorCode::kInvalidTxnState;
               }
               TransactionalId more = *id;
               more.Begin(now());
               more.Add(PartitionOfOffsets());
               AddPending(commits, &more);
               // Committing the transaction stores its state and its offsets in one atomic write,
               // so together they must fit in max_write_bytes.
               const int64_t most = engine_->options().max_write_bytes / 2;
               if (std::ssize(more.Encode()) > most) return ErrorCode::kInvalidCommitOffsetSize;
               *id = std::move(more);
               return ErrorCode::kNone;
             });
  return code == ErrorCode::kProducerFenced ? ErrorCode::kInvalidProducerEpoch : code;
}

EndTxnResponse TransactionCoordinator::End(const EndTxnRequest& request, int16_t version) {
  EndTxnResponse response;
  const auto end = [&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return Change(request.transactional_id, Persistence::kInMemory, [&](TransactionalId* id) {
      const ErrorCode ended = CodeOfTransaction(
          id->End({request.producer_id, request.producer_epoch}, request.committed,
                  version >= kEndRaisesEpoch, now(), new_id()));
      if (ended != ErrorCode::kNone) return ended;
      response.producer_id = id->producer().producer_id;
      response.producer_epoch = id->producer().producer_epoch;
      return ErrorCode::kNone;
    });
  };
  const ErrorCode code = request.committed ? OverrideEarlier(request.transactional_id, end) : end();
  response.error_code = CodeFor(version, kKnowsFenced, code);
  return response;
}

ErrorCode TransactionCoordinator::WriteMarker(const TopicPartition& partition,
                                              const WriterIdentity& writer, bool commits) {
  const auto topic = FindTopicOf(partition);
  if (topic == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  if (TopicFinder::IsInternal(*topic) || topic->is_managed()) return ErrorCode::kInvalidTopic;
  const bool is_good = writer.producer_id >= 0 && writer.producer_epoch >= 0;
  if (!is_good || producers_->IsFenced(topic, partition.partition, writer)) {
    return ErrorCode::kInvalidProducerEpoch;
  }
  return CodeOf(producers_->AppendMarker(topic, partition.partition, writer, commits));
}

WriteTxnMarkersResponse TransactionCoordinator::WriteMarkers(
    const WriteTxnMarkersRequest& request) {
  WriteTxnMarkersResponse response;
  const bool is_possible = engine_->storage().kind() != internal::LogKind::kReplicated;
  for (const auto& marker : request.markers) {
    auto& answer = response.markers.emplace_back();
    answer.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& answers = answer.topics.emplace_back();
      answers.name = topic.name;
      const WriterIdentity writer = {marker.producer_id, marker.producer_epoch};
      for (const int32_t partition : topic.partitions) {
        answers.partitions.push_back(
            {partition,
             is_possible ? WriteMarker({topic.name, partition}, writer, marker.transaction_result)
                         : ErrorCode::kInvalidTxnState});
      }
    }
  }
  return response;
}

ErrorCode TransactionCoordinator::Admit(const std::string& transactional_id,
                                        const WriterIdentity& producer,
                                        const TopicPartition& partition, int16_t version) {
  if (!is_loaded_.load()) return ErrorCode::kCoordinatorNotAvailable;
  MutexLock lock(&mutex_);
  const auto found = ids_.find(transactional_id);
  if (found == ids_.end()) return ErrorCode::kInvalidProducerIdMapping;
  TransactionalId* const id = &found->second->id;
  const ErrorCode code = CodeOfTransaction(id->Check(producer));
  if (code == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (code != ErrorCode::kNone) return code;
  if (id->is_decided() || (version < kProduceAdds && !id->Has(partition))) {
    return version >= kProduceKnowsAbortable ? ErrorCode::kTransactionAbortable
                                             : ErrorCode::kInvalidTxnState;
  }
  found->second->is_hidden = false;
  id->Begin(now());
  id->Add(partition);
  return ErrorCode::kNone;
}

// --- expiry

void TransactionCoordinator::Expire() {
  if (!Load().ok()) return;
  const internal::LogMoment at = now();
  std::vector<std::string> late;
  std::vector<std::string> unused;
  {
    MutexLock lock(&mutex_);
    for (const auto& [name, entry] : ids_) {
      const TransactionalId& id = entry->id;
      if ((id.IsExpired(at) && !entry->is_hidden) || id.is_decided()) late.push_back(name);
      if (IsUnused(id, at, limits_)) unused.push_back(name);
    }
  }
  for (const std::string& name : unused) Forget(name);
  for (const std::string& name : late) {
    Change(name, Persistence::kInMemory, [&](TransactionalId* id) {
      if (id->IsExpired(at)) id->Fence(new_id());
      return ErrorCode::kNone;
    });
  }
}

void TransactionCoordinator::Forget(const std::string& transactional_id) {
  EntryPtr entry;
  {
    MutexLock lock(&mutex_);
    const auto found = ids_.find(transactional_id);
    if (found == ids_.end()) return;
    entry = found->second;
  }
  MutexLock change_mutex(&entry->change_mutex);
  if (!IsUnused(Copy(*entry), now(), limits_) || !state_topic_.Remove(transactional_id).ok())
    return;
  // An entry that no request is waiting for is referenced only by ids_ and by this function.
  constexpr int kIdleUseCount = 2;
  MutexLock lock(&mutex_);
  if (entry.use_count() == kIdleUseCount) ids_.erase(transactional_id);
}

// --- DescribeTransactions and ListTransactions

DescribeTransactionsResponse TransactionCoordinator::Describe(
    const DescribeTransactionsRequest& request) {
  DescribeTransactionsResponse response;
  const bool is_loaded = Load().ok();
  for (const std::string& name : request.transactional_ids) {
    auto& answer = response.transactions.emplace_back();
    answer.transactional_id = name;
    MutexLock lock(&mutex_);
    const auto found = ids_.find(name);
    if (found == ids_.end() || found->second->is_hidden) {
      answer.error_code =
          is_loaded ? ErrorCode::kTransactionalIdNotFound : ErrorCode::kCoordinatorNotAvailable;
      continue;
    }
    const TransactionalId& id = found->second->id;
    answer.transaction_state = id.StateName();
    answer.transaction_timeout_ms = id.timeout_ms();
    if (id.is_open()) answer.transaction_start_time_ms = id.started().wall_ms;
    answer.producer_id = id.producer().producer_id;
    answer.producer_epoch = id.producer().producer_epoch;
    for (const auto& [partition, end] : id.partitions()) {
      if (answer.topics.empty() || answer.topics.back().name != partition.topic) {
        answer.topics.push_back({partition.topic, {}});
      }
      answer.topics.back().partitions.push_back(partition.partition);
    }
  }
  return response;
}

ListTransactionsResponse TransactionCoordinator::List(const ListTransactionsRequest& request) {
  ListTransactionsResponse response;
  if (!Load().ok()) {
    response.error_code = ErrorCode::kCoordinatorNotAvailable;
    return response;
  }
  const re2::RE2 pattern(request.transactional_id_pattern.value_or(""), re2::RE2::Quiet);
  const bool has_pattern = !request.transactional_id_pattern.value_or("").empty();
  if (has_pattern && !pattern.ok()) {
    response.error_code = ErrorCode::kInvalidRegularExpression;
    return response;
  }
  const auto is_wanted = [](const auto& wanted, const auto& value) {
    return wanted.empty() || std::find(wanted.begin(), wanted.end(), value) != wanted.end();
  };
  for (const std::string& state : request.state_filters) {
    if (!TransactionalId::IsStateName(state)) response.unknown_state_filters.push_back(state);
  }
  const internal::LogMoment at = now();
  MutexLock lock(&mutex_);
  for (const auto& [name, entry] : ids_) {
    const TransactionalId& id = entry->id;
    const int64_t open_ms = id.is_open() ? at.log_ms - id.started().log_ms : 0;
    if (entry->is_hidden || !is_wanted(request.state_filters, id.StateName()) ||
        !is_wanted(request.producer_id_filters, id.producer().producer_id) ||
        (request.duration_filter >= 0 && open_ms <= request.duration_filter) ||
        (has_pattern && !re2::RE2::FullMatch(name, pattern))) {
      continue;
    }
    response.transactions.push_back({name, id.producer().producer_id, std::string(id.StateName())});
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
