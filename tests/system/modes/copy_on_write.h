// Makes every file system look like btrfs, on which the kernel makes the stores into the arena.
#pragma once

namespace eventlog::test::modes {

// Affects only this process. Call it before a log is opened.
void PretendCopyOnWrite();

}  // namespace eventlog::test::modes
