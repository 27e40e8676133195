// The log of one process, opened as its place in the deployment requires.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/kafka_server.h"
#include "eventlog/replica.h"
#include "system/modes/facts.h"
#include "system/modes/plan.h"

namespace eventlog::test::modes {

// Thread-safe after Open.
class MemberLog {
 public:
  MemberLog(const Plan& plan, Facts* facts, std::size_t member);

  absl::Status Open();
  Log& log() { return log_; }
  // Changes at a failover.
  Mode mode() const;
  // Returns the address of this process's Kafka server, and starts that if necessary.
  absl::StatusOr<std::string> KafkaAddress();
  // Starts and closes a Kafka server, for which the owner steps down unless it has one too.
  absl::Status ServeBriefly();

  const Plan& plan() const { return plan_; }
  Facts& facts() const { return facts_; }
  std::size_t index() const { return member_; }

 private:
  absl::Status OpenReplica(LogOptions options);

  const Plan& plan_;
  Facts& facts_;
  const std::size_t member_;
  const std::unique_ptr<Clock> clock_;
  const std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<Transport> transport_;
  Replica replica_;
  Log log_;
  std::mutex mutex_;
  std::optional<KafkaServer> server_;
};

}  // namespace eventlog::test::modes
