#include "partition/selector_search.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/error.h"
#include "format/indexed_headers.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kSampledRecords = 32;
constexpr std::size_t kRecordsPerStep = 128;

bool HasTerm(const EncodedRecord& record, const Header& term) {
  if (term.key.empty()) {
    return record.key != nullptr &&
           std::string_view(record.key, record.key_size) == term.value.view();
  }
  bool has = false;
  ForEachHeader(DecodeHeaders(record.headers_with_count), [&](const Header& header) {
    has = has || (header.key == term.key && header.value.view() == term.value.view());
  });
  return has;
}

bool IsSelected(const EncodedRecord& record, absl::Span<const RecordSelector> any) {
  return std::any_of(any.begin(), any.end(), [&](const RecordSelector& selector) {
    return std::all_of(selector.begin(), selector.end(),
                       [&](const Header& term) { return HasTerm(record, term); });
  });
}

// Returns the offset of the term's kSampledRecords-th newest record, or -1 if it has fewer from
// `begin` on. The lower the result, the rarer the term.
absl::StatusOr<int64_t> SampleTerm(Partition* partition, const KeyHash& term, int64_t begin) {
  const KeyWindow newest = {begin, partition->high_watermark(), kSampledRecords, true};
  EVENTLOG_ASSIGN_OR_RETURN(const auto sample, KeyLookup(partition, term).FindCandidates(newest));
  return sample.size() < kSampledRecords ? -1 : sample.back().offset;
}

absl::StatusOr<std::set<KeyHash>> RarestTerms(Partition* partition, const ManagedRead& read) {
  const uint64_t seed = partition->name().identity.Seed();
  std::set<KeyHash> chosen;
  std::map<KeyHash, int64_t> samples;
  for (const RecordSelector& selector : read.any) {
    KeyHash rarest = HashTerm(selector.front(), seed);
    for (std::size_t i = 0; selector.size() > 1 && i < selector.size(); ++i) {
      const KeyHash term = HashTerm(selector[i], seed);
      if (!samples.contains(term)) {
        EVENTLOG_ASSIGN_OR_RETURN(samples[term], SampleTerm(partition, term, read.begin));
      }
      if (samples[term] < samples[rarest]) rarest = term;
      if (samples[rarest] < 0) break;
    }
    chosen.insert(rarest);
  }
  return chosen;
}

// Returns the ascending candidates of all terms, and shrinks *window to the offsets for which the
// result is complete.
absl::StatusOr<std::vector<KeyCandidate>> MergeCandidates(Partition* partition,
                                                          const std::set<KeyHash>& terms,
                                                          KeyWindow* window) {
  const auto precedes = [window](const KeyCandidate& a, const KeyCandidate& b) {
    return window->backwards ? a.offset > b.offset : a.offset < b.offset;
  };
  std::vector<KeyCandidate> all;
  for (const KeyHash& term : terms) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto found, KeyLookup(partition, term).FindCandidates(*window));
    std::vector<KeyCandidate> merged;
    merged.reserve(all.size() + found.size());
    std::set_union(all.begin(), all.end(), found.begin(), found.end(), std::back_inserter(merged),
                   precedes);
    all = std::move(merged);
    if (all.size() < window->max_records) continue;
    all.resize(window->max_records);
    if (window->backwards) {
      window->begin = all.back().offset;
    } else {
      window->end = all.back().offset + 1;
    }
  }
  if (window->backwards) std::reverse(all.begin(), all.end());
  return all;
}

}  // namespace

absl::Status SearchSelectors(Partition* partition, ManagedRead* read,
                             absl::FunctionRef<void(const KeyedRecord&)> visit) {
  KeyWindow window = {read->begin, read->end, static_cast<std::size_t>(read->max_records),
                      read->backwards};
  // Records are read in ascending order, so a backward search cannot stop after some steps.
  if (read->backwards) window.max_records = std::min(window.max_records, kRecordsPerStep);
  EVENTLOG_ASSIGN_OR_RETURN(const auto terms, RarestTerms(partition, *read));
  EVENTLOG_ASSIGN_OR_RETURN(const auto candidates, MergeCandidates(partition, terms, &window));
  KeyLookup reader(partition, KeyHash());
  std::size_t bytes = 0;
  absl::Span<const KeyCandidate> left = candidates;
  while (!left.empty() && bytes < kManagedReadBytes) {
    const absl::Span<const KeyCandidate> step = left.subspan(0, kRecordsPerStep);
    EVENTLOG_RETURN_IF_ERROR(reader.VisitAt(step, [&](const KeyedRecord& found) {
      if (!IsSelected(found.record, read->any)) return;
      bytes += found.batch.records.size();
      visit(found);
    }));
    left.remove_prefix(step.size());
  }
  if (read->backwards) {
    read->end = window.begin;
  } else {
    read->begin = left.empty() ? window.end : left.front().offset;
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
