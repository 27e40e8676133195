#include "connect/mysql/binlog_state.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using Intervals = std::map<uint64_t, uint64_t>;

constexpr std::size_t kUuidLetters = 36;
constexpr std::string_view kSetPrefix = "gtids:";
constexpr std::string_view kFilePrefix = "file:";

absl::Status InvalidState(std::string_view text) {
  return absl::DataLossError(fmt::format("invalid binlog position: {}", text));
}

// Whether `text` begins with a UUID and a colon.
bool HasUuid(std::string_view text) {
  return text.find_first_not_of("0123456789abcdef-") == kUuidLetters && text[kUuidLetters] == ':' &&
         std::count(text.begin(), text.begin() + kUuidLetters, '-') == 4;
}

void AddInterval(uint64_t first, uint64_t last, Intervals* intervals) {
  auto at = intervals->upper_bound(first);
  if (at != intervals->begin() && std::prev(at)->second + 1 >= first) {
    --at;
  } else {
    at = intervals->emplace_hint(at, first, last);
  }
  at->second = std::max(at->second, last);
  for (auto next = std::next(at); next != intervals->end() && next->first <= at->second + 1;
       next = intervals->erase(next)) {
    at->second = std::max(at->second, next->second);
  }
}

// Parses the form of @@gtid_executed, in which a tag applies to the intervals after it.
absl::StatusOr<BinlogState::GtidSet> SetFromText(std::string_view text) {
  BinlogState::GtidSet set;
  for (absl::string_view part : absl::StrSplit(internal::ToAbsl(text), ',', absl::SkipEmpty())) {
    part = absl::StripAsciiWhitespace(part);
    if (!HasUuid(internal::ToStd(part))) return InvalidState(text);
    const absl::string_view uuid = part.substr(0, kUuidLetters);
    std::string source(uuid);
    for (const absl::string_view word : absl::StrSplit(part.substr(kUuidLetters + 1), ':')) {
      if (!word.empty() &&
          (absl::ascii_isalpha(static_cast<unsigned char>(word[0])) || word[0] == '_')) {
        source = absl::StrCat(uuid, ":", word);
        continue;
      }
      const std::size_t dash = word.find('-');
      int64_t first = 0;
      int64_t last = 0;
      if (!absl::SimpleAtoi(word.substr(0, dash), &first) ||
          !absl::SimpleAtoi(word.substr(dash + 1), &last) || first < 1 || last < first) {
        return InvalidState(text);
      }
      AddInterval(static_cast<uint64_t>(first), static_cast<uint64_t>(last), &set[source]);
    }
  }
  return set;
}

bool Includes(const BinlogState::Domains& ours, const BinlogState::Domains& theirs) {
  return std::all_of(theirs.begin(), theirs.end(), [&ours](const auto& domain) {
    const auto last = ours.find(domain.first);
    return last != ours.end() && last->second.sequence >= domain.second.sequence;
  });
}

bool Includes(const BinlogState::GtidSet& ours, const BinlogState::GtidSet& theirs) {
  for (const auto& [source, intervals] : theirs) {
    const auto own = ours.find(source);
    if (own == ours.end()) return false;
    for (const auto& [first, last] : intervals) {
      const auto after = own->second.upper_bound(first);
      if (after == own->second.begin() || std::prev(after)->second < last) return false;
    }
  }
  return true;
}

bool Includes(const BinlogState::InFile& ours, const BinlogState::InFile& theirs) {
  // A file's number has at least six digits.
  const auto order = [](const FileOffset& at) {
    return std::tuple(at.file.size(), std::string_view(at.file), at.offset);
  };
  return ours.server_uuid == theirs.server_uuid && order(ours.end) >= order(theirs.end);
}

}  // namespace

