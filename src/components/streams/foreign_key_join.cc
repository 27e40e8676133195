// A join by a foreign key has three parts, with a topic between them:
//   1. Each change of a row of the left table goes to the partition of its foreign key, with its
//      value and a version that grows.
//   2. That partition keeps the row, and joins it now and whenever the right table changes.
//   3. The results go to the partition of the row's key, which drops those of older versions.
// Kafka Streams sends the right value back to the left table instead. That is a circle, in which a
// backlog has other results than live records.
//
// A row that moves to another foreign key has answers from two partitions on their way, in any
// order. Both say so, and the third part remembers the version of a row until it has heard both.
#include "eventlog/streams/internal/foreign_key_join.h"

#include <algorithm>
#include <memory>

#include "base/error.h"
#include "eventlog/streams/internal/topic_steps.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

class ForeignKeyParts {
 public:
  using Bytes = ForeignKeyJoin::Bytes;

  ForeignKeyParts(Topology& topology, ForeignKeyJoin join)
      : counter(topology.AddStore({.name = join.name + "-counter"})),
        rows(topology.AddStore({.name = join.name + "-subscriptions",
                                .types = join.left_types,
                                .kind = StoreKind::kKeyValue})),
        versions(topology.AddStore({.name = join.name + "-versions"})),
        join_(std::move(join)) {}

  // Part 1.
  absl::Status Subscribe(StreamTask& task, const Item& item, Next next) const {
    if (!item.is_latest) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const Bytes now, ForeignKeyOf(item.key, item.value));
    EVENTLOG_ASSIGN_OR_RETURN(const Bytes before, ForeignKeyOf(item.key, item.old_value));
    // A left join has results without a foreign key, too. All of these come from one partition.
    const bool is_in = item.value != nullptr && (now.has_value() || !join_.is_inner);
    const bool was_in = item.old_value != nullptr && (before.has_value() || !join_.is_inner);
    if (!is_in && !was_in) return item.value == nullptr ? absl::OkStatus() : Dropped(task);
    Subscription subscription = {.key = join_.left_key(item.key).value_or("")};
    EVENTLOG_ASSIGN_OR_RETURN(subscription.version, NextVersion(task, item.timestamp));
    const auto send = [&](Subscription::Action action, const Bytes& foreign_key) {
      subscription.action = action;
      subscription.foreign_key = EncodeNullable(foreign_key);
      const std::string route = RouteOf(foreign_key.value_or(""), join_.right_window_bytes);
      return next({.key = &route, .value = &subscription, .timestamp = item.timestamp});
    };
    if (!is_in) return send(Subscription::kDelete, before);
    const bool moves = was_in && before != now;
    if (moves) EVENTLOG_RETURN_IF_ERROR(send(Subscription::kMoveOut, before));
    subscription.value = join_.left_value(item.value).value_or("");
    return send(moves ? Subscription::kMoveIn : Subscription::kSet, now);
  }

  // Part 2, for a change of the left table. As a dead letter it would leave an old result, and come
  // back behind newer changes.
  absl::Status Receive(StreamTask& task, const Item& item, Next next) const {
    if (item.value == nullptr) return Dropped(task);
    return task.OfHeldResults(rows, KeepAndJoin(task, item, next));
  }
  absl::Status KeepAndJoin(StreamTask& task, const Item& item, Next next) const {
    const auto& row = *static_cast<const Subscription*>(item.value);
    const bool stays = row.action == Subscription::kSet || row.action == Subscription::kMoveIn;
    const auto answer = [&](const void* right, int64_t right_time) -> absl::Status {
      Bytes result;
      if (stays) {
        EVENTLOG_ASSIGN_OR_RETURN(result, join_.join(row.key, row.value, right));
      }
      if (!result.has_value() && row.action == Subscription::kSet) return absl::OkStatus();
      return Send({row.action, row.version, row.key, EncodeNullable(result)},
                  std::max(item.timestamp, right_time), next);
    };
    const Bytes foreign_key = DecodeNullable(row.foreign_key);
    if (!foreign_key.has_value()) return answer(nullptr, -1);
    task.store(rows).Put(SizedKey(*foreign_key) + row.key,
                         stays ? Bytes(ToBytes(row.version) + row.value) : std::nullopt,
                         item.timestamp);
    const bool needs_right = stays || (row.action == Subscription::kDelete && join_.is_inner);
    return needs_right ? join_.look_up(task, *foreign_key, answer) : answer(nullptr, -1);
  }

  // Part 2, for a change of the right table.
  absl::Status Rejoin(StreamTask& task, const Item& item, Next next) const {
    if (!item.is_latest) return absl::OkStatus();
    const std::string prefix = SizedKey(join_.right_key(item.key).value_or(""));
    const auto answer = [&](std::string_view key, std::string_view row) -> absl::Status {
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t version,
                                Serde<int64_t>::Deserialize(row.substr(0, sizeof(int64_t))));
      EVENTLOG_ASSIGN_OR_RETURN(const Bytes result,
                                join_.join(key, row.substr(sizeof(int64_t)), item.value));
      return Send({Subscription::kSet, version, std::string(key), EncodeNullable(result)},
                  item.timestamp, next);
    };
    absl::Status status;
    task.store(rows).Scan(KeysWithPrefix(prefix),
                          [&](std::string_view key, const StoredValue& row) {
                            status = answer(key.substr(prefix.size()), row.bytes);
                            return status.ok();
                          });
    return status;
  }

  // Part 3.
  absl::Status Resolve(StreamTask& task, const Item& item, Next next) const {
    if (item.value == nullptr) return Dropped(task);
    const auto& answer = *static_cast<const Answer*>(item.value);
    StateStore& store = task.store(versions);
    EVENTLOG_ASSIGN_OR_RETURN(const auto known, LoadValue<RowVersion>(store.Get(answer.key)));
    RowVersion row = known.value_or(RowVersion());
    if (answer.action == Subscription::kMoveIn || answer.action == Subscription::kMoveOut) {
      NoteHalfOfMove(answer.version, &row.moves);
    }
    const bool tells = answer.action != Subscription::kMoveOut && answer.version >= row.version;
    if (tells) {
      row.version = answer.version;
      row.has_result = !answer.result.empty();
    }
    const bool is_needed = row.has_result || !row.moves.empty();
    store.Put(answer.key, is_needed ? Bytes(ToBytes(row)) : std::nullopt, item.timestamp);
    if (!tells) return absl::OkStatus();
    return join_.tell(
        {.key = answer.key, .value = DecodeNullable(answer.result), .timestamp = item.timestamp},
        next);
  }

  const ForeignKeyJoin& join() const { return join_; }

  // The store of each part.
  const int counter;
  const int rows;
  const int versions;

 private:
  // The bytes that decide about the partition of a key.
  static std::string RouteOf(const std::string& key, std::size_t window_bytes) {
    return key.substr(0, key.size() - std::min(key.size(), window_bytes));
  }
  static void NoteHalfOfMove(int64_t version, std::string* moves) {
    const std::string move = ToBytes(version);
    std::size_t at = 0;
    while (at < moves->size() && moves->compare(at, move.size(), move) != 0) at += move.size();
    at < moves->size() ? moves->erase(at, move.size()) : moves->append(move);
  }
  absl::StatusOr<Bytes> ForeignKeyOf(const void* key, const void* value) const {
    return value == nullptr ? Bytes() : join_.foreign_key(key, value);
  }
  absl::StatusOr<int64_t> NextVersion(StreamTask& task, int64_t timestamp) const {
    constexpr std::string_view kKey = "version";
    EVENTLOG_ASSIGN_OR_RETURN(const auto last, LoadValue<int64_t>(task.store(counter).Get(kKey)));
    const auto version = static_cast<int64_t>(static_cast<uint64_t>(last.value_or(0)) + 1);
    task.store(counter).Put(kKey, ToBytes(version), timestamp);
    return version;
  }
  absl::Status Send(const Answer& answer, int64_t timestamp, Next next) const {
    const std::string route = RouteOf(answer.key, join_.left_window_bytes);
    return next({.key = &route, .value = &answer, .timestamp = timestamp});
  }

  const ForeignKeyJoin join_;
};

}  // namespace

