#include "system/modes/member_log.h"

#include <unistd.h>

#include <utility>

#include "absl/strings/match.h"
#include "base/assert.h"
#include "eventlog/status_macros.h"
#include "eventlog/tcp_transport.h"
#include "fmt/format.h"
#include "multiprocess/open_shared.h"

namespace eventlog::test::modes {
namespace {

class JumpingClock final : public Clock {
 public:
  explicit JumpingClock(const Facts* facts) : facts_(*facts) {}

  absl::Time Now() override {
    return System()->Now() + absl::Seconds(facts_.clock_offset_seconds.load());
  }
  absl::Duration Monotonic() override { return System()->Monotonic(); }

 private:
  const Facts& facts_;
};

class SharedMemoryCoordinator final : public Coordinator {
 public:
  explicit SharedMemoryCoordinator(CoordinatorFacts* facts) : facts_(*facts) {}

  absl::StatusOr<Entry> Read() override {
    const CoordinatorFacts::Value& value = facts_.values[facts_.current];
    return Entry{{value.bytes.data(), value.size}, value.version};
  }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view bytes) override {
    std::size_t current = facts_.current;
    const std::size_t next = ++facts_.last_used;
    CoordinatorFacts::Value& value = facts_.values.at(next);
    EVENTLOG_ASSERT(bytes.size() <= value.bytes.size());
    value.size = bytes.copy(value.bytes.data(), bytes.size());
    value.version = version + 1;
    if (facts_.values[current].version == version &&
        facts_.current.compare_exchange_strong(current, next)) {
      return version + 1;
    }
    return absl::AbortedError("the version has changed");
  }

 private:
  CoordinatorFacts& facts_;
};

}  // namespace

MemberLog::MemberLog(const Plan& plan, Facts* facts, std::size_t member)
    : plan_(plan),
      facts_(*facts),
      member_(member),
      clock_(std::make_unique<JumpingClock>(facts)),
      coordinator_(std::make_unique<SharedMemoryCoordinator>(&facts->coordinator)) {}

absl::Status MemberLog::Open() {
  LogOptions options = {.directory = plan_.log_directory(),
                        .max_write_bytes = 512 << 10,
                        .max_record_bytes = 256 << 10,
                        .clock = clock_.get(),
                        .tuning = plan_.tuning};
  if (plan_.IsReadOnly(member_)) {
    options.open_mode = OpenMode::kReadOnly;
  } else if (plan_.deployment == Deployment::kMemory) {
    options.directory.clear();
    options.memory = true;
  } else if (plan_.deployment == Deployment::kReplicated) {
    return OpenReplica(std::move(options));
  } else if (plan_.deployment == Deployment::kShared) {
    options.shared = true;
    EVENTLOG_ASSIGN_OR_RETURN(
        log_, internal::multiprocess::OpenShared(options, {.for_guests = absl::Milliseconds(100)}));
    return absl::OkStatus();
  }
  EVENTLOG_ASSIGN_OR_RETURN(log_, Log::Open(options));
  return absl::OkStatus();
}

absl::Status MemberLog::OpenReplica(LogOptions options) {
  options.directory += std::to_string(member_);
  EVENTLOG_ASSIGN_OR_RETURN(transport_, NewTcpTransport());
  // The supervisor's process ID selects the loopback address, so concurrent runs do not collide.
  const pid_t run = getppid();
  const std::string address =
      fmt::format("127.{}.{}.{}:{}", 1 + (run >> 16), run >> 8 & 255, run & 255, 17'000 + member_);
  EVENTLOG_ASSIGN_OR_RETURN(
      replica_, Replica::Open(std::move(options), {.transport = transport_.get(),
                                                   .address = address,
                                                   .coordinator = coordinator_.get(),
                                                   .replica_lag_time_max = absl::Seconds(0.5)}));
  log_ = replica_.log().NewHandle();
  return absl::OkStatus();
}

Mode MemberLog::mode() const {
  if (plan_.IsReadOnly(member_)) return Mode::kReadOnly;
  switch (plan_.deployment) {
    case Deployment::kMemory:
      return Mode::kMemory;
    case Deployment::kDisk:
      return facts_.restores > 0 ? Mode::kRestored : Mode::kDisk;
    case Deployment::kShared:
      return log_.is_owner() ? Mode::kOwner : Mode::kGuest;
    default:
      return log_.is_owner() ? Mode::kLeader : Mode::kFollower;
  }
}

absl::StatusOr<std::string> MemberLog::KafkaAddress() {
  const std::lock_guard lock(mutex_);
  if (server_.has_value()) return server_->address();
  // A replica keeps its port if that is still free, because the clients of the others outlive it.
  std::atomic<int>& port = facts_.members[member_].kafka_port;
  absl::StatusOr<KafkaServer> server =
      KafkaServer::Start(log_, {.listen = fmt::format("127.0.0.1:{}", port.load())});
  if (!server.ok() && port != 0) server = KafkaServer::Start(log_);
  EVENTLOG_ASSIGN_OR_RETURN(server_, std::move(server));
  if (plan_.deployment == Deployment::kReplicated) {
    port = std::stoi(server_->address().substr(server_->address().find(':') + 1));
  }
  return server_->address();
}

absl::Status MemberLog::ServeBriefly() {
  const std::lock_guard lock(mutex_);
  if (server_.has_value()) return absl::OkStatus();
  const absl::StatusOr<KafkaServer> server = KafkaServer::Start(log_);
  if (absl::StrContains(server.status().message(), "serves the log to Kafka clients itself")) {
    return absl::OkStatus();
  }
  return server.ok() && !log_.is_owner() ? absl::InternalError("a guest serves") : server.status();
}

}  // namespace eventlog::test::modes
