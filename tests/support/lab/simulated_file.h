// One file of the simulated disk: its data on the device, its data in the cache, and the pending
// changes between them. Invariants:
// - Applying pending_ to durable_ yields current_, except for the pages in lost_, which a failed
//   sync has marked clean in the cache.
// - A write to a lost page makes the whole page pending again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "support/lab/paged_bytes.h"
#include "support/lab/rng.h"
#include "support/lab/survivors.h"

namespace eventlog::test {

// Not thread-safe.
class SimulatedFile {
 public:
  static constexpr int64_t kSectorBytes = 512;

  // An unsynced change of the contents, the size or both.
  struct Pending {
    int64_t sequence;
    int64_t offset = 0;
    std::shared_ptr<const std::string> bytes;  // null if only the size changes
    int64_t size = kSameSize;                  // the new size
  };
  static constexpr int64_t kSameSize = -1;

  // Determines what survives a power loss: which written sectors, which size changes, and how many
  // of every 256 sectors are torn.
  struct PowerLoss {
    Rng* rng;
    Survivors contents;
    Survivors sizes;
    uint64_t torn = 0;
  };

  int64_t size() const { return current_.size(); }
  std::size_t Read(int64_t offset, absl::Span<char> to) const { return current_.Read(offset, to); }
  const std::vector<Pending>& pending() const { return pending_; }

  void Write(int64_t offset, std::string_view bytes, int64_t sequence);
  void SetSize(int64_t bytes, int64_t sequence);
  void Sync();
  // Simulates a failed sync: only the surviving writes reach the device, but all size changes do.
  void FailSync(const PowerLoss& loss);
  void DropCache();
  // Copies the whole cache to the device, including lost pages.
  void MakeDurable();

  // Returns a copy of the file in the same state.
  SimulatedFile Copy();
  // These return copies without pending changes: the device's current contents, its contents after
  // a sync, and its contents after a power loss.
  SimulatedFile AtDevice();
  SimulatedFile AsSynced();
  SimulatedFile After(const PowerLoss& loss);

 private:
  PagedBytes Replay(const PowerLoss& loss);
  static SimulatedFile Of(PagedBytes contents);
  void Redirty(int64_t page, int64_t sequence);

  PagedBytes durable_;
  PagedBytes current_;
  std::vector<Pending> pending_;
  std::set<int64_t> lost_;  // page numbers
};

}  // namespace eventlog::test
