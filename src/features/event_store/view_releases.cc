#include "event_store/view_releases.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "event_store/validation.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::string_view kReleaseNotePrefix = "release:";
constexpr std::string_view kCanReset = "reset";
constexpr ErrorReason kInvalidViewReasons[] = {
    ErrorReason::kLogTruncated, ErrorReason::kBeyondHighWatermark, ErrorReason::kWrongLog,
    ErrorReason::kDurableDataMissing};
constexpr int64_t kActualOffsetBias = 2;  // a note's number is not negative, and 0 means none

absl::Status DecodeCheckNote(const internal::ViewNote& note) {
  const std::size_t space = note.text.find(' ');
  for (const ErrorReason reason : kInvalidViewReasons) {
    if (note.text.substr(0, space) != ErrorReasonName(reason)) continue;
    absl::Status error = internal::MakeError(reason, note.text.substr(space + 1));
    if (note.number == 0) return error;
    return internal::WithActualOffset(std::move(error), note.number - kActualOffsetBias);
  }
  return absl::OkStatus();
}

}  // namespace

std::optional<Release> Release::FromText(std::string_view text) {
  const std::size_t space = text.find(' ');
  if (space == std::string_view::npos) return std::nullopt;
  int64_t version = 0;
  const char* const end = std::from_chars(text.data(), text.data() + space, version).ptr;
  std::optional<ViewQuery> query = ViewQuery::FromText(text.substr(space + 1));
  if (end != text.data() + space || version < 1 || !query.has_value()) return std::nullopt;
  return Release{version, *std::move(query)};
}

std::string Release::ToText() const { return fmt::format("{} {}", version, query.ToText()); }

std::string Release::NoteKey() const { return std::string(kReleaseNotePrefix) + ToText(); }

internal::ViewNote Release::Note() const {
  return {start, std::string(can_reset ? kCanReset : "")};
}

absl::StatusOr<ViewReleases> ViewReleases::Load(Store* store, std::string_view view) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto notes,
                            internal::ReadViewNotes(store->log(), store->name(), view));
  ViewReleases releases;
  for (const auto& [key, note] : notes) {
    if (key == kRebuildNote) {
      releases.requested_version = note.number;
    } else if (key == kCheckNote) {
      releases.check = DecodeCheckNote(note);
    } else if (key == kBuiltNote) {
      const std::size_t space = note.text.find(' ');
      releases.built_version = note.number;
      releases.claim = {note.text.substr(0, space), note.text.substr(space + 1)};
    } else if (key.starts_with(kReleaseNotePrefix)) {
      std::optional<Release> release = Release::FromText(key.substr(kReleaseNotePrefix.size()));
      if (!release.has_value()) continue;
      release->can_reset = note.text == kCanReset;
      release->start = note.number;
      releases.started.push_back(*std::move(release));
    }
  }
  std::ranges::stable_sort(releases.started, {}, &Release::start);
  return releases;
}

internal::ViewNote ViewReleases::BuiltNote(int64_t version, const ViewClaim& claim) {
  return {version, claim.owner + " " + claim.detail};
}

std::optional<internal::ViewNote> ViewReleases::InvalidViewNote(const absl::Status& error) {
  const ErrorReason reason = ReasonOf(error);
  if (std::ranges::count(kInvalidViewReasons, reason) == 0) return std::nullopt;
  return internal::ViewNote{
      ActualOffset(error).value_or(-kActualOffsetBias) + kActualOffsetBias,
      fmt::format("{} {}", ErrorReasonName(reason), internal::ToStd(error.message()))};
}

int64_t ViewReleases::WantedVersion() const {
  int64_t version = requested_version.value_or(0);
  for (const Release& release : started) version = std::max(version, release.version);
  return version;
}

absl::Status CheckNameIsFree(Store* store, std::string_view view) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, store->log().CommittedOffsets(view));
  for (const TopicPartitionOffset& offset : offsets) {
    if (offset.topic == store->name()) continue;
    return Invalid(fmt::format("the name {} is in use for {}; choose another, or delete that group",
                               view, offset.topic));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
