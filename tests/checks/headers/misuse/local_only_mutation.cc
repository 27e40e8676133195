// error: ::Mutations.* no member named .*write_environment|write_environment. in .*::Mutations
#include "engine/engine.h"
#include "engine/local_mutations.h"

void Run(eventlog::internal::Engine& engine) {
  engine.Mutate([](auto& log) { static_cast<void>(log.write_environment()); });
}
