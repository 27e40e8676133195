#include "os/posix/posix_path_error.h"

#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("PathError maps a wrong file type to FailedPrecondition, and others like ErrnoError",
          "[io]") {
  for (const int error : {ENOTDIR, EISDIR, ENOTEMPTY, ELOOP}) {
    CHECK(absl::IsFailedPrecondition(PathError(error, "open", "/x")));
  }
  CHECK(PathError(ENOTDIR, "list", "/x").ToString().find("list /x: Not a directory") !=
        std::string::npos);
  CHECK(PathError(ENOSPC, "open", "/x") == ErrnoError(ENOSPC, "open", "/x"));
  CHECK(absl::IsInternal(PathError(EIO, "open", "/x")));
}

}  // namespace eventlog::internal