std::string IdToText(const TransactionId& id) {
  if (const auto* const gtid = std::get_if<MariaDbGtid>(&id)) {
    return fmt::format("{}-{}-{}", gtid->domain, gtid->server, gtid->sequence);
  }
  if (const auto* const gtid = std::get_if<MysqlGtid>(&id)) {
    return absl::StrCat(gtid->source, ":", gtid->number);
  }
  return absl::StrCat(std::get<FileOffset>(id).file, ":", std::get<FileOffset>(id).offset);
}

absl::StatusOr<TransactionId> IdFromText(std::string_view text) {
  if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos) {
    uint64_t number = 0;
    if (!absl::SimpleAtoi(internal::ToAbsl(text.substr(colon + 1)), &number)) {
      return InvalidState(text);
    }
    std::string before(text.substr(0, colon));
    if (HasUuid(text)) return MysqlGtid{std::move(before), number};
    return FileOffset{std::move(before), number};
  }
  const std::vector<std::string> parts = absl::StrSplit(internal::ToAbsl(text), '-');
  MariaDbGtid gtid;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[0], &gtid.domain) ||
      !absl::SimpleAtoi(parts[1], &gtid.server) || !absl::SimpleAtoi(parts[2], &gtid.sequence)) {
    return InvalidState(text);
  }
  return gtid;
}

std::string BinlogState::ToText() const {
  if (const auto* const at = As<InFile>()) {
    return fmt::format("{}{}:{}", kFilePrefix, at->server_uuid, IdToText(at->end));
  }
  std::string text;
  if (const auto* const domains = As<Domains>()) {
    for (const auto& [domain, gtid] : *domains) text += (text.empty() ? "" : ",") + IdToText(gtid);
    return text;
  }
  for (const auto& [source, intervals] : std::get<GtidSet>(form_)) {
    absl::StrAppend(&text, text.empty() ? "" : ",", source);
    for (const auto& [first, last] : intervals) absl::StrAppend(&text, ":", first, "-", last);
  }
  return std::string(kSetPrefix) + text;
}

absl::StatusOr<BinlogState> BinlogState::FromText(std::string_view text) {
  BinlogState state;
  if (text.starts_with(kSetPrefix)) {
    EVENTLOG_ASSIGN_OR_RETURN(state.form_, SetFromText(text.substr(kSetPrefix.size())));
    return state;
  }
  if (text.starts_with(kFilePrefix)) {
    const std::string_view rest = text.substr(kFilePrefix.size());
    if (!HasUuid(rest)) return InvalidState(text);
    EVENTLOG_ASSIGN_OR_RETURN(const TransactionId end, IdFromText(rest.substr(kUuidLetters + 1)));
    if (!std::holds_alternative<FileOffset>(end)) return InvalidState(text);
    state.form_ = InFile{std::string(rest.substr(0, kUuidLetters)), std::get<FileOffset>(end)};
    return state;
  }
  for (const absl::string_view part :
       absl::StrSplit(internal::ToAbsl(text), ',', absl::SkipEmpty())) {
    EVENTLOG_ASSIGN_OR_RETURN(const TransactionId id, IdFromText(internal::ToStd(part)));
    if (!std::holds_alternative<MariaDbGtid>(id)) return InvalidState(text);
    state.Add(id);
  }
  return state;
}

void BinlogState::Add(const TransactionId& id) {
  if (id.index() != form_.index()) return;
  if (const auto* const gtid = std::get_if<MariaDbGtid>(&id)) {
    std::get<Domains>(form_)[gtid->domain] = *gtid;
  } else if (const auto* const one = std::get_if<MysqlGtid>(&id)) {
    AddInterval(one->number, one->number, &std::get<GtidSet>(form_)[one->source]);
  } else {
    std::get<InFile>(form_).end = std::get<FileOffset>(id);
  }
}

bool BinlogState::Covers(const BinlogState& other) const {
  return std::visit(
      [&other]<typename Form>(const Form& ours) {
        return other.As<Form>() != nullptr && Includes(ours, *other.As<Form>());
      },
      form_);
}

}  // namespace eventlog::inline v1::mysql
