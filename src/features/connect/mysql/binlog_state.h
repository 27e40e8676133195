// Identifies transactions, and the set of them that precede a point in a binlog.
//
// The source's position is a JSON object. Its member `state` has the transactions that the log
// contains completely: `0-7-12,1-7-3` for MariaDB, and `gtids:<GTID set>` or `file:<server
// UUID>:<file>:<offset>` for MySQL. `gtid` and `time` identify the next transaction, of which the
// log has the first `changes` changes, or all if that member is absent. During a snapshot, `table`
// and `key` name the last row, in hex, and `order` is a checksum of the key's definition.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::mysql {

// MariaDB's global transaction ID, which is the same on all replicas: "0-7-12".
struct MariaDbGtid {
  uint32_t domain = 0;
  uint32_t server = 0;
  uint64_t sequence = 0;

  bool operator==(const MariaDbGtid&) const = default;
};

// MySQL's: "3e11fa47-71ca-11e1-9e33-c80aa9429562:23".
struct MysqlGtid {
  std::string source = {};  // a UUID, which ":" and a tag may follow
  uint64_t number = 0;

  bool operator==(const MysqlGtid&) const = default;
};

// Where a transaction ends in the binlog of one MySQL server: "binlog.000002:1570".
struct FileOffset {
  std::string file = {};
  uint64_t offset = 0;

  bool operator==(const FileOffset&) const = default;
};

using TransactionId = std::variant<MariaDbGtid, MysqlGtid, FileOffset>;

std::string IdToText(const TransactionId& id);
// DataLoss: `text` is not the ID of a transaction.
absl::StatusOr<TransactionId> IdFromText(std::string_view text);

// Has the form of one kind of TransactionId, and accepts only IDs of that kind.
class BinlogState {
 public:
  // The last transaction of each replication domain: "0-7-12,1-7-3".
  using Domains = std::map<uint32_t, MariaDbGtid>;
  // The first and last numbers of each source's intervals: "gtids:UUID:1-5:7,UUID:1-2".
  using GtidSet = std::map<std::string, std::map<uint64_t, uint64_t>>;
  // "file:UUID:binlog.000002:1570"
  struct InFile {
    std::string server_uuid = {};
    FileOffset end = {};
  };

  std::string ToText() const;
  static absl::StatusOr<BinlogState> FromText(std::string_view text);

  void Add(const TransactionId& id);
  // Whether this state includes all transactions that `other` includes. False if their forms or
  // servers differ.
  bool Covers(const BinlogState& other) const;
  // Returns null if the state has another form.
  template <typename Form>
  const Form* As() const {
    return std::get_if<Form>(&form_);
  }

 private:
  std::variant<Domains, GtidSet, InFile> form_;
};

}  // namespace eventlog::inline v1::mysql
