// Replaces mirror/mirror_command.cc in builds without librdkafka.
#include "cli/commands.h"

namespace eventlog::inline v1::cli {

namespace {

absl::Status NoLibrary() {
  return absl::UnimplementedError(
      "this executable was built without librdkafka; install the package eventlog-full, or build "
      "from source (docs/install.md)");
}

}  // namespace

absl::StatusOr<int> RunMirror(const MirrorCommand& /*command*/, Output* /*output*/) {
  return NoLibrary();
}

absl::StatusOr<int> RunHandOver(const HandOverCommand& /*command*/, Output* /*output*/) {
  return NoLibrary();
}

}  // namespace eventlog::inline v1::cli
