// The application that the campaign of changes operates: two views and an outbox in one database.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/projection.h"
#include "eventlog/sqlite_outbox.h"
#include "system/modes/shared_database.h"

namespace eventlog::test::modes {

// Each is also the name of its table.
inline constexpr std::array<const char*, 2> kViewNames = {"sales", "fees"};
inline constexpr char kRelayName[] = "relay";

struct ViewCode {
  int32_t version = 1;
  std::vector<std::string> types = {};
};
using ServiceRelease = std::array<ViewCode, kViewNames.size()>;

// A connection that waits for other writers.
class ServiceDatabase : public SharedDatabase {
 public:
  explicit ServiceDatabase(std::string path) : SharedDatabase(std::move(path)) {
    sqlite3_busy_timeout(connection(), 60'000);
  }

  absl::Status CreateViews();
  // Returns the rows of a view, in the order of their insertion.
  absl::StatusOr<std::vector<std::string>> RowsOf(std::size_t view);
  // Replaces the whole database, while others have it open.
  absl::Status CopyFrom(const ServiceDatabase& source);
};

// Returns the handlers of a view, without a name. Each row records the version that has written it.
ProjectionOptions HandlersOf(std::size_t view, const ViewCode& code, ServiceDatabase* database);

// What one process of the application runs. It opens the shared log for itself.
class ServiceWorker {
 public:
  static absl::StatusOr<std::unique_ptr<ServiceWorker>> Start(const std::string& directory,
                                                              const std::string& database,
                                                              const ServiceRelease& release);

  Projection& view(std::size_t index) { return views_[index]; }
  Connector& relay() { return outbox_.connector(); }

 private:
  Log log_;
  std::vector<std::unique_ptr<ServiceDatabase>> connections_;
  std::vector<Projection> views_;
  SqliteOutbox outbox_;
};

}  // namespace eventlog::test::modes
