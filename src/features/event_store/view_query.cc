#include "event_store/view_query.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

std::vector<std::string_view> SplitAt(char separator, std::string_view text) {
  std::vector<std::string_view> parts;
  for (std::size_t end = 0; end != std::string_view::npos; text.remove_prefix(end + 1)) {
    end = text.find(separator);
    parts.push_back(text.substr(0, end));
  }
  return parts;
}

std::string PercentEncoded(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const bool is_plain = c > ' ' && c <= '~' && c != '%' && c != '&' && c != '|';
    text += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return text;
}

std::string PercentDecoded(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<unsigned char>(text[i]);
    if (byte == '%' && i + 2 < text.size()) {
      std::from_chars(text.data() + i + 1, text.data() + i + 3, byte, 16);
      i += 2;
    }
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace

ViewQuery::ViewQuery(const EventQuery& query) {
  for (const RecordSelector& selector : SelectorsOf(query)) {
    Terms terms;
    for (const Header& header : selector) terms.emplace(header.key, header.value.view());
    alternatives_.insert(std::move(terms));
  }
}

std::optional<ViewQuery> ViewQuery::FromText(std::string_view text) {
  ViewQuery query;
  for (const std::string_view alternative : SplitAt('|', text)) {
    Terms terms;
    for (const std::string_view term : SplitAt('&', alternative)) {
      const std::size_t equals = term.find('=');
      if (equals == std::string_view::npos) continue;
      const std::string_view name = term.substr(0, equals);
      if (!name.empty() && name != kTypeHeader && name != kTagHeader) return std::nullopt;
      terms.emplace(name, PercentDecoded(term.substr(equals + 1)));
    }
    query.alternatives_.insert(std::move(terms));
  }
  return query.ToText() == text ? std::optional(std::move(query)) : std::nullopt;
}

std::string ViewQuery::ToText() const {
  std::string text;
  for (const Terms& terms : alternatives_) {
    if (&terms != &*alternatives_.begin()) text += '|';
    for (const auto& term : terms) {
      if (&term != &*terms.begin()) text += '&';
      text += term.first + "=" + PercentEncoded(term.second);
    }
  }
  return text;
}

bool ViewQuery::Covers(const Terms& terms) const {
  return std::ranges::any_of(alternatives_, [&terms](const Terms& required) {
    return std::ranges::includes(terms, required);
  });
}

absl::StatusOr<std::optional<MissedEvent>> ViewQuery::FirstMissed(Store* store,
                                                                  const ViewQuery& other,
                                                                  int64_t after,
                                                                  int64_t last) const {
  std::vector<RecordSelector> added;
  for (const Terms& terms : other.alternatives_) {
    if (Covers(terms)) continue;
    RecordSelector& selector = added.emplace_back();
    for (const auto& [name, value] : terms) selector.push_back({name, value});
  }
  if (added.empty()) return std::nullopt;
  EventPage page;
  for (EventRange range = {after, last + 1}; !page.caught_up(); range = page.next()) {
    EVENTLOG_RETURN_IF_ERROR(PageReader(store, added, &page).Read(range));
    for (const EventView& event : page) {
      Terms terms = {{"", std::string(event.stream())}};
      terms.emplace(kTypeHeader, event.type());
      for (const std::string_view tag : event.tags()) terms.emplace(kTagHeader, tag);
      if (Covers(terms)) continue;
      return MissedEvent{event.position(), CommitOf(PageReader::RecordOf(event)).first,
                         std::string(event.type())};
    }
  }
  return std::nullopt;
}

}  // namespace eventlog::inline v1::event_store_internal
