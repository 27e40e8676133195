// Keeps a reader of a WAL database from taking the write lock.
#pragma once

#include <sqlite3.h>

namespace eventlog::inline v1::sqlite {

// A reader that sees the WAL index while a writer updates it briefly takes the write lock, which
// fails the next transaction of a writer without a busy timeout. After this call, `reader` reads
// the index again instead. It takes the lock only if the index stays invalid, as after a crash.
void AvoidWriteLock(sqlite3* reader);

}  // namespace eventlog::inline v1::sqlite
