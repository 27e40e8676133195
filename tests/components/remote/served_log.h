// A log with a server that can be restarted, and clients whose messages a test can drop.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "eventlog/remote.h"
#include "remote/protocol/envelopes.h"
#include "support/direct_network.h"
#include "support/eventually.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::test {

// One client's connection to a network.
class ClientLine final : public Transport {
 public:
  explicit ClientLine(Transport* network) : network_(network) {}

  absl::Status Serve(const std::string& /*address*/, Handler /*handler*/) override {
    return absl::UnimplementedError("a client serves nothing");
  }
  void Call(const std::string& address, std::string request, Answer answer) override {
    remote::Request decoded;
    remote::DecodeMessage(request, &decoded).IgnoreError();
    const int number = std::holds_alternative<remote::Watch>(decoded) ? -1 : ++faults_->calls;
    if (faults_->is_cut || number == faults_->lost_request) return answer(Lost());
    network_->Call(address, std::move(request),
                   [faults = faults_, number, answer](absl::StatusOr<std::string> response) {
                     const bool is_lost = faults->is_cut || number == faults->lost_response;
                     answer(is_lost ? Lost() : std::move(response));
                   });
  }

  // The number of messages other than Watch.
  int calls() const { return faults_->calls; }
  void SetCut(bool is_cut) { faults_->is_cut = is_cut; }
  void LoseRequest(int number) { faults_->lost_request = number; }
  void LoseResponse(int number) { faults_->lost_response = number; }

 private:
  struct Faults {
    std::atomic<int> calls = 0;
    std::atomic<bool> is_cut = false;
    std::atomic<int> lost_request = 0;
    std::atomic<int> lost_response = 0;
  };
  static absl::StatusOr<std::string> Lost() { return absl::UnavailableError("lost"); }

  Transport* const network_;
  const std::shared_ptr<Faults> faults_ = std::make_shared<Faults>();
};

struct RemoteClient {
  std::unique_ptr<ClientLine> line;
  Log log;
};

class ServedLog {
 public:
  ServedLog() { Start(); }

  Log& log() { return log_; }
  DirectNetwork& network() { return network_; }
  RemoteClient Connect(absl::Duration session_timeout = absl::Seconds(30)) {
    RemoteClient client = {std::make_unique<ClientLine>(&network_), Log()};
    client.log = Must(OpenRemote({client.line.get(), {"log"}, "", session_timeout}));
    return client;
  }
  void Open() { log_ = Must(Log::Open({.directory = directory_ / "log"})); }
  void Serve() { server_ = Must(LogServer::Start(log_, {&network_, "log"})); }
  void Start() {
    Open();
    Serve();
  }
  void Stop() {
    server_.Close();
    Must(log_.Close());
  }

 private:
  TempDir directory_;
  DirectNetwork network_;
  Log log_;
  LogServer server_;
};

inline constexpr absl::Duration kLongWait = absl::Minutes(1);

inline Topic TopicWith(Log& log, const std::string& name, int records, int32_t partitions = 1) {
  Topic topic = Must(log.OpenTopic(name, {.partitions = partitions}));
  for (int i = 0; i < records; ++i) {
    Must(topic.Append({.value = std::to_string(i), .partition = i % partitions}));
  }
  return topic;
}

inline std::vector<std::string> ValuesOf(Log& log, const std::string& topic) {
  Consumer consumer = Must(log.NewConsumer({.topics = {topic}}));
  return DrainValues(consumer);
}

}  // namespace eventlog::test