int AddForeignKeyJoin(Topology& topology, ForeignKeyJoin join) {
  const auto parts = std::make_shared<const ForeignKeyParts>(topology, std::move(join));
  const auto step = [&](auto method) -> Step {
    return [parts, method](StreamTask& task, const Item& item, Next next) {
      return ((*parts).*method)(task, item, next);
    };
  };
  const ForeignKeyJoin& tables = parts->join();
  const int subscribe = topology.AddStep("Subscribe", tables.left_node,
                                         step(&ForeignKeyParts::Subscribe), {parts->counter});
  const int subscriptions = AddRepartition<std::string, Subscription>(
      topology, tables.name + "-subscriptions", subscribe);
  const int receive =
      topology.AddStep("ForeignKeyJoin", subscriptions, step(&ForeignKeyParts::Receive),
                       {parts->rows, tables.right_store});
  topology.nodes.back().table = tables.right_node;
  const int rejoin = topology.AddStep("ForeignKeyJoin", tables.right_node,
                                      step(&ForeignKeyParts::Rejoin), {parts->rows});
  const int answers = AddRepartition<std::string, Answer>(
      topology, tables.name + "-answers", topology.AddMerge("Merge", {receive, rejoin}));
  return topology.AddStep("Resolve", answers, step(&ForeignKeyParts::Resolve), {parts->versions});
}

}  // namespace eventlog::inline v1::streams_internal
