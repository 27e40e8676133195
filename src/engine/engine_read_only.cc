// Opens a log with OpenMode::kReadOnly. The linker omits this file, and with it LogTailer, from
// applications that open no read-only or shared log.
#include <memory>
#include <utility>

#include "base/error.h"
#include "engine/engine.h"
#include "engine/engine_parts.h"
#include "engine/tailing/log_tailer.h"
#include "group/reservations.h"
#include "io/posix_file_system.h"
#include "io/read_only_files.h"

namespace eventlog::inline v1::internal {

absl::Status Engine::OpenToRead() {
  if (!MayReadersSync()) {
    return MakeError(absl::StatusCode::kUnimplemented,
                     "OpenMode::kReadOnly requires Linux 4.13 or later: on older kernels, a "
                     "reader's fsync could hide an I/O error from the writer");
  }
  MutexLock lifecycle(&lifecycle_mutex_);
  OpenStorage(std::make_unique<ReadOnlyFiles>(options_.file_system));
  EVENTLOG_ASSIGN_OR_RETURN(auto opened, LogTailer::Open(MakeTailerEnvironment()));
  LogTailer* const tailer = opened.get();
  UseTailer(std::move(opened));
  EVENTLOG_RETURN_IF_ERROR(tailer->Refresh());
  EVENTLOG_RETURN_IF_ERROR(offsets_.Join(kOnlookerMark));
  tailer->StartTask();
  EVENTLOG_RETURN_IF_ERROR(scheduler_.Start());
  open_ = true;
  return absl::OkStatus();
}

void Engine::UseTailer(std::unique_ptr<LogTailer> tailer) {
  tailer->Attach();
  role_.SetTailer(std::move(tailer));
}

TailerEnvironment Engine::MakeTailerEnvironment() {
  return {.options = &options_,
          .gate = &gate_,
          .scheduler = &scheduler_,
          .notifier = &notifier_,
          .storage = storage_.get(),
          .topics = &topics_,
          .checkpointed = parts_->checkpointed,
          .checkpointer = &checkpointer_,
          .topic_manager = &topic_manager_};
}

}  // namespace eventlog::inline v1::internal
