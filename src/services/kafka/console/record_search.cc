#include "kafka/console/record_search.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <queue>
#include <system_error>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka {
namespace {

// Maximum bytes shown in the record list for a key, for a value, and for all headers together.
constexpr std::size_t kShownBytes = 2048;
constexpr std::size_t kShownBefore = 200;  // bytes of context before a search match
// Number of offsets in the first read of a search. It is small because records can be large.
constexpr int64_t kFirstChunk = 64;
// A page merges this many partitions even after its deadline, so that it is in timestamp order.
constexpr std::size_t kMinMergedPartitions = 16;
constexpr absl::Duration kQuick = absl::Milliseconds(25);

absl::Duration MonotonicNow() { return Clock::System()->Monotonic(); }

// Consumes a leading non-negative number and the separator `letter` after it.
template <typename Number>
bool TakeNumber(std::string_view* text, char letter, Number* number) {
  const char* const end = text->data() + text->size();
  const auto [after, error] = std::from_chars(text->data(), end, *number);
  if (error != std::errc() || after == end || *after != letter || *number < 0) return false;
  text->remove_prefix(static_cast<std::size_t>(after - text->data()) + 1);
  return true;
}

// Shortens `bytes` to an excerpt for the record list. The excerpt starts shortly before the byte
// position `place`, and does not split UTF-8 characters. Returns the number of bytes omitted from
// the start.
std::size_t Shorten(std::size_t place, BytesView* bytes) {
  const std::string_view all = bytes->view();
  if (all.size() <= kShownBytes) return 0;
  const auto is_in_letter = [all](std::size_t at) {
    return at < all.size() && (static_cast<unsigned char>(all[at]) & 0xc0) == 0x80;
  };
  std::size_t begin = place > kShownBefore ? place - kShownBefore : 0;
  std::size_t end = std::min(begin + kShownBytes, all.size());
  for (int i = 0; i < 3 && is_in_letter(begin); ++i) ++begin;
  for (int i = 0; i < 3 && is_in_letter(end); ++i) --end;
  *bytes = BytesView(all.substr(begin, end - begin));
  return begin;
}

// Returns the record in the CLI's JSON format, truncated if it is long.
std::string ShortJson(text::RecordFields record, const TextSearch& search) {
  std::size_t header_bytes = 0;
  for (const Header& header : record.headers) {
    header_bytes += header.key.size() + header.value.view().size();
  }
  const std::size_t longest =
      std::max({record.key.view().size(), record.value.view().size(), header_bytes});
  std::string json;
  if (longest <= kShownBytes) {
    text::AppendJson(record, &json);
    return json;
  }
  const std::size_t key_bytes = record.key.view().size();
  const std::size_t value_bytes = record.value.view().size();
  const std::size_t found = search.Find(record.value.view());
  const std::size_t begin = Shorten(found == std::string_view::npos ? 0 : found, &record.value);
  Shorten(0, &record.key);
  if (header_bytes > kShownBytes) record.headers = {};
  text::AppendJson(record, &json);
  json.pop_back();
  absl::StrAppend(&json, ",\"cut\":", begin, ",\"key_bytes\":", key_bytes,
                  ",\"value_bytes\":", value_bytes, "}");
  return json;
}

}  // namespace

// The next records of a partition that the browser has not seen. Only their offsets and timestamps
// are kept, because most of them will not be selected when the partitions are merged by timestamp.
class RecordSearch::Unseen {
 public:
  // `size` is the number of offsets in the first read.
  Unseen(RecordSearch* search, Range* range, int64_t size)
      : search_(search),
        older_(search->query_.older),
        range_(range),
        seen_(older_ ? range->from : range->to),
        size_(std::max(size, static_cast<int64_t>(kLookahead))),
        read_(seen_) {}

