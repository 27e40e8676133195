// A foreign-key join has three stages, connected by repartition topics:
//   1. Each change to a row of the left table is sent to the partition of its foreign key, together
//      with the row's value and an increasing version number.
//   2. That partition stores the row and joins it with the right table. It joins the row again
//      whenever the matching right row changes.
//   3. Each result is sent to the partition of the left row's key, which discards the result if it
//      has already seen a higher version number.
// Kafka Streams instead sends the right value back to the left table. That forms a cycle, so
// processing a backlog can produce different results than processing the same records live.
//
// A change of a row's foreign key is called a move. The partitions of the old and the new foreign
// key then both send a response, and these can reach stage 3 in either order. Stage 3 therefore
// keeps the row's version number until it has received both responses.
#include "eventlog/streams/internal/foreign_key_join.h"

#include <algorithm>
#include <memory>

#include "base/error.h"
#include "eventlog/streams/internal/topic_steps.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

class ForeignKeyStages {
 public:
  using Bytes = ForeignKeyJoin::Bytes;

  ForeignKeyStages(Topology& topology, ForeignKeyJoin join)
      : counter(topology.AddStore({.name = join.name + "-counter"})),
        rows(topology.AddStore({.name = join.name + "-subscriptions",
                                .types = join.left_types,
                                .kind = StoreKind::kKeyValue})),
        versions(topology.AddStore({.name = join.name + "-versions"})),
        join_(std::move(join)) {}

  // Stage 1 of the join: sends a change of a left-table row to the partition of its foreign key.
  absl::Status Subscribe(StreamTask& task, const Item& item, Next next) const {
    if (!item.is_latest) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const Bytes now, ForeignKeyOf(item.key, item.value));
    EVENTLOG_ASSIGN_OR_RETURN(const Bytes before, ForeignKeyOf(item.key, item.old_value));
    // A left join also produces results for rows without a foreign key. All such rows are sent to
    // the same partition.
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

  // Stage 2 of the join: stores a changed left-table row and joins it with the right table. An
  // error stops the application instead of dead-lettering the change. Skipping the change would
  // leave a stale join result, and redriving it later would apply it out of order.
  absl::Status Receive(StreamTask& task, const Item& item, Next next) const {
    if (item.value == nullptr) return Dropped(task);
    return task.OfHeldResults(rows, KeepAndJoin(task, item, next));
  }
  absl::Status KeepAndJoin(StreamTask& task, const Item& item, Next next) const {
    const auto& row = *static_cast<const Subscription*>(item.value);
    const bool stays = row.action == Subscription::kSet || row.action == Subscription::kMoveIn;
    const auto response = [&](const void* right, int64_t right_time) -> absl::Status {
      Bytes result;
      if (stays) {
        EVENTLOG_ASSIGN_OR_RETURN(result, join_.join(row.key, row.value, right));
      }
      if (!result.has_value() && row.action == Subscription::kSet) return absl::OkStatus();
      return Send({row.action, row.version, row.key, EncodeNullable(result)},
                  std::max(item.timestamp, right_time), next);
    };
    const Bytes foreign_key = DecodeNullable(row.foreign_key);
    if (!foreign_key.has_value()) return response(nullptr, -1);
    task.store(rows).Put(SizedKey(*foreign_key) + row.key,
                         stays ? Bytes(ToBytes(row.version) + row.value) : std::nullopt,
                         item.timestamp);
    const bool needs_right = stays || (row.action == Subscription::kDelete && join_.is_inner);
    return needs_right ? join_.look_up(task, *foreign_key, response) : response(nullptr, -1);
  }

  // Stage 2 of the join: when a right-table row changes, joins it again with all stored left-table
  // rows that refer to it.
  absl::Status Rejoin(StreamTask& task, const Item& item, Next next) const {
    if (!item.is_latest) return absl::OkStatus();
    const std::string prefix = SizedKey(join_.right_key(item.key).value_or(""));
    const auto response = [&](std::string_view key, std::string_view row) -> absl::Status {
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
                            status = response(key.substr(prefix.size()), row.bytes);
                            return status.ok();
                          });
    return status;
  }

  // Stage 3 of the join: emits a join result, unless a newer version of the same left-table row has
  // already been emitted.
  absl::Status Resolve(StreamTask& task, const Item& item, Next next) const {
    if (item.value == nullptr) return Dropped(task);
    const auto& response = *static_cast<const JoinResponse*>(item.value);
    StateStore& store = task.store(versions);
    EVENTLOG_ASSIGN_OR_RETURN(const auto known, LoadValue<RowVersion>(store.Get(response.key)));
    RowVersion row = known.value_or(RowVersion());
    if (response.action == Subscription::kMoveIn || response.action == Subscription::kMoveOut) {
      NoteHalfOfMove(response.version, &row.moves);
    }
    const bool should_emit =
        response.action != Subscription::kMoveOut && response.version >= row.version;
    if (should_emit) {
      row.version = response.version;
      row.has_result = !response.result.empty();
    }
    const bool is_needed = row.has_result || !row.moves.empty();
    store.Put(response.key, is_needed ? Bytes(ToBytes(row)) : std::nullopt, item.timestamp);
    if (!should_emit) return absl::OkStatus();
    return join_.tell({.key = response.key,
                       .value = DecodeNullable(response.result),
                       .timestamp = item.timestamp},
                      next);
  }

  const ForeignKeyJoin& join() const { return join_; }

  // The indexes of the state stores of join stages 1, 2 and 3.
  const int counter;
  const int rows;
  const int versions;

 private:
  // Returns the part of `key` that determines its partition, which excludes the window suffix.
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
  absl::Status Send(const JoinResponse& response, int64_t timestamp, Next next) const {
    const std::string route = RouteOf(response.key, join_.left_window_bytes);
    return next({.key = &route, .value = &response, .timestamp = timestamp});
  }

  const ForeignKeyJoin join_;
};

}  // namespace

int AddForeignKeyJoin(Topology& topology, ForeignKeyJoin join) {
  const auto parts = std::make_shared<const ForeignKeyStages>(topology, std::move(join));
  const auto step = [&](auto method) -> Step {
    return [parts, method](StreamTask& task, const Item& item, Next next) {
      return ((*parts).*method)(task, item, next);
    };
  };
  const ForeignKeyJoin& tables = parts->join();
  const int subscribe = topology.AddStep("Subscribe", tables.left_node,
                                         step(&ForeignKeyStages::Subscribe), {parts->counter});
  const int subscriptions = AddRepartition<std::string, Subscription>(
      topology, tables.name + "-subscriptions", subscribe);
  const int receive =
      topology.AddStep("ForeignKeyJoin", subscriptions, step(&ForeignKeyStages::Receive),
                       {parts->rows, tables.right_store});
  topology.nodes.back().table = tables.right_node;
  const int rejoin = topology.AddStep("ForeignKeyJoin", tables.right_node,
                                      step(&ForeignKeyStages::Rejoin), {parts->rows});
  const int answers = AddRepartition<std::string, JoinResponse>(
      topology, tables.name + "-answers", topology.AddMerge("Merge", {receive, rejoin}));
  return topology.AddStep("Resolve", answers, step(&ForeignKeyStages::Resolve), {parts->versions});
}

}  // namespace eventlog::inline v1::streams_internal
