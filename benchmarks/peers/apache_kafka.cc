#include "peers/apache_kafka.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <vector>

#include "baselines/frames.h"
#include "harness/measure.h"

namespace eventlog::bench {
namespace {

// Returns the command that runs Java with Kafka's classes.
std::vector<std::string> Java(std::vector<std::string> arguments) {
  const char* const home = std::getenv("HOME");
  const std::string jars =
      std::string(home == nullptr ? "" : home) + "/.cache/eventlog/kafka-4.4.0/libs";
  Check(std::filesystem::exists(jars), "Apache Kafka is not installed: run ./dev setup servers");
  arguments.insert(arguments.begin(), {"java", "-cp", jars + "/*"});
  return arguments;
}

double CompilerSecondsOf(int pid) {
  double seconds = 0;
  const std::string threads = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& thread : std::filesystem::directory_iterator(threads)) {
    std::string name;
    std::getline(std::ifstream(thread.path() / "comm"), name);
    if (!name.starts_with("C1 Compiler") && !name.starts_with("C2 Compiler")) continue;
    double nanoseconds = 0;
    std::ifstream(thread.path() / "schedstat") >> nanoseconds;
    seconds += nanoseconds / 1e9;
  }
  Check(seconds > 0, "cannot read the CPU time of the JVM's compiler threads");
  return seconds;
}

}  // namespace

ApacheKafka::ApacheKafka(const std::string& directory) {
  const std::vector<uint16_t> ports = UnusedPorts(2);
  port_ = ports[0];
  std::filesystem::create_directory(directory);
  const std::string properties = directory + "/broker.properties";
  std::ofstream(properties) << "process.roles=broker,controller\nnode.id=1"
                            << "\ncontroller.quorum.voters=1@127.0.0.1:" << ports[1]
                            << "\nlisteners=PLAINTEXT://127.0.0.1:" << port_
                            << ",CONTROLLER://127.0.0.1:" << ports[1]
                            << "\ncontroller.listener.names=CONTROLLER"
                            << "\nlog.dirs=" << directory << "/data\n";
  RunProgram(Java({"-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool", "format", "-t",
                   "AAAAAAAAQACAAAAAAAAAAA", "-c", properties}));
  // The CPU time of a compiler thread could not be read after it has exited.
  broker_.emplace(Java({"-XX:-UseDynamicNumberOfCompilerThreads", "-Xms1G", "-Xmx1G", "-server",
                        "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
                        "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
                        "-XX:MaxInlineLevel=15", "kafka.Kafka", properties}));
  Await([&] { return IsListening(port_); });
}

double ApacheKafka::CpuSeconds() const {
  return CpuSecondsOf(broker_->pid()) - CompilerSecondsOf(broker_->pid());
}

}  // namespace eventlog::bench
