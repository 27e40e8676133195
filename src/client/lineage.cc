#include "eventlog/lineage.h"

#include "backup/replica_state.h"
#include "base/own_log.h"
#include "client/handle_access.h"
#include "client/remote_handles.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/offsets/log_lineage.h"
#include "group/holds.h"

namespace eventlog::inline v1 {
namespace {

using internal::Engine;
using internal::HandleAccess;

bool BelongsToReplica(Engine* engine) {
  return engine->storage().kind() == internal::LogKind::kReplicated ||
         (engine->role().get() == internal::Role::kReader &&
          internal::IsReplica(engine->storage().file_system(), engine->options().directory));
}

// `offset` is 0 or kDeletesNote.
absl::Status ChangeAdoption(Log& log, std::string_view name, int64_t offset) {
  Engine* const engine = HandleAccess::State(log).get();
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const TopicPartitionOffset note = {.topic = std::string(internal::kAdoptNote), .offset = offset};
  return engine->Mutate([&](auto& mutations) {
    EVENTLOG_RETURN_IF_ERROR(mutations.CheckWritable());
    return mutations.ChangeNotes(name, {&note, 1});
  });
}

}  // namespace

absl::StatusOr<std::string> LineageOf(const Log& log) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->Lineage();
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "LineageOf"));
  Engine* const engine = HandleAccess::State(log).get();
  const internal::ReadingCall call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const absl::Status stored = internal::StoreLineage(engine);
  const std::optional<std::string> lineage = internal::StoredLineage(engine);
  if (!lineage.has_value() && BelongsToReplica(engine)) {
    return absl::UnavailableError("this replica has not received the lineage of its log yet: " +
                                  std::string(stored.message()));
  }
  return std::string(engine->options().memory ? kMemoryLineagePrefix : "") +
         lineage.value_or(engine->log_id().ToBase64());
}

absl::Status AdoptTable(Log& log, std::string_view name) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->AdoptTable(name);
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "AdoptTable"));
  return ChangeAdoption(log, name, 0);
}

absl::StatusOr<bool> IsAdopting(const Log& log, std::string_view name) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->IsAdopting(name);
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "IsAdopting"));
  Engine* const engine = HandleAccess::State(log).get();
  const internal::ReadingCall call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const internal::OffsetCommitKey note = {std::string(name), std::string(internal::kAdoptNote), 0};
  return engine->role().get() != internal::Role::kReader &&
         engine->offsets()->Committed(note).has_value();
}

absl::Status EndAdoption(Log& log, std::string_view name) {
  if (auto* const remote = internal::RemoteOf(log)) return remote->EndAdoption(name);
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_adopting, IsAdopting(log, name));
  return is_adopting ? ChangeAdoption(log, name, internal::kDeletesNote) : absl::OkStatus();
}

}  // namespace eventlog::inline v1
