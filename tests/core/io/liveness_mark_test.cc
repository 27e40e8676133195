#include "io/liveness_mark.h"

#include <csignal>
#include <optional>

#include "base/change_table.h"
#include "io/shared_memory.h"
#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::internal {
namespace {

TEST_CASE("a change table has no owner once the process with its liveness mark is killed", "[io]") {
  std::optional<OwnedDescriptor> descriptor;
  const auto memory = SharedMemory::Create(sizeof(ChangeTable), &descriptor);
  REQUIRE(memory.ok());
  auto* const table = reinterpret_cast<ChangeTable*>((*memory)->bytes().data());
  const int ended = test::RunInChild([table] {
    const LivenessMark mark(table->owner_thread(), table->robust_list());
    return raise(SIGKILL);
  });
  REQUIRE(ended == test::kDiedOfSignal);
  CHECK_FALSE(table->MetadataVersion().has_value());
}

}  // namespace
}  // namespace eventlog::internal
