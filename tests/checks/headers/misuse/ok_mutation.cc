// compiles
#include "engine/engine.h"
#include "engine/local_mutations.h"

void Run(eventlog::internal::Engine& engine) {
  engine.Mutate([](auto& log) { static_cast<void>(log.DeleteGroup("group")); });
}
