// Interprets the notes of a view: the releases that have started it, the last claim, and a request
// to rebuild it.
//
// The view's group has these notes (format/offset_commit.h), whose topics begin with
// `__:view:<store>:` and continue as follows. view_query.h specifies the text of a query.
//
//   release:<version> <query>  A process has started with this definition. `offset` is higher for
//                              a later start, and `metadata` is "reset" if it has that handler
//   rebuild                    A rebuild was requested. `offset` is the lowest version that may
//                              carry it out, and `metadata` is empty
//   built                      The last claim. `offset` is its version, and `metadata` is
//                              "<owner> <detail>" (docs/format.md, "Views")
//   check                      The group's checkpoint may not be that of the view's database.
//                              `metadata` is empty until a process has compared them, and then
//                              "<reason> <message>" if the view is invalid. `offset` is 0, or the
//                              error's ActualOffset plus 2
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "event_store/store.h"
#include "event_store/view_query.h"
#include "eventlog/event_store/view_database.h"
#include "eventlog/internal/view_notes.h"

namespace eventlog::inline v1::event_store_internal {

inline constexpr char kBuiltNote[] = "built";
inline constexpr char kCheckNote[] = "check";
inline constexpr char kRebuildNote[] = "rebuild";

// A view as one release of the application defines it.
struct Release {
  // The inverse of ToText. Returns nullopt for any other text.
  static std::optional<Release> FromText(std::string_view text);
  std::string ToText() const;
  std::string NoteKey() const;
  internal::ViewNote Note() const;

  int64_t version = 1;
  ViewQuery query;
  bool can_reset = false;
  int64_t start = 0;  // higher for a release that has started a process more recently
};

struct ViewReleases {
  static absl::StatusOr<ViewReleases> Load(Store* store, std::string_view view);
  static internal::ViewNote BuiltNote(int64_t version, const ViewClaim& claim);
  // Returns nullopt unless the error means that no release can continue the view.
  static std::optional<internal::ViewNote> InvalidViewNote(const absl::Status& error);

  // The highest version that has started or was requested, or 0.
  int64_t WantedVersion() const;
  // Whether the group's checkpoint is obsolete, because the view is about to start over.
  bool AwaitsRebuild() const {
    return requested_version.has_value() || WantedVersion() > built_version;
  }

  std::vector<Release> started = {};  // ordered by Release::start
  std::optional<int64_t> requested_version = {};
  int64_t built_version = 1;
  ViewClaim claim = {};
  std::optional<absl::Status> check = {};  // OK: it is pending. Otherwise why the view is invalid
};

// A name is a group of the log, so a view would stand by for one of another store.
absl::Status CheckNameIsFree(Store* store, std::string_view view);

}  // namespace eventlog::inline v1::event_store_internal
