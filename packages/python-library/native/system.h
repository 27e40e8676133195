// The operations that each system implements differently, in the folder of its name.
#pragma once

namespace eventlog::python {

// Duplicates a descriptor of Consumer::ReadyFd. Raises OSError on failure.
int DuplicateDescriptor(int fd);
void CloseDescriptor(int fd);

// Calls `report`, which must be async-signal-safe, before the process dies of a crash. Leaves
// existing signal handlers alone, because some runtimes recover from these signals.
void HandleCrashes(void (*report)());

// Kills the process group that this process leads when its parent exits, or on Linux already when
// the thread that forked it does.
void DieWithParent();

}  // namespace eventlog::python
