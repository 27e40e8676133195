#include "cli/event_json.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/json_bytes.h"
#include "text/json_text.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

using event_store_internal::ArchiveBegin;
using event_store_internal::ArchivedCommand;
using event_store_internal::ArchivedEvent;
using event_store_internal::ArchivedRestore;
using event_store_internal::ArchivedVersion;
using event_store_internal::ArchiveEnd;

constexpr int64_t kExportVersion = 1;
constexpr int64_t kMaxPosition = int64_t{1} << 62;

void AppendName(std::string_view member, std::string_view name, std::string* to) {
  if (name.empty()) return;
  absl::StrAppend(to, ",\"", internal::ToAbsl(member), "\":");
  text::AppendBytes(name, to);
}

void AppendEvent(const ArchivedEvent& archived, std::string* to) {
  const NewEvent& event = archived.event;
  AppendName("stream", event.stream, to);
  AppendName("type", event.type, to);
  absl::StrAppend(to, ",\"schema_version\":", event.schema_version, ",\"tags\":[");
  for (const std::string& tag : event.tags) {
    if (&tag != event.tags.data()) to->push_back(',');
    text::AppendBytes(tag, to);
  }
  to->append("],\"data\":");
  text::AppendBytes(event.data, to);
  to->append(",\"metadata\":");
  text::AppendHeaders(event.metadata.view(), to);
  AppendName("command_id", archived.command_id, to);
  absl::StrAppend(to, ",\"commit\":", archived.commit_position.value_or(kStartPosition));
}

// Decodes the members of an object one by one, and keeps the first error.
class EntryMembers {
 public:
  explicit EntryMembers(const text::RawMembers& members) {
    members_.reserve(members.size());
    for (const auto& [name, value] : members) members_.push_back({text::StringOf(name), value});
  }

  bool Has(std::string_view name) const {
    return std::ranges::find(members_, name, &Member::name) != members_.end();
  }
  // Returns an empty text if the member is missing or null.
  std::string_view Take(std::string_view name) {
    std::string_view value;
    for (Member& member : members_) {
      if (member.name != name) continue;
      if (!value.empty()) Fail(fmt::format("the member \"{}\" appears twice", name));
      value = std::exchange(member.value, {});
    }
    return value == "null" ? std::string_view() : value;
  }
  std::string Bytes(const char* name) { return Decode(name, Take(name)); }
  std::string Name(const char* name) {
    std::string bytes = Bytes(name);
    if (bytes.empty()) Fail(fmt::format("\"{}\" must not be empty", name));
    return bytes;
  }
  // An object or an array stands for its text.
  std::string Data() {
    const std::string_view data = Take("data");
    return data.empty() || text::IsBytes(data) ? Decode("data", data) : text::CompactJson(data);
  }
  std::vector<std::string> Tags() {
    const std::string_view array = Take("tags");
    std::vector<std::string> tags;
    if (array.starts_with('[')) {
      for (const auto tag : text::JsonElements(array)) tags.push_back(Decode("tags", tag));
    } else if (!array.empty()) {
      Fail("\"tags\" must be an array");
    }
    return tags;
  }
  Headers Metadata() {
    Headers headers;
    const std::string_view pairs = Take("metadata");
    if (!pairs.empty()) status_.Update(text::HeadersFromJson("metadata", pairs, &headers));
    return headers;
  }
  std::optional<int64_t> Number(const char* name, int64_t max = kMaxPosition) {
    const std::string_view digits = Take(name);
    if (digits.empty()) return std::nullopt;
    return Value(text::IntegerFromJson(name, digits, max));
  }
  // Like Number, but also accepts kStartPosition.
  int64_t Position(const char* name) {
    const std::string_view digits = Take(name);
    return digits == "-1" ? kStartPosition
                          : Value(text::IntegerFromJson(name, digits, kMaxPosition));
  }
  std::optional<absl::Time> Time() {
    const std::string_view time = Take("time");
    if (time.empty()) return std::nullopt;
    return absl::FromUnixMillis(Value(time.starts_with('"')
                                          ? text::ParseTimeMs("\"time\"", text::StringOf(time))
                                          : text::IntegerFromJson("time", time, INT64_MAX)));
  }
  absl::Status Finish() {
    for (const Member& member : members_) {
      if (member.value.empty()) continue;
      Fail(fmt::format("unexpected member \"{}\"", member.name));
      break;
    }
    return status_;
  }
  void Fail(const std::string& why) { status_.Update(absl::InvalidArgumentError(why)); }