  // Reads until it knows the next kLookahead records or reaches the end.
  absl::Status Find() {
    for (int64_t left = Left(); places_.size() < kLookahead && left > 0; left = Left()) {
      const int64_t piece = std::min(size_, left);
      const int64_t begin = older_ ? read_ - piece : read_;
      const std::ptrdiff_t known = std::ssize(places_);
      EVENTLOG_RETURN_IF_ERROR(search_->log_->Read(
          range_->partition, begin, begin + piece, [this](const text::RecordFields& record) {
            places_.push_back({record.timestamp_ms, record.offset});
            return true;
          }));
      if (older_) std::reverse(places_.begin() + known, places_.end());
      read_ = older_ ? begin : begin + piece;
      size_ *= 2;
    }
    if (places_.empty()) MarkSeen(read_);  // the remaining offsets have no records
    return absl::OkStatus();
  }
  bool empty() const { return places_.empty(); }
  // The partition with the highest rank is taken first. The best of the next records decides, so
  // that one with an unusual timestamp does not hide those behind it.
  int64_t rank() const {
    int64_t best = INT64_MIN;
    for (std::size_t i = 0; i < std::min(places_.size(), kLookahead); ++i) {
      best = std::max(best, older_ ? places_[i].time_ms : ~places_[i].time_ms);
    }
    return best;
  }
  void Take() {
    MarkSeen(places_.front().offset + (older_ ? 0 : 1));
    places_.pop_front();
  }
  // Reads the records selected with Take and adds them to the results.
  absl::Status AddTaken() {
    const int64_t now = older_ ? range_->from : range_->to;
    if (now == seen_) return absl::OkStatus();
    return search_->log_->Read(range_->partition, std::min(now, seen_), std::max(now, seen_),
                               [this](const text::RecordFields& record) {
                                 search_->Add(*range_, record);
                                 return true;
                               });
  }

 private:
  struct Place {
    int64_t time_ms = 0;
    int64_t offset = 0;
  };

  static constexpr std::size_t kLookahead = 32;

  int64_t Left() const { return older_ ? read_ - range_->start : range_->end - read_; }
  void MarkSeen(int64_t end) { (older_ ? range_->from : range_->to) = end; }

  RecordSearch* const search_;
  const bool older_;
  Range* const range_;
  // the offset at which the seen range ended, in the search direction, before this request
  const int64_t seen_;
  int64_t size_;              // number of offsets to read in the next chunk
  int64_t read_;              // the offset at which the last chunk ended, in the search direction
  std::deque<Place> places_;  // the next record is at the front
};

absl::Status RecordSearch::Resume(std::string_view seen) {
  is_new_ = seen.empty();
  const std::string id = log_->Id() + " ";
  // The cursor belongs to another log, so treat all records as unseen.
  if (!seen.starts_with(id)) return absl::OkStatus();
  seen.remove_prefix(id.size());
  while (!seen.empty()) {
    Ranges::key_type key;
    Range range;
    const bool good = TakeNumber(&seen, ':', &key.first) && TakeNumber(&seen, ':', &key.second) &&
                      TakeNumber(&seen, '-', &range.from) && TakeNumber(&seen, ' ', &range.to);
    if (!good || range.from > range.to)
      return absl::InvalidArgumentError("the search cursor is malformed");
    ranges_[key] = std::move(range);
  }
  return absl::OkStatus();
}

