#include "event_store/event_format.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/checksum.h"
#include "event_store/validation.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

std::optional<int64_t> ParseDecimal(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

}  // namespace

Headers HeadersOf(const NewEvent& event) {
  Headers headers;
  headers.Add(kTypeHeader, event.type);
  for (auto tag = event.tags.begin(); tag != event.tags.end(); ++tag) {
    if (std::find(event.tags.begin(), tag, *tag) == tag) headers.Add(kTagHeader, *tag);
  }
  if (event.schema_version != 1) headers.Add(kSchemaHeader, std::to_string(event.schema_version));
  for (const Header& header : event.metadata.view()) headers.Add(header.key, header.value);
  return headers;
}

absl::StatusOr<Record> NoticeOf(const Erasure& erasure) {
  if (erasure.stream.empty() == erasure.tag.empty()) {
    return Invalid("an erasure needs either a stream or a tag");
  }
  const Header target = erasure.tag.empty() ? Header{kErasedStreamHeader, erasure.stream}
                                            : Header{kErasedTagHeader, erasure.tag};
  EVENTLOG_RETURN_IF_ERROR(CheckName("the name to erase", target.value.view()));
  return Record{.headers = Headers({kErasureStarted, target})};
}

Record CommandRecord(std::string_view command_id, int64_t position, std::string_view digest) {
  Headers headers({{kCommandHeader, command_id}, {kPositionHeader, std::to_string(position)}});
  if (!digest.empty()) headers.Add(kSubjectHeader, digest);
  return {.headers = std::move(headers)};
}

Record VersionRecord(int64_t position, int64_t notice) {
  return {.headers = Headers({{kOutdatedHeader, std::to_string(position)},
                              {kPositionHeader, std::to_string(notice)}})};
}

std::string SubjectOf(std::string_view stream, std::vector<std::string_view> tags) {
  if (!stream.empty()) return fmt::format("={}", stream);
  std::sort(tags.begin(), tags.end());
  tags.erase(std::unique(tags.begin(), tags.end()), tags.end());
  std::string subject;
  for (const std::string_view tag : tags) subject += fmt::format("{}:{}", tag.size(), tag);
  return subject;
}

std::string SubjectDigest(std::string_view command_id, std::string_view subject) {
  return fmt::format("{:04x}", internal::Hash64(subject, internal::Hash64(command_id)) & 0xffff);
}

std::string SubjectDigestIn(const RecordView& record) {
  const HeadersView headers = record.headers();
  if (!IsEvent(record)) {
    if (!headers.Last(kPositionHeader).has_value()) return std::string(kNoSubject);
    return std::string(headers.Last(kSubjectHeader).value_or(""));
  }
  return SubjectDigest(headers.Last(kCommandHeader).value_or(""),
                       SubjectOf(record.key(), TagsIn(record)));
}

std::vector<std::string_view> TagsIn(const RecordView& record) {
  std::vector<std::string_view> tags;
  for (const Header& header : record.headers()) {
    if (header.key == kTagHeader) tags.push_back(header.value.view());
  }
  return tags;
}

EncodedCommit::EncodedCommit(const std::vector<NewEvent>& events, std::string_view command_id)
    : headers_(std::max<std::size_t>(events.size(), command_id.empty() ? 0 : 1)),
      records_(headers_.size()) {
  for (std::size_t i = 0; i < events.size(); ++i) {
    const NewEvent& event = events[i];
    headers_[i] = HeadersOf(event);
    if (events.size() > 1)
      headers_[i].Add(kCommitHeader, fmt::format("{}/{}", i + 1, events.size()));
    records_[i] = {.value = event.data, .timestamp = event.timestamp};
    if (!event.stream.empty()) records_[i].key = event.stream;
  }
  if (!command_id.empty()) headers_.back().Add(kCommandHeader, command_id);
  for (std::size_t i = 0; i < records_.size(); ++i) records_[i].headers = headers_[i].view();
}

std::optional<int64_t> NumberIn(const HeadersView& headers, std::string_view name) {
  const std::optional<std::string_view> text = headers.Last(name);
  return text.has_value() ? ParseDecimal(*text) : std::nullopt;
}

CommitBounds CommitOf(const RecordView& record) {
  const int64_t position = record.offset();
  const std::string_view text = record.headers().Last(kCommitHeader).value_or("");
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {position, position};
  const int64_t number = ParseDecimal(text.substr(0, slash)).value_or(0);
  const int64_t count = ParseDecimal(text.substr(slash + 1)).value_or(0);
  if (number < 1 || number > std::min(count, position + 1) || count > INT32_MAX) {
    return {position, position};
  }
  return {position - (number - 1), position + (count - number)};
}

std::optional<Erasure> ErasureIn(const RecordView& record) {
  if (IsEvent(record)) return std::nullopt;
  Erasure erasure = {std::string(record.headers().Last(kErasedStreamHeader).value_or("")),
                     std::string(record.headers().Last(kErasedTagHeader).value_or(""))};
  if (erasure.stream.empty() == erasure.tag.empty()) return std::nullopt;
  return erasure;
}

absl::Time DeadlineIn(const RecordView& notice) {
  const std::optional<int64_t> deadline_ms = NumberIn(notice.headers(), kDeadlineHeader);
  return deadline_ms.has_value() ? absl::FromUnixMillis(*deadline_ms) : absl::InfinitePast();
}

RecordSelector SelectorOfStream(std::string_view stream) { return {Header{.value = stream}}; }

RecordSelector SelectorOfErasure(const Erasure& erasure) {
  return erasure.tag.empty() ? SelectorOfStream(erasure.stream)
                             : RecordSelector{Header{kTagHeader, erasure.tag}};
}

// The terms are in the order of their usual selectivity, in which the search tries them.
std::vector<RecordSelector> SelectorsOf(const EventQuery& query) {
  std::vector<RecordSelector> selectors(query.empty() ? 1 : 0);
  for (const EventFilter& filter : query) {
    RecordSelector terms;
    if (filter.stream.has_value()) terms = SelectorOfStream(*filter.stream);
    for (const std::string& tag : filter.tags) terms.push_back({kTagHeader, tag});
    for (const std::string& type : filter.types) {
      selectors.emplace_back(terms).push_back({kTypeHeader, type});
    }
    if (filter.types.empty()) selectors.push_back(std::move(terms));
  }
  return selectors;
}

absl::Status ForEachRecord(const ManagedTopic& topic, ManagedRead read,
                           absl::FunctionRef<absl::Status(const RecordView&)> visit) {
  for (ConsumerRecords records; read.begin < read.end;) {
    EVENTLOG_RETURN_IF_ERROR(topic.Read(&read, &records));
    for (const RecordView& record : records) EVENTLOG_RETURN_IF_ERROR(visit(record));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
