#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/validation_errors.h"
#include "connect/mysql/binlog.h"
#include "connect/mysql/cascades.h"
#include "connect/mysql/change_records.h"
#include "connect/mysql/position.h"
#include "connect/mysql/server_check.h"
#include "connect/mysql/session.h"
#include "connect/mysql/snapshot.h"
#include "connect/mysql/table_types.h"
#include "eventlog/clock.h"
#include "eventlog/mysql_source.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/record.h"
#include "group/subscription.h"

namespace eventlog::inline v1 {
namespace mysql {
namespace {

// A poll returns as soon as it reaches one of these limits.
constexpr int64_t kEnoughBytes = int64_t{1} << 20;
constexpr int kEnoughTransactions = 1000;
// Bytes reserved in each log write for the source position, including a safety margin.
constexpr int64_t kPositionBytes = 16 << 10;
// A poll of a responsive server takes less time than this. Wakeup interrupts only calls that have
// run for longer.
constexpr absl::Duration kLongCall = absl::Seconds(1);

constexpr std::string_view kStartOverHint =
    "To start over with a new snapshot of all rows, use a different connector name";

int64_t BytesOf(const std::vector<Record>& records) {
  int64_t bytes = 0;
  for (const Record& record : records) {
    bytes += static_cast<int64_t>(internal::MaxEncodedRecordBytes(record));
  }
  return bytes;
}

// Records waiting to be written to the log. Mark sets the source position that follows the records
// added so far. Records added after the last Mark have no position yet, so they cannot be written.
class Batch {
 public:
  explicit Batch(int64_t max_bytes) : max_bytes_(max_bytes) {}

  // Whether `records` fit into this batch. An empty batch accepts records of any size; the log
  // rejects them later if they are too large.
  bool Fits(const std::vector<Record>& records) const {
    return records_.empty() || bytes_ + BytesOf(records) <= max_bytes_;
  }
  void Add(std::vector<Record> records) {
    bytes_ += BytesOf(records);
    std::move(records.begin(), records.end(), std::back_inserter(records_));
  }
  void Mark(Position position) {
    mark_ = std::move(position);
    marked_ = records_.size();
  }
  bool has_mark() const { return mark_.has_value(); }
  int64_t bytes() const { return bytes_; }

  void TakeMarked(const TableTypes& types, SourceRecords* out) {
    const auto end = records_.begin() + static_cast<std::ptrdiff_t>(marked_);
    out->records.assign(std::move_iterator(records_.begin()), std::move_iterator(end));
    mark_->types = types;
    out->position = mark_->ToText();
    records_.erase(records_.begin(), end);
    bytes_ = BytesOf(records_);
    mark_.reset();
  }

 private:
  const int64_t max_bytes_;
  std::vector<Record> records_;
  int64_t bytes_ = 0;
  std::optional<Position> mark_;
  std::size_t marked_ = 0;  // number of records that the last Mark covers
};

class Source final : public SourceTask {
 public:
  explicit Source(MysqlSourceOptions options)
      : options_(std::move(options)), tables_(options_.tables) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    errors.Require(!options_.host.empty(), "host must not be empty");
    errors.Require(!options_.tables.empty(), "the option 'tables' must not be empty");
    errors.Require(
        std::all_of(options_.tables.begin(), options_.tables.end(),
                    [](const std::string& table) { return table.find('.') != table.npos; }),
        "each entry of the option 'tables' must have the form database.table");
    errors.Require(options_.tls.certificate_file.empty() == options_.tls.private_key_file.empty(),
                   "certificate_file and private_key_file must be set together");
    errors.Require(options_.tls.certificate_file.empty() || !options_.tls.ca_file.empty(),
                   "certificate_file requires ca_file");
    errors.Require(!options_.insecure_plaintext || options_.tls.ca_file.empty(),
                   "insecure_plaintext and ca_file exclude each other");
    errors.Require(std::all_of(options_.skip_transactions.begin(), options_.skip_transactions.end(),
                               [](const std::string& text) {
                                 const auto state = BinlogState::FromText(text);
                                 return IdFromText(text).ok() || (!text.empty() && state.ok());
                               }),
                   "skip_transactions must contain the IDs that errors show, such as 0-1-7");
    errors.Require(options_.max_write_bytes >= (int64_t{64} << 10) &&
                       options_.max_write_bytes <= (int64_t{64} << 20),
                   "max_write_bytes must be 64 KiB to 64 MiB");
    return errors.Check("MysqlSourceOptions");
  }

