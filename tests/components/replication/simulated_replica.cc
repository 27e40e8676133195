#include "components/replication/simulated_replica.h"

#include <span>
#include <utility>

namespace eventlog::test {
namespace {

using internal::EntryChain;
using internal::EntryId;
using internal::JournalWrite;
using internal::ReplicatedEntry;

// Recovers the chain by following predecessors back from the last write. Other writes are obsolete.
EntryChain Recover(std::span<const JournalWrite> journal) {
  std::vector<const ReplicatedEntry*> found;
  EntryId wanted = journal.empty() ? EntryId() : journal.back().entry.name;
  for (auto write = journal.rbegin(); write != journal.rend(); ++write) {
    if (write->entry.name != wanted) continue;
    found.push_back(&write->entry);
    wanted = write->after;
  }
  EntryChain chain;
  for (auto entry = found.rbegin(); entry != found.rend(); ++entry) chain.Append(**entry);
  return chain;
}

}  // namespace

void SimulatedReplica::Start() {
  before = synced = journal.size();
  protocol = std::make_unique<internal::ReplicaProtocol>(id, Recover(journal), EntryId());
}

void SimulatedReplica::CutPower(std::size_t kept) {
  Kill();
  journal.resize(synced + kept);
}

int SimulatedReplica::Write() {
  int replaced = 0;
  for (JournalWrite& write : protocol->TakeWrites()) {
    const bool is_next = journal.empty() || journal.back().entry.name == write.after;
    replaced += is_next ? 0 : 1;
    journal.push_back(std::move(write));
  }
  return replaced;
}

void SimulatedReplica::Sync() {
  synced = journal.size();
  protocol->OnSynced(journal.size() - before);
}

EntryChain SimulatedReplica::Durable() const { return Recover(std::span(journal).first(synced)); }

}  // namespace eventlog::test
