// A replicated service with automatic failover. Start it two or three times, each with its own
// directory and address. One instance takes orders; when it is killed, another one takes over, and
// no order is lost or duplicated.
//
//   failover RECORD DIRECTORY ADDRESS
//
// RECORD is a file that all instances can reach. It records the leader; etcd and ZooKeeper can do
// that too (eventlog/etcd_coordinator.h, eventlog/zookeeper_coordinator.h).
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>

#include "absl/time/clock.h"
#include "eventlog/replica.h"
#include "eventlog/status_macros.h"
#include "eventlog/tcp_transport.h"

namespace {

// Any store with compare-and-set can be the coordinator. This one is a locked file with the version
// in its first line.
class RecordFile final : public eventlog::Coordinator {
 public:
  explicit RecordFile(std::string path)
      : path_(std::move(path)), lock_(open((path_ + ".lock").c_str(), O_CREAT | O_RDWR, 0644)) {}
  ~RecordFile() override { close(lock_); }

  absl::StatusOr<Entry> Read() override {
    flock(lock_, LOCK_SH);
    absl::StatusOr<Entry> entry = Load();
    flock(lock_, LOCK_UN);
    return entry;
  }

  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    flock(lock_, LOCK_EX);
    const absl::Status stored = Replace(version, value);
    flock(lock_, LOCK_UN);
    if (!stored.ok()) return stored;
    return version + 1;
  }

 private:
  absl::StatusOr<Entry> Load() const {
    Entry entry;
    if (!std::filesystem::exists(path_)) return entry;
    std::ifstream file(path_, std::ios::binary);
    std::string version;
    if (!std::getline(file, version)) return absl::UnavailableError("cannot read " + path_);
    entry.version = std::stoll(version);
    entry.value.assign(std::istreambuf_iterator<char>(file), {});
    return entry;
  }
  absl::Status Replace(int64_t version, std::string_view value) const {
    EVENTLOG_ASSIGN_OR_RETURN(const Entry current, Load());
    if (current.version != version) return absl::AbortedError("the version has changed");
    std::ofstream file(path_ + ".new", std::ios::binary);
    file << version + 1 << "\n" << value;
    file.close();
    if (!file) return absl::UnavailableError("cannot write " + path_);  // the old file is intact
    std::filesystem::rename(path_ + ".new", path_);
    return absl::OkStatus();
  }

  const std::string path_;
  const int lock_;
};

// Takes orders, numbered from 1 on, until something fails.
absl::Status TakeOrders(eventlog::Log& log, const std::string& address) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto orders,
      log.OpenTopic("orders", {.durability = eventlog::Durability::kReplicated}));
  while (true) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto marks, orders.GetWatermarks(0));
    const std::string order = std::to_string(marks.high_watermark + 1);
    EVENTLOG_RETURN_IF_ERROR(orders.Append({.value = order}));
    std::cout << address << " has taken order " << order << std::endl;
    absl::SleepFor(absl::Milliseconds(10));
  }
}

absl::Status Run(const std::string& record, const std::string& directory,
                 const std::string& address) {
  RecordFile coordinator(record);
  EVENTLOG_ASSIGN_OR_RETURN(const auto network, eventlog::NewTcpTransport());
  EVENTLOG_ASSIGN_OR_RETURN(auto replica,
                            eventlog::Replica::Open({.directory = directory},
                                                    {.transport = network.get(),
                                                     .address = address,
                                                     .coordinator = &coordinator,
                                                     .replica_lag_time_max = absl::Seconds(1)}));
  while (true) {
    EVENTLOG_RETURN_IF_ERROR(replica.AwaitLeadership());
    const absl::Status status = TakeOrders(replica.log(), address);
    std::cout << address << ": " << status << std::endl;
    const bool is_transient = eventlog::ReasonOf(status) == eventlog::ErrorReason::kNotLeader ||
                              absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
    if (!is_transient) return status;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: failover RECORD DIRECTORY ADDRESS\n";
    return 2;
  }
  std::cerr << Run(argv[1], argv[2], argv[3]) << "\n";
  return 1;
}
