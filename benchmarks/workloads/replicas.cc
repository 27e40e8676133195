// Replicated appends, and the initial copy of a log to a new replica. Both replicas share one disk
// here, so their fsyncs interfere.
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <thread>
#include <vector>

#include "eventlog/replica.h"
#include "eventlog/tcp_transport.h"
#include "eventlog/testing/fault_network.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr char kMicros[] = "microseconds, p50";

Replica OpenReplica(const std::string& directory, Transport* transport, const std::string& address,
                    const std::string& leader) {
  return Value(Replica::Open({.directory = directory},
                             {.transport = transport, .address = address, .leader = leader}));
}

void AwaitEnd(Replica& replica, int64_t end) {
  while (true) {
    const auto topic = replica.log().DescribeTopic(kTopic);
    if (topic.ok() && topic->partitions[0].watermarks.high_watermark >= end) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

Measurement ReplicatedVersusDisk(const std::string& parent, int64_t count, Transport* transport,
                                 const std::string& first, const std::string& second) {
  const Scratch scratch(parent);
  const OpenedTopic plain(scratch / "plain", Durability::kDisk);
  Replica leader = OpenReplica(scratch / "leader", transport, first, "");
  Check(leader.AwaitLeadership());
  const Replica follower = OpenReplica(scratch / "follower", transport, second, first);
  const Topic topic =
      Value(leader.log().OpenTopic(kTopic, {.durability = Durability::kReplicated}));
  AppendSingly(topic, 100);
  const auto seconds = SecondsInTurn(
      count, {[&] { AppendSingly(topic, 1); }, [&] { AppendSingly(plain.topic, 1); }});
  return {Median(seconds[0]) * 1e6, Median(seconds[1]) * 1e6};
}

// Reads the segments of the log and writes them elsewhere, durably.
void CopyFiles(const std::string& from, const std::string& to) {
  std::vector<char> buffer(1 << 20);
  int number = 0;
  for (const std::string& path : SegmentFiles(from)) {
    const int in = open(path.c_str(), O_RDONLY);
    const int out = open((to + "/" + std::to_string(number++)).c_str(), O_CREAT | O_WRONLY, 0600);
    for (ssize_t bytes = 0; (bytes = read(in, buffer.data(), buffer.size())) > 0;) {
      Check(write(out, buffer.data(), static_cast<std::size_t>(bytes)) == bytes, "write");
    }
    Check(fsync(out) == 0, "fsync");
    close(in);
    close(out);
  }
}

Measurement CopyVersusFiles(const std::string& parent, int64_t records) {
  constexpr int64_t kTogether = 1000;
  const Scratch scratch(parent);
  {
    const OpenedTopic opened(scratch / "leader", Durability::kProcess);
    AppendTogether(opened.topic, records, kTogether);
  }
  std::filesystem::create_directory(scratch / "files");
  const double theirs = SecondsOf([&] { CopyFiles(scratch / "leader", scratch / "files"); });
  const std::unique_ptr<Transport> network = Value(NewTcpTransport());
  Replica leader = OpenReplica(scratch / "leader", network.get(), "127.0.0.1:17093", "");
  Check(leader.AwaitLeadership());
  const std::unique_ptr<Transport> other = Value(NewTcpTransport());
  const double ours = SecondsOf([&] {
    Replica follower =
        OpenReplica(scratch / "follower", other.get(), "127.0.0.1:17094", "127.0.0.1:17093");
    AwaitEnd(follower, records);
  });
  return {Millions(records, ours), Millions(records, theirs)};
}

}  // namespace

Benchmarks ReplicaBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t calls = settings.Amount(3000, 3);
  const int64_t records = settings.Amount(5'000'000, 3);
  constexpr char kDisk[] = "the same for a `disk` topic without replicas";
  return {
      {.name = "append_replicated_inprocess_p50_vs_disk",
       .unit = kMicros,
       .versus = kDisk,
       .bar = AtMost(4, 2),
       .measure =
           [=] {
             FaultNetwork network(Clock::System());
             return ReplicatedVersusDisk(parent, calls, network.Node("a").transport, "a", "b");
           },
       .remark = "both replicas in one process"},
      {.name = "append_replicated_tcp_p50_vs_disk",
       .unit = kMicros,
       .versus = kDisk,
       .bar = AtMost(6, 3),
       .measure =
           [=] {
             const std::unique_ptr<Transport> network = Value(NewTcpTransport());
             return ReplicatedVersusDisk(parent, calls, network.get(), "127.0.0.1:17091",
                                         "127.0.0.1:17092");
           },
       .remark = "over the loopback interface"},
      {.name = "copy_log_vs_files",
       .unit = "million records/s",
       .versus = "reading the segments, writing and syncing them elsewhere",
       .bar = AtLeast(0.5, 1),
       .measure = [=] { return CopyVersusFiles(parent, records); },
       .remark = "a new replica copies a log of 120 bytes a record over the loopback interface"},
  };
}

}  // namespace eventlog::bench
