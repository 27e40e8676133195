#include "partition/selector_search.h"

#include <algorithm>

#include "format/indexed_headers.h"
#include "segment/key_index.h"

namespace eventlog::inline v1::internal {
namespace {

// Reading this many records is cheaper than a lookup of the remaining terms.
constexpr std::size_t kFewRecords = 8;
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

bool IsSelected(const EncodedRecord& record, const RecordSelector& selector) {
  return std::all_of(selector.begin(), selector.end(),
                     [&](const Header& term) { return HasTerm(record, term); });
}

}  // namespace

absl::StatusOr<const SelectorSearch::Candidates*> SelectorSearch::List(const Header& term,
                                                                       const KeyWindow& window) {
  const KeyHash hash = HashTerm(term, partition_->name().identity.Seed());
  const auto [list, is_new] =
      listed_.try_emplace({hash, window.begin, window.end, window.max_records});
  if (is_new) {
    EVENTLOG_ASSIGN_OR_RETURN(list->second, KeyLookup(partition_, hash).FindCandidates(window));
    work_ += 1 + std::ssize(list->second);
  }
  return &list->second;
}

bool SelectorSearch::ReachesFurther(const Candidates& a, const Candidates& b,
                                    std::size_t wanted) const {
  if (a.size() < wanted || b.size() < wanted) return a.size() < b.size();
  return Precedes(b.back().offset, a.back().offset);
}

absl::Status SelectorSearch::Step(Cursor* cursor) {
  KeyWindow& rest = cursor->rest;
  const Candidates* best = nullptr;
  for (const Header& term : *cursor->selector) {
    KeyWindow window = rest;
    if (best != nullptr && best->size() < rest.max_records) {
      if (best->size() <= kFewRecords) break;
      window.max_records = best->size();  // only a term with fewer records is better
    }
    EVENTLOG_ASSIGN_OR_RETURN(const Candidates* const list, List(term, window));
    if (best == nullptr || ReachesFurther(*list, *best, rest.max_records)) best = list;
  }
  cursor->next = *best;
  if (best->size() < rest.max_records) {
    rest.begin = rest.end;
  } else if (rest.backwards) {
    rest.end = best->back().offset;
  } else {
    rest.begin = best->back().offset + 1;
  }
  rest.max_records *= 2;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<SelectorSearch::Match>> SelectorSearch::Merge(KeyWindow* window) {
  std::vector<Cursor> heap;
  for (const RecordSelector& selector : read_->any) {
    Cursor cursor = {&selector, *window};
    cursor.rest.max_records = (window->max_records - 1) / read_->any.size() + 1;
    EVENTLOG_RETURN_IF_ERROR(Step(&cursor));
    if (!cursor.next.empty()) heap.push_back(cursor);
  }
  const auto is_later = [this](const Cursor& a, const Cursor& b) {
    return Precedes(b.next.front().offset, a.next.front().offset);
  };
  std::make_heap(heap.begin(), heap.end(), is_later);
  std::vector<Match> matches;
  if (!heap.empty()) matches.reserve(heap.front().next.size());
  for (std::size_t records = 0; !heap.empty();) {
    const KeyCandidate candidate = heap.front().next.front();
    const bool is_new = matches.empty() || matches.back().candidate.offset != candidate.offset;
    if (is_new && records == window->max_records) break;
    if (is_new && ++records == window->max_records) {
      (window->backwards ? window->begin : window->end) =
          candidate.offset + (window->backwards ? 0 : 1);
    }
    std::pop_heap(heap.begin(), heap.end(), is_later);
    Cursor& cursor = heap.back();
    matches.push_back({candidate, cursor.selector});
    cursor.next.remove_prefix(1);
    if (cursor.next.empty() && cursor.rest.begin < cursor.rest.end &&
        records < window->max_records) {
      EVENTLOG_RETURN_IF_ERROR(Step(&cursor));
    }
    if (cursor.next.empty()) {
      heap.pop_back();
    } else {
      std::push_heap(heap.begin(), heap.end(), is_later);
    }
  }
  work_ += std::ssize(matches);
  if (window->backwards) std::reverse(matches.begin(), matches.end());
  return matches;
}

absl::Status SelectorSearch::Run(absl::FunctionRef<void(const KeyedRecord&)> visit) {
  KeyWindow window = {read_->begin, read_->end, static_cast<std::size_t>(read_->max_records),
                      read_->backwards};
  // Records are read in ascending order, so a backward search cannot stop after some steps.
  if (window.backwards) window.max_records = std::min(window.max_records, kRecordsPerStep);
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Match> matches, Merge(&window));
  KeyLookup reader(partition_, KeyHash());
  std::size_t bytes = 0;
  auto unread = matches.begin();
  auto match = matches.begin();
  const auto check = [&](const KeyedRecord& found) {
    bool is_selected = false;
    for (; match != unread && match->candidate.offset <= found.offset(); ++match) {
      is_selected = is_selected || (match->candidate.offset == found.offset() &&
                                    IsSelected(found.record, *match->selector));
    }
    if (!is_selected) return;
    bytes += found.batch.records.size();
    visit(found);
  };
  Candidates step;
  step.reserve(std::min(matches.size(), kRecordsPerStep));
  for (; unread != matches.end() && bytes < kManagedReadBytes; step.clear()) {
    for (; unread != matches.end(); ++unread) {
      if (!step.empty() && step.back().offset == unread->candidate.offset) continue;
      if (step.size() == kRecordsPerStep) break;
      step.push_back(unread->candidate);
    }
    EVENTLOG_RETURN_IF_ERROR(reader.VisitAt(step, check));
  }
  if (window.backwards) {
    read_->end = window.begin;
  } else {
    read_->begin = unread == matches.end() ? window.end : unread->candidate.offset;
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
