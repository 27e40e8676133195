#include "engine/storage/log_loader.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/replica_state.h"
#include "base/error.h"
#include "catalog/pending_catalog.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/storage/hand_over.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "format/restore_staging.h"
#include "inspect/stored_file.h"
#include "io/durable_file.h"
#include "journal/arena.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {

absl::Status LogLoader::OpenOrCreate() {
  const std::string replica = ReplicaDirectory(environment_.options->directory);
  if (environment_.storage->kind() != LogKind::kReplicated &&
      IsReplica(environment_.storage->file_system(), environment_.options->directory)) {
    return MakeError(
        ErrorReason::kNotLeader,
        fmt::format("{} belongs to a replica and must be opened with Replica::Open; to use it "
                    "standalone, first make this replica the leader, then remove {}",
                    environment_.options->directory, replica));
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      const bool is_created,
      inspect::IsLogCreated(environment_.storage->file_system(), environment_.options->directory));
  if (is_created) return Recover(environment_.options->recovery_mode);
  if (environment_.options->open_mode == OpenMode::kExisting) {
    return MakeError(ErrorReason::kDirectoryNotFound,
                     environment_.options->directory + ": there is no log");
  }
  // An empty log would hide from the application that its data has not been restored yet.
  for (const char* separator : {"/", ""}) {
    const std::string staging =
        environment_.options->directory + separator + std::string(kRestoreStagingName);
    // Another user, such as root, may have started the restore.
    const absl::Status listed = environment_.storage->file_system()->List(staging).status();
    if (!listed.ok() && !absl::IsPermissionDenied(listed)) continue;
    return MakeError(ErrorReason::kDurableDataMissing,
                     fmt::format("cannot create a log in {}: a restore into it is running or was "
                                 "interrupted; complete the restore, or remove {}",
                                 environment_.options->directory, staging));
  }
  return CreateLog();
}

absl::Status LogLoader::CreateLog() {
  RecoveredLog created;
  created.checkpoint.log_id = Uuid::Generate(environment_.options->random);
  created.checkpoint.generation = 1;
  created.checkpoint.leader_epoch = 1;
  created.checkpoint.made = environment_.time->Now();
  created.checkpoint.clock = environment_.time->history();
  created.report.clean = true;
  if (environment_.options->memory) {
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(environment_.storage->file_system(),
                                               SegmentsDirectory(environment_.options->directory)));
    EVENTLOG_RETURN_IF_ERROR(catalog()->Create(created.checkpoint.log_id));
  } else {
    EVENTLOG_RETURN_IF_ERROR(CreateFiles(&created.checkpoint));
  }
  return InstallRecovered(&created, absl::ZeroDuration());
}

absl::Status LogLoader::CreateFiles(Checkpoint* first) const {
  for (const std::string& directory : {SegmentsDirectory(environment_.options->directory),
                                       JournalDirectory(environment_.options->directory)}) {
    const absl::Status made = environment_.storage->file_system()->CreateDirectory(directory);
    if (!made.ok() && !absl::IsAlreadyExists(made)) return made;
  }
  // This also syncs the log's directory, which makes the two subdirectories durable.
  EVENTLOG_RETURN_IF_ERROR(catalog()->Create(first->log_id));
  // Start the journal before writing the checkpoint: the list of journal files must exist whenever
  // a checkpoint exists.
  EVENTLOG_RETURN_IF_ERROR(StartGeneration(first));
  return WriteCheckpoint(environment_.checkpointer->file(), *first);
}

absl::Status LogLoader::StartGeneration(Checkpoint* checkpoint) const {
  EVENTLOG_RETURN_IF_ERROR(journal()->Start(checkpoint->log_id, checkpoint->generation));
  EVENTLOG_ASSIGN_OR_RETURN(const Journal::Mark mark, journal()->WriteFirstMark());
  StartFrom(mark, checkpoint);
  environment_.storage->arena()->Start(checkpoint->log_id, checkpoint->generation);
  environment_.eraser->Reset();
  return absl::OkStatus();
}

// Recovery writes the checkpoint twice. The first version cannot reference a group in the new
// journal, because writing that group overwrites the old journal groups, which are needed until the
// first version is durable (R16). This function writes the group and then the second version.
absl::Status LogLoader::StartRecovered(Checkpoint* checkpoint) const {
  EVENTLOG_RETURN_IF_ERROR(StartGeneration(checkpoint));
  const absl::Status written = WriteCheckpoint(environment_.checkpointer->file(), *checkpoint);
  return IsRefusal(written) ? absl::OkStatus() : written;
}

