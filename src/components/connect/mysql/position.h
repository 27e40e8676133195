// Positions in the change stream of a MariaDB server.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "connect/mysql/table_types.h"

namespace eventlog::inline v1::mysql {

// A global transaction ID, which is the same on all replicas: "0-7-12".
struct Gtid {
  uint32_t domain = 0;
  uint32_t server = 0;
  uint64_t sequence = 0;

  std::string ToText() const;
  // DataLoss: `text` is not a GTID.
  static absl::StatusOr<Gtid> FromText(std::string_view text);
  friend auto operator<=>(const Gtid&, const Gtid&) = default;
};

// A binlog position, given as the last transaction of each replication domain: "0-7-12,1-7-3".
class GtidState {
 public:
  std::string ToText() const;
  static absl::StatusOr<GtidState> FromText(std::string_view text);

  void Add(const Gtid& gtid) { last_[gtid.domain] = gtid; }
  // Whether this state includes all transactions that `other` includes.
  bool Covers(const GtidState& other) const;

 private:
  std::map<uint32_t, Gtid> last_;
};

inline constexpr int64_t kAllChanges = std::numeric_limits<int64_t>::max();

// Identifies a MariaDB transaction, and counts how many of its row changes the log has stored.
struct PartOfTransaction {
  Gtid gtid = {};
  int64_t time_s = 0;  // commit time; distinguishes a GTID that a restored database has reused
  int64_t changes = 0;
};

// How far the initial snapshot has read: the current table and the last row in it.
struct SnapshotPosition {
  std::string table = {};
  std::vector<std::string> key = {};  // key of the last row, as text; empty if the table is done
};

// The source position that is stored in the log. The log contains all changes up to `state`. At
// most one of `transaction` and `snapshot` is set.
struct Position {
  GtidState state = {};
  std::optional<PartOfTransaction> transaction = {};  // the transaction after `state`
  std::optional<SnapshotPosition> snapshot = {};      // progress of the snapshot taken at `state`
  // The column types that apply to the changes after this position. nullopt if they were never
  // queried, or are too large to store.
  std::optional<TableTypes> types = {};

  std::string ToText() const;
  static absl::StatusOr<Position> FromText(std::string_view text);
};

}  // namespace eventlog::inline v1::mysql