absl::Status RecordSearch::Refresh() {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, log_->Topics());
  Ranges before = std::exchange(ranges_, {});
  bool has_topic = false;
  for (const ConsoleLog::Topic& topic : topics) {
    if (!query_.topic.empty() && query_.topic != topic.name) continue;
    has_topic = true;
    for (int32_t number = 0; std::cmp_less(number, topic.partitions.size()); ++number) {
      if (query_.partition.value_or(number) != number) continue;
      const ConsoleLog::Partition& now = topic.partitions[static_cast<std::size_t>(number)];
      const Ranges::key_type key = {topic.id, number};
      const auto known = before.find(key);
      Range range = known == before.end() ? Range() : std::move(known->second);
      range.partition = {topic.name, number};
      if (known == before.end()) {
        EVENTLOG_ASSIGN_OR_RETURN(range.from, Begin(range.partition, now));
        range.to = range.from;
      }
      range.start = now.start;
      range.end = std::max(now.start, now.end);
      range.from = std::clamp(range.from, range.start, range.end);
      range.to = std::clamp(range.to, range.from, range.end);
      ranges_[key] = std::move(range);
    }
  }
  is_new_ = false;
  if (!ranges_.empty() || query_.topic.empty()) return absl::OkStatus();
  if (!has_topic) {
    return internal::MakeError(ErrorReason::kUnknownTopic,
                               fmt::format("topic {} does not exist", query_.topic));
  }
  return internal::MakeError(
      ErrorReason::kUnknownPartition,
      fmt::format("topic {} has no partition {}", query_.topic, query_.partition.value_or(0)));
}

// Returns the start offset for a partition that is not in the cursor.
absl::StatusOr<int64_t> RecordSearch::Begin(const TopicPartition& partition,
                                            const ConsoleLog::Partition& now) const {
  // The partition was created after the previous request, so all its records are new.
  if (!is_new_) return now.start;
  if (query_.time_ms.has_value()) return log_->FindTime(partition, *query_.time_ms);
  return query_.offset.value_or(now.end);
}

std::vector<RecordSearch::Range*> RecordSearch::Unfinished() {
  std::vector<Range*> ranges;
  for (auto& [key, range] : ranges_) {
    if (range.Left(query_.older) > 0) ranges.push_back(&range);
  }
  // Put the least searched partitions first, in case the deadline is too short for all of them.
  std::stable_sort(ranges.begin(), ranges.end(), [](const Range* a, const Range* b) {
    return a->to - a->from < b->to - b->from;
  });
  return ranges;
}

absl::Status RecordSearch::Run(absl::Duration most) {
  EVENTLOG_RETURN_IF_ERROR(Refresh());
  // Reading the log's new state does not count, so that every request makes progress.
  const absl::Duration deadline = MonotonicNow() + most;
  const absl::Status done = query_.is_filtered() ? Search(deadline) : Browse(deadline);
  // Ignore a concurrently deleted topic. The next request will no longer list it.
  if (!done.ok() && ReasonOf(done) != ErrorReason::kUnknownTopic) return done;
  std::sort(found_.begin(), found_.end(), [](const Found& a, const Found& b) {
    return std::tie(b.timestamp_ms, *a.partition, b.offset) <
           std::tie(a.timestamp_ms, *b.partition, a.offset);
  });
  return absl::OkStatus();
}

// Merges the records of all partitions by timestamp. Each step takes the newest remaining record
// when browsing backwards, and the oldest when browsing forwards.
absl::Status RecordSearch::Browse(absl::Duration deadline) {
  const std::vector<Range*> ranges = Unfinished();
  const auto size = static_cast<int64_t>(1 + query_.limit / (1 + ranges.size()));
  std::vector<Unseen> parts;
  parts.reserve(ranges.size());
  std::priority_queue<std::pair<int64_t, Unseen*>> next;
  const auto find = [&next](Unseen* part) {
    const absl::Status found = part->Find();
    if (!part->empty()) next.emplace(part->rank(), part);
    return found;
  };
  for (Range* const range : ranges) {
    if (parts.size() >= kMinMergedPartitions && MonotonicNow() >= deadline) break;
    parts.emplace_back(this, range, size);
    EVENTLOG_RETURN_IF_ERROR(find(&parts.back()));
  }
  for (std::size_t taken = 0; taken < query_.limit && !next.empty(); ++taken) {
    Unseen* const part = next.top().second;
    next.pop();
    part->Take();
    EVENTLOG_RETURN_IF_ERROR(find(part));
  }
  for (Unseen& part : parts) EVENTLOG_RETURN_IF_ERROR(part.AddTaken());
  return absl::OkStatus();
}