absl::Status LogLoader::Recover(RecoveryMode mode) {
  environment_.storage->files()->ForgetAll();
  EVENTLOG_RETURN_IF_ERROR(
      ResolvePendingCatalog(environment_.storage->file_system(), environment_.options->directory));
  const absl::Status loaded = catalog()->Load();
  if (absl::IsNotFound(loaded)) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     CatalogPath(environment_.options->directory) + ": the catalog is missing");
  }
  EVENTLOG_RETURN_IF_ERROR(loaded);
  if (const HandOver hand_over = catalog()->hand_over(); hand_over != HandOver::kNone) {
    return HandedOverError(environment_.options->directory, hand_over);
  }
  EVENTLOG_RETURN_IF_ERROR(
      environment_.storage->WithReserve([this] { return catalog()->Settle(); }));
  const absl::Duration start = environment_.options->clock->Monotonic();
  const RecoveryInput input = {environment_.storage->files(),
                               environment_.options->directory,
                               environment_.checkpointer->file(),
                               catalog(),
                               mode,
                               environment_.time,
                               environment_.storage->kind(),
                               environment_.options->random,
                               environment_.storage->overlap()};
  // In a repair mode, release the whole reserve before starting. If the repair ran out of disk
  // space and had to be restarted, the second run would not report what the first run had repaired.
  if (mode != RecoveryMode::kRefuse) environment_.storage->reserve()->ReleaseAll();
  auto recovery = RecoverLog(input);
  std::optional<DiskReserve::Use> use;
  if (IsDiskFull(recovery.status()) && mode == RecoveryMode::kRefuse) {
    use.emplace(environment_.storage->reserve());
    environment_.storage->files()->ForgetAll();
    recovery = RecoverLog(input);  // from the start, as after a crash
  }
  EVENTLOG_ASSIGN_OR_RETURN(RecoveredLog recovered, std::move(recovery));
  EVENTLOG_RETURN_IF_ERROR(StartRecovered(&recovered.checkpoint));
  return InstallRecovered(&recovered, environment_.options->clock->Monotonic() - start);
}

absl::Status LogLoader::InstallRecovered(RecoveredLog* recovered, absl::Duration took) {
  {
    const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
    environment_.checkpointer->Adopt(recovered->checkpoint);
  }
  kept_group_.reset();
  SetReport(recovered->report);
  environment_.topic_manager->AdoptRecovered(recovered);
  bool is_ahead = false;
  for (CheckpointedTopic* each : environment_.checkpointed) {
    EVENTLOG_RETURN_IF_ERROR(each->Load(&recovered->checkpoint, &is_ahead));
  }
  if (is_ahead && !environment_.options->memory) {
    for (CheckpointedTopic* each : environment_.checkpointed)
      each->Snapshot(&recovered->checkpoint);
    EVENTLOG_RETURN_IF_ERROR(environment_.storage->WithReserve(
        [&] { return WriteCheckpoint(environment_.checkpointer->file(), recovered->checkpoint); }));
  }
  {
    const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
    environment_.checkpointer->ResizeReserve();
  }
  environment_.eraser->Resume(recovered->checkpoint);
  ReportRecovery(recovered->report, recovered->checkpoint.generation, took);
  return absl::OkStatus();
}

void LogLoader::ReportRecovery(const RecoveryReport& report, uint64_t generation,
                               absl::Duration took) const {
  environment_.notifier->events()->Push(
      {.kind = LogEvent::Kind::kRecovered,
       .bytes = report.bytes_cut,
       .duration = took,
       .message = fmt::format("recovered as generation {}: {} records replayed, {} bytes truncated",
                              generation, report.records_replayed, report.bytes_cut)});
}

// The journal cannot be trusted after a failed write, but the records in memory and in segments can
// (R19). So this function writes the acknowledged records from memory to segments. The old journal
// is never read again.
absl::Status LogLoader::ReopenFromMemory() {
  const absl::Duration start = environment_.options->clock->Monotonic();
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  Checkpoint checkpoint;
  checkpoint.log_id = catalog()->log_id();
  checkpoint.generation = environment_.checkpointer->generation() + 1;
  checkpoint.leader_epoch = environment_.checkpointer->leader_epoch();
  if (environment_.storage->kind() != LogKind::kReplicated) {
    checkpoint.leader_epoch =
        NextLeaderEpoch(checkpoint.leader_epoch, environment_.options->random);
  }
  checkpoint.made = environment_.time->Now();
  checkpoint.clock = environment_.time->history();
  checkpoint.needs_erasure = environment_.eraser->is_needed();
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  // The last journal group may be an atomic write whose fsync failed. If any partition has already
  // made its records from that group visible, all partitions must keep theirs. The decision is
  // stored in kept_group_, so that it is the same if this function is retried after a full disk.
  if (!kept_group_.has_value()) {
    const uint64_t last = journal()->written_upto();
    const bool is_published =
        std::any_of(partitions.begin(), partitions.end(),
                    [last](const auto& each) { return each->HasPublished(last); });
    kept_group_ = is_published ? last : 0;
  }
  for (const auto& partition : partitions) {
    EVENTLOG_ASSIGN_OR_RETURN(auto entry,
                              partition->ReopenFromMemory(checkpoint.leader_epoch, *kept_group_));
    checkpoint.partitions.push_back(entry);
  }
  for (CheckpointedTopic* each : environment_.checkpointed) {
    // Replay first, because a commit or acknowledgement may be stored in the topic even though its
    // writer received an error. No other thread is writing now.
    static_cast<void>(each->CatchUp());
    each->Snapshot(&checkpoint);
  }
  EVENTLOG_RETURN_IF_ERROR(WriteCheckpoint(environment_.checkpointer->file(), checkpoint));
  EVENTLOG_RETURN_IF_ERROR(StartRecovered(&checkpoint));
  kept_group_.reset();
  environment_.checkpointer->Adopt(checkpoint);
  ReportRecovery({}, checkpoint.generation, environment_.options->clock->Monotonic() - start);
  SetReport({});
  return absl::OkStatus();
}

void LogLoader::SetReport(const RecoveryReport& report) {
  MutexLock lock(&mutex_);
  report_ = report;
}

RecoveryReport LogLoader::report() const {
  MutexLock lock(&mutex_);
  return report_;
}

}  // namespace eventlog::inline v1::internal