  absl::Status Start(std::string_view text) override EVENTLOG_LOCKS(mutex_) {
    BeginCall();
    batch_ = std::make_unique<Batch>(options_.max_write_bytes - kPositionBytes);
    EVENTLOG_ASSIGN_OR_RETURN(session_, Connect(options_));
    EVENTLOG_RETURN_IF_ERROR(CheckServer(options_.tables, session_.get()));
    EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd end, FindEnd(session_.get(), nullptr));
    unlogged_state_ = end.unlogged_state;
    Position position = {.state = end.state};
    if (!text.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(position, Position::FromText(text));
    }
    if ((position.state.As<BinlogState::Domains>() != nullptr) != IsMariaDb(session_.get())) {
      return absl::FailedPreconditionError(
          fmt::format("the connector cannot continue on another kind of server than before. {}",
                      kStartOverHint));
    }
    EVENTLOG_RETURN_IF_ERROR(CheckCascades(/*is_new=*/text.empty()));
    if (position.types.has_value()) {
      types_ = *std::exchange(position.types, std::nullopt);
    } else {
      EVENTLOG_RETURN_IF_ERROR(types_.Refresh(tables_, session_.get()));
    }
    marked_ = position;
    state_ = position.state;
    if (position.snapshot.has_value()) return OpenSnapshot(&*position.snapshot);
    if (text.empty() && options_.snapshot) return OpenSnapshot(nullptr);
    if (text.empty()) {
      EVENTLOG_RETURN_IF_ERROR(FindTables(session_.get(), tables_).status());
      batch_->Mark(position);
    }
    return Follow(position);
  }

  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override
      EVENTLOG_LOCKS(mutex_) {
    BeginCall();
    absl::Status status = snapshot_ != nullptr ? ReadRows(out) : ReadChanges(out);
    out->warning = std::exchange(warning_, {});
    return status;
  }

  void Stop() override {
    {
      internal::MutexLock lock(&mutex_);
      socket_ = -1;
    }
    next_.clear();
    failure_ = absl::OkStatus();
    types_ = {};
    binlog_.reset();
    snapshot_.reset();
    session_.reset();
  }

  void Wakeup() override {
    internal::MutexLock lock(&mutex_);
    if (socket_ < 0 || Clock::System()->Monotonic() - call_begun_ < kLongCall) return;
    shutdown(socket_, SHUT_RDWR);
  }

 private:
  void BeginCall() EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock lock(&mutex_);
    call_begun_ = Clock::System()->Monotonic();
  }

  void Mark(Position position) {
    marked_ = position;
    batch_->Mark(std::move(position));
  }

  absl::Status TakeMarked(SourceRecords* out) {
    batch_->TakeMarked(types_, out);
    return absl::OkStatus();
  }

  void Warn(const std::string& warning) {
    constexpr std::size_t kMaxWarningBytes = 2000;
    if (warning_.size() > kMaxWarningBytes || warning_.find(warning) != std::string::npos) return;
    warning_ += (warning_.empty() ? "" : ". ") + warning;
  }

