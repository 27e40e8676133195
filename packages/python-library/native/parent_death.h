// Ends a worker's child process with its parent. Each system has its own implementation.
#pragma once

namespace eventlog::python {

// Kills the process group that this process leads when its parent exits, or on Linux already when
// the thread that forked it does.
void DieWithParent();

}  // namespace eventlog::python