// Searches the partitions round-robin in chunks, doubling the chunk size while reads are fast.
absl::Status RecordSearch::Search(absl::Duration deadline) {
  struct Part {
    Range* range = nullptr;
    int64_t size = kFirstChunk;
  };
  std::vector<Part> parts;
  for (Range* const range : Unfinished()) parts.push_back({range});
  while (!parts.empty()) {
    for (auto& [range, size] : parts) {
      const absl::Duration begin = MonotonicNow();
      if (begin >= deadline || found_.size() >= query_.limit) return absl::OkStatus();
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_done, SearchChunk(range, size, deadline));
      size = is_done && MonotonicNow() - begin < kQuick ? 2 * size : kFirstChunk;
    }
    std::erase_if(parts, [this](const Part& part) { return part.range->Left(query_.older) == 0; });
  }
  return absl::OkStatus();
}

// Searches the next `size` offsets of a partition. Returns false, and discards the results, if a
// large chunk exceeds the deadline or has too many matches.
absl::StatusOr<bool> RecordSearch::SearchChunk(Range* range, int64_t size,
                                               absl::Duration deadline) {
  const int64_t piece = std::min(size, range->Left(query_.older));
  const int64_t begin = query_.older ? range->from - piece : range->to;
  const std::size_t before = found_.size();
  int64_t searched = 0;
  bool is_done = true;
  EVENTLOG_RETURN_IF_ERROR(
      log_->Read(range->partition, begin, begin + piece, [&](const text::RecordFields& record) {
        ++searched;
        if (Matches(record)) Add(*range, record);
        is_done = piece <= kFirstChunk ||
                  (found_.size() <= before + query_.limit && MonotonicNow() < deadline);
        return is_done;
      }));
  if (!is_done) {
    found_.resize(before);
    return false;
  }
  searched_ += searched;
  (query_.older ? range->from : range->to) += query_.older ? -piece : piece;
  return true;
}

bool RecordSearch::Matches(const text::RecordFields& record) const {
  if (query_.key.has_value() && (record.key.is_null() || record.key.view() != *query_.key)) {
    return false;
  }
  const auto has = [this](std::string_view text) {
    return contains_.Find(text) != std::string_view::npos;
  };
  if (has(record.value.view()) || has(record.key.view())) return true;
  for (const Header& header : record.headers) {
    if (has(header.key) || has(header.value.view())) return true;
  }
  return false;
}

void RecordSearch::Add(const Range& range, const text::RecordFields& record) {
  Found found = {&range.partition, record.offset, record.timestamp_ms};
  if (query_.whole) {
    text::AppendJson(record, &found.json);
  } else {
    found.json = ShortJson(record, contains_);
  }
  found_.push_back(std::move(found));
}

bool RecordSearch::may_wait() const {
  return found_.empty() && std::all_of(ranges_.begin(), ranges_.end(), [](const auto& entry) {
           return entry.second.Left(/*older=*/false) == 0;
         });
}

std::string RecordSearch::ToJson() const {
  std::string json = "{\"records\":[";
  std::string_view before;
  for (const Found& found : found_) {
    absl::StrAppend(&json, internal::ToAbsl(std::exchange(before, ",\n")), found.json);
  }
  absl::StrAppend(&json, "],\"seen\":\"", log_->Id(), " ");
  int64_t older = 0;
  int64_t newer = 0;
  for (const auto& [key, range] : ranges_) {
    absl::StrAppend(&json, key.first, ":", key.second, ":", range.from, "-");
    absl::StrAppend(&json, range.to, " ");
    older += range.Left(/*older=*/true);
    newer += range.Left(/*older=*/false);
  }
  absl::StrAppend(&json, "\",\"searched\":", searched_, ",\"older\":", older, ",\"newer\":", newer,
                  "}");
  return json;
}

}  // namespace eventlog::inline v1::kafka