 private:
  struct Member {
    std::string name;
    std::string_view value;  // empty once it is taken
  };

  template <typename T>
  T Value(absl::StatusOr<T> result) {
    status_.Update(result.status());
    return std::move(result).value_or(T());
  }
  std::string Decode(const char* name, std::string_view json) {
    return json.empty() ? "" : Value(text::BytesFromJson(name, json)).value_or("");
  }

  std::vector<Member> members_;
  absl::Status status_;
};

ArchivedEvent EventIn(EntryMembers* members) {
  return {{.stream = members->Bytes("stream"),
           .type = members->Bytes("type"),
           .data = members->Data(),
           .tags = members->Tags(),
           .schema_version =
               static_cast<int32_t>(members->Number("schema_version", INT32_MAX).value_or(1)),
           .metadata = members->Metadata()},
          members->Bytes("command_id"),
          members->Number("commit")};
}

}  // namespace

void AppendEntry(const ArchiveEntry& entry, std::string* to) {
  if (const auto* const begin = std::get_if<ArchiveBegin>(&entry.content)) {
    to->append(fmt::format("{{\"export\":{},\"restored\":{}", kExportVersion, begin->has_restores));
    AppendName("store_id", begin->store_id, to);
    to->append("}\n");
    return;
  }
  const int64_t position = entry.position.value_or(kStartPosition);
  if (std::holds_alternative<ArchiveEnd>(entry.content)) {
    absl::StrAppend(to, "{\"head\":", position, "}\n");
    return;
  }
  // RFC 3339 ends with the year 9999.
  constexpr int64_t kMaxTextTimeMs = 253'402'300'799'999;
  const int64_t time_ms = absl::ToUnixMillis(entry.time.value_or(absl::UnixEpoch()));
  absl::StrAppend(
      to, "{\"position\":", position, ",\"time\":",
      time_ms > kMaxTextTimeMs ? absl::StrCat(time_ms) : "\"" + text::TimeText(time_ms) + "\"");
  if (const auto* const event = std::get_if<ArchivedEvent>(&entry.content)) {
    AppendEvent(*event, to);
  } else if (const auto* const command = std::get_if<ArchivedCommand>(&entry.content)) {
    AppendName("command", command->id, to);
    absl::StrAppend(to, ",\"result\":", command->result.value_or(position));
    AppendName("subject", command->subject_digest, to);
  } else if (const auto* const changed = std::get_if<ArchivedVersion>(&entry.content)) {
    absl::StrAppend(to, ",\"last_event\":", changed->last_event,
                    ",\"stream_version\":", changed->version);
  } else if (const auto* const erasure = std::get_if<Erasure>(&entry.content)) {
    AppendName("erased_stream", erasure->stream, to);
    AppendName("erased_tag", erasure->tag, to);
  } else {
    absl::StrAppend(to, ",\"restored_after\":", std::get<ArchivedRestore>(entry.content).last_kept);
  }
  to->append("}\n");
}

absl::StatusOr<ArchiveEntry> EntryFromJson(std::string_view line) {
  text::RawMembers raw;
  EVENTLOG_RETURN_IF_ERROR(text::CheckJson("invalid JSON", line, &raw));
  if (!text::WithoutBlanks(line).starts_with('{')) {
    return absl::InvalidArgumentError("expected a JSON object");
  }
  EntryMembers members(raw);
  ArchiveEntry entry = {members.Number("position"), members.Time()};
  if (members.Has("export")) {
    if (members.Number("export") != kExportVersion) members.Fail("a newer version has written it");
    entry.content = ArchiveBegin{members.Take("restored") == "true", members.Bytes("store_id")};
  } else if (members.Has("head")) {
    entry = {.position = members.Position("head"), .content = ArchiveEnd()};
  } else if (members.Has("command")) {
    entry.content = ArchivedCommand{members.Name("command"), members.Number("result"),
                                    members.Bytes("subject")};
  } else if (members.Has("last_event")) {
    entry.content =
        ArchivedVersion{members.Position("last_event"), members.Position("stream_version")};
  } else if (members.Has("erased_stream")) {
    entry.content = Erasure{.stream = members.Name("erased_stream")};
  } else if (members.Has("erased_tag")) {
    entry.content = Erasure{.tag = members.Name("erased_tag")};
  } else if (members.Has("restored_after")) {
    entry.content = ArchivedRestore{members.Position("restored_after")};
  } else {
    entry.content = EventIn(&members);
  }
  EVENTLOG_RETURN_IF_ERROR(members.Finish());
  return entry;
}

}  // namespace eventlog::inline v1::cli
