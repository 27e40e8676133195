// The source that relays the rows of an SQLite outbox.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connect/sqlite/commit_watch.h"
#include "connect/sqlite/outbox_cleaner.h"
#include "connect/sqlite/outbox_reader.h"
#include "eventlog/sqlite_outbox.h"

namespace eventlog::inline v1::sqlite {

class OutboxSource final : public SourceTask {
 public:
  // A poll returns little more than `max_bytes`.
  OutboxSource(SqliteOutboxOptions options, int64_t max_bytes, internal::EventFd wake);

  std::string_view Kind() const override { return "outbox"; }
  std::string TableId() const override { return claim_.detail(); }
  void Initialize(const TaskContext& context) override { context_ = context; }
  absl::Status Start(std::string_view position) override;
  void Stop() override;
  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override;
  void Wakeup() override { commits_.Wakeup(); }

 private:
  absl::Status OpenReader();
  absl::Status ClaimTable();
  void Disconnect();

  const SqliteOutboxOptions options_;
  const int64_t max_bytes_;
  TaskContext context_;
  internal::Claim claim_;
  bool is_started_ = false;
  CommitWatch commits_;
  std::optional<OutboxReader> reader_;
  OutboxCleaner cleaner_;
  OutboxPosition position_;
  bool has_stored_position_ = false;  // if an adoption resets it, the log must store that
  std::string warning_;
};

}  // namespace eventlog::inline v1::sqlite
