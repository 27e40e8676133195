// The input of the commands in commands.txt.
#pragma once

namespace eventlog::test {

// Writes these to the working directory:
//   log         a closed log with topics, a group, a job queue and an event store
//   crashed     the same log before it was closed, with records that are only in the journal
//   snapshot    an earlier backup of it
//   store       the store of its continuous backup, which lacks the last records
//   damaged     a copy of the store with a corrupt chunk and a corrupt restore point
//   export.txt  an export of the event store
//   line.txt    one line of text
//   DEAD_JOB, WAITING_JOB  the IDs of two jobs
void WriteSampleFiles();

}  // namespace eventlog::test