  absl::Status CheckCascades(bool is_new) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool are_logged, LogsCascades(session_.get()));
    misses_cascades_ = !are_logged && !options_.allow_cascades;
    if (!misses_cascades_) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const auto tables, FindCascades(session_.get(), tables_));
    if (tables.empty()) return absl::OkStatus();
    if (is_new) return absl::FailedPreconditionError(CascadeMessage(tables));
    Warn(CascadeMessage(tables));
    return absl::OkStatus();
  }

  // --- initial snapshot

  absl::Status OpenSnapshot(const SnapshotPosition* place) {
    constexpr int kMaxAttempts = 20;
    auto opened = Snapshot::Open(options_, tables_, place, &state_, &types_);
    for (int i = 1; i < kMaxAttempts && absl::IsAborted(opened.status()); ++i) {
      opened = Snapshot::Open(options_, tables_, place, &state_, &types_);
    }
    EVENTLOG_ASSIGN_OR_RETURN(snapshot_, WithPurgeHint(std::move(opened)));
    return absl::OkStatus();
  }

  absl::Status ReadRows(SourceRecords* out) EVENTLOG_LOCKS(mutex_) {
    while (!batch_->has_mark() || batch_->bytes() < kEnoughBytes) {
      if (next_.empty()) {
        EVENTLOG_ASSIGN_OR_RETURN(const Snapshot::Step step, snapshot_->Next());
        Warn(snapshot_->TakeWarning());
        if (step == Snapshot::Step::kEnd) {
          snapshot_.reset();
          Mark({.state = state_});
          EVENTLOG_RETURN_IF_ERROR(Follow({.state = state_}));
          break;
        }
        if (step == Snapshot::Step::kEndOfTable) {
          Mark({.state = state_, .snapshot = snapshot_->position()});
          continue;
        }
        next_.push_back(
            SnapshotRecord(options_.topic_prefix, snapshot_->table(), snapshot_->row()));
      }
      if (!batch_->Fits(next_)) {
        if (batch_->has_mark()) break;
        return absl::FailedPreconditionError(
            fmt::format("{} has no primary key, so its snapshot must fit in one write, but it "
                        "exceeds max_write_bytes; add a primary key or disable the snapshot",
                        snapshot_->table().name));
      }
      batch_->Add(std::exchange(next_, {}));
      if (snapshot_->table().key.empty()) continue;
      Mark({.state = state_, .snapshot = snapshot_->position()});
    }
    return TakeMarked(out);
  }

  // --- binlog changes

  // Opens the binlog at `position`. Rereads the last transaction that the log has stored, to verify
  // that the server still has the same transaction under that ID.
  absl::Status Follow(const Position& position) EVENTLOG_LOCKS(mutex_) {
    const auto& last = position.transaction;
    state_ = position.state;
    BinlogState known = state_;
    if (last.has_value()) known.Add(last->id);
    EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd end, FindEnd(session_.get(), &state_));
    if (!end.state.Covers(known)) return RestoredError(known);
    EVENTLOG_RETURN_IF_ERROR(OpenBinlog());
    if (!last.has_value()) return absl::OkStatus();
    absl::StatusOr<BinlogEvent> event = NextEvent();
    while (event.ok() && event->kind == BinlogEvent::Kind::kNothing) event = NextEvent();
    // After a failover, MySQL may first send transactions that only the new server has.
    const bool is_elsewhere =
        event.ok() && std::holds_alternative<MysqlGtid>(event->id) && event->id != last->id;
    if ((absl::IsOutOfRange(event.status()) || is_elsewhere) && last->changes == kAllChanges) {
      // If the binlog with that transaction was purged, the later ones may still exist.
      state_ = known;
      return OpenBinlog();
    }
    EVENTLOG_RETURN_IF_ERROR(event.status());
    if (event->id != last->id || event->time_s != last->time_s) return RestoredError(known);
    transaction_ = {last->id, last->time_s, 0};
    skip_ = last->changes;
    if (skip_ == kAllChanges) binlog_->SkipTransaction();
    return absl::OkStatus();
  }

  static absl::Status RestoredError(const BinlogState& known) {
    return absl::FailedPreconditionError(
        fmt::format("the log contains changes up to transaction {}, which this database does not "
                    "have: the database was restored from a backup, lost its last transactions in "
                    "a crash, or is another server. If it is a replica that lags, the connector "
                    "continues by itself. {}",
                    known.ToText(), kStartOverHint));
  }

  absl::Status OpenBinlog() EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_ASSIGN_OR_RETURN(binlog_,
                              Binlog::Open(options_, tables_, state_, &types_, session_.get()));
    internal::MutexLock lock(&mutex_);
    socket_ = binlog_->descriptor();
    return absl::OkStatus();
  }

  absl::StatusOr<BinlogEvent> NextEvent() { return WithPurgeHint(binlog_->Next()); }

  template <typename T>
  absl::StatusOr<T> WithPurgeHint(absl::StatusOr<T> result) const {
    if (!absl::IsOutOfRange(result.status())) return result;
    return internal::Annotate(
        result.status(),
        fmt::format(
            "the server has deleted binlogs that were not read yet, after transaction {}. {}",
            state_.ToText(), kStartOverHint));
  }

  absl::Status ReadChanges(SourceRecords* out) {
    EVENTLOG_RETURN_IF_ERROR(failure_);
    for (int transactions = 0; transactions < kEnoughTransactions;) {
      if (next_.empty()) {
        const absl::StatusOr<BinlogEvent> event = NextEvent();
        if (!event.ok()) {
          // Return the complete transactions first, and the error in the next poll.
          failure_ = event.status();
          return batch_->has_mark() ? TakeMarked(out) : failure_;
        }
        switch (event->kind) {
          case BinlogEvent::Kind::kNothing: {
            if (batch_->has_mark()) return TakeMarked(out);
            EVENTLOG_ASSIGN_OR_RETURN(out->caught_up, IsCaughtUp());
            if (out->caught_up) return RefreshTypes(out);
            continue;
          }
          case BinlogEvent::Kind::kBegin:
            transaction_ = {event->id, event->time_s, 0};
            continue;
          case BinlogEvent::Kind::kRewrite:
          case BinlogEvent::Kind::kCascade:
            WarnOf(*event);
            continue;
          case BinlogEvent::Kind::kChange:
          case BinlogEvent::Kind::kTruncate:
            if (skip_ == 0) {
              next_ = ChangeRecords(options_.topic_prefix, *event, transaction_);
              WarnOf(*event);
              break;
            }
            --skip_;
            ++transaction_.changes;
            continue;
          case BinlogEvent::Kind::kEnd:
            ++transactions;
            EndTransaction();
            if (!batch_->has_mark()) continue;
            if (batch_->bytes() >= kEnoughBytes || !binlog_->HasMore()) return TakeMarked(out);
            continue;
        }
      }
      if (!batch_->Fits(next_)) {
        if (batch_->has_mark()) break;
        EVENTLOG_RETURN_IF_ERROR(binlog_->CheckCommitted());
        Mark({.state = state_, .transaction = transaction_});
        break;
      }
      batch_->Add(std::exchange(next_, {}));
      ++transaction_.changes;
    }
    return TakeMarked(out);
  }

  void WarnOf(const BinlogEvent& event) {
    if (event.kind == BinlogEvent::Kind::kRewrite) {
      Warn(
          fmt::format("transaction {} has renamed or dropped {}, or replaced its partitions, "
                      "without row events",
                      IdToText(transaction_.id), event.name));
    } else if (event.kind == BinlogEvent::Kind::kCascade && misses_cascades_) {
      Warn(CascadeMessage({event.name}));
    } else if (!event.untyped.empty()) {
      Warn(fmt::format(
          "{} was dropped or renamed before its column types were read: {} may be UUID or INET "
          "values",
          event.table->name, absl::StrJoin(event.untyped, ", ")));
    }
  }

  // Whether the last transaction that was read is the last one in the binlog.
  absl::StatusOr<bool> IsCaughtUp() {
    EVENTLOG_ASSIGN_OR_RETURN(const BinlogEnd end, FindEnd(session_.get(), &state_));
    if (end.unlogged_state == unlogged_state_) return state_.Covers(end.state);
    return UnloggedReplicaError(session_.get());
  }

  // Reloads the column types from the server. This is called when the source has caught up with the
  // binlog, so the server's current types are the ones that apply to the next change.
  absl::Status RefreshTypes(SourceRecords* out) {
    if (types_.is_current) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(types_.Refresh(tables_, session_.get()));
    types_.is_current = true;
    Mark(Position(marked_));
    return TakeMarked(out);
  }

  void EndTransaction() {
    const bool is_known = std::exchange(skip_, 0) > 0;
    transaction_.changes = kAllChanges;
    if (!is_known) Mark({.state = state_, .transaction = transaction_});
    state_.Add(transaction_.id);
  }

  const MysqlSourceOptions options_;
  const internal::Subscription tables_;
  Session session_;                     // for metadata queries
  std::unique_ptr<Snapshot> snapshot_;  // null once the snapshot is complete
  std::unique_ptr<Binlog> binlog_;
  TableTypes types_;
  std::string unlogged_state_;     // see BinlogEnd
  bool misses_cascades_ = false;   // and the user has not accepted that
  std::string warning_;            // returned by the next poll
  absl::Status failure_;           // error to return after the records that precede it
  Position marked_;                // position of the last call of Mark
  BinlogState state_;              // of the snapshot, or after the last complete transaction
  PartOfTransaction transaction_;  // the transaction being read
  int64_t skip_ = 0;               // changes of transaction_ that the log already has
  std::vector<Record> next_;       // records of one row that are not in batch_ yet
  std::unique_ptr<Batch> batch_;

  internal::Mutex mutex_;
  int socket_ ABSL_GUARDED_BY(mutex_) = -1;  // socket of binlog_
  absl::Duration call_begun_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace
}  // namespace mysql

std::unique_ptr<SourceTask> MysqlSource(MysqlSourceOptions options) {
  return std::make_unique<mysql::Source>(std::move(options));
}

}  // namespace eventlog::inline v1
