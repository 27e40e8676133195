#include "multiprocess/open_shared.h"

#include <memory>
#include <utility>

#include "base/error.h"
#include "client/handle_access.h"
#include "engine/log_options.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "multiprocess/shared_process.h"

namespace eventlog::inline v1 {

absl::StatusOr<Log> Log::OpenToShare(LogOptions options) {
  return internal::multiprocess::OpenShared(std::move(options), {});
}

namespace internal::multiprocess {
namespace {

absl::StatusOr<SocketEndpoint> FindPlace(const LogOptions& options) {
  if (options.open_mode == OpenMode::kCreateIfMissing) {
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(options.file_system, options.directory));
  }
  auto place = SocketEndpoint::Find(SocketPath(options.directory));
  if (!absl::IsNotFound(place.status())) return place;
  return MakeError(ErrorReason::kDirectoryNotFound, options.directory + ": no such directory");
}

}  // namespace

absl::StatusOr<Log> OpenShared(LogOptions options, const Times& times) {
  options.shared = true;
  EVENTLOG_RETURN_IF_ERROR(ResolveOptions(&options));
  EVENTLOG_ASSIGN_OR_RETURN(SocketEndpoint place, FindPlace(options));
  // A guest changes the log through a socket, which even a read-only mount would allow.
  EVENTLOG_RETURN_IF_ERROR(place.directory().CheckWritable());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd wake, EventFd::Create());
  const auto engine = std::make_shared<Engine>(std::move(options));
  const int64_t id = SharedProcess::NewId();
  auto made =
      std::make_unique<SharedProcess>(engine.get(), times, id, std::move(place), std::move(wake));
  SharedProcess* const process = made.get();
  Log log = HandleAccess::Make<Log>(engine);  // on error, its destructor cleans up
  EVENTLOG_RETURN_IF_ERROR(engine->Share(std::move(made), id));
  absl::Status opened = process->Open();
  engine->notifier()->Dispatch();
  EVENTLOG_RETURN_IF_ERROR(opened);
  return log;
}

WriteLimits OwnerLimits(const Log& log) {
  return HandleAccess::State(log)->role().sharing()->owner_client()->OwnerLimits();
}

}  // namespace internal::multiprocess
}  // namespace eventlog::inline v1
