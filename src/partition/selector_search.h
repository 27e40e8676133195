// Finds the records that RecordSelectors select, through the key index of a managed topic.
//
// Each selector advances in steps. A step lists the same number of index entries for each of the
// selector's terms, and takes those of the term whose entries reach furthest. No other term has
// fewer records in that range. The search therefore reads about as many records as the rarest term
// has, and checks them for the other terms. A heap merges the selectors.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "eventlog/managed_topic.h"
#include "partition/key_lookup.h"

namespace eventlog::inline v1::internal {

// Limits the memory of one ManagedTopic::Read if records are large.
inline constexpr std::size_t kManagedReadBytes = 16 << 20;

// Performs one ManagedTopic::Read. Not thread-safe.
class SelectorSearch {
 public:
  // No selector may be empty, and `read` must end at or below the high watermark. The arguments
  // must outlive this object.
  SelectorSearch(Partition* partition, ManagedRead* read) : partition_(partition), read_(read) {}

  // Calls `visit` for the selected records in ascending order. Fails like KeyLookup.
  absl::Status Run(absl::FunctionRef<void(const KeyedRecord&)> visit);
  // The number of index lookups, listed entries and compared records.
  int64_t work() const { return work_; }

 private:
  using Candidates = std::vector<KeyCandidate>;
  // The progress of one selector.
  struct Cursor {
    const RecordSelector* selector = nullptr;
    KeyWindow rest = {};                       // of the next step
    absl::Span<const KeyCandidate> next = {};  // in listed_, in the direction of the search
  };
  // A record that a selector may select.
  struct Match {
    KeyCandidate candidate;
    const RecordSelector* selector;
  };

  absl::StatusOr<const Candidates*> List(const Header& term, const KeyWindow& window);
  bool ReachesFurther(const Candidates& a, const Candidates& b, std::size_t wanted) const;
  absl::Status Step(Cursor* cursor);
  // Returns the matches of the next records in ascending order, and shrinks *window to them.
  absl::StatusOr<std::vector<Match>> Merge(KeyWindow* window);
  bool Precedes(int64_t a, int64_t b) const { return read_->backwards ? a > b : a < b; }

  Partition* const partition_;
  ManagedRead* const read_;
  // Selectors often share terms, such as the tag of a filter with several types.
  std::map<std::tuple<KeyHash, int64_t, int64_t, std::size_t>, Candidates> listed_;
  int64_t work_ = 0;
};

}  // namespace eventlog::inline v1::internal
