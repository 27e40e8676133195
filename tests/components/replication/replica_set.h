// Simulates a replica set whose links, disks and coordinator fail separately, with a manual clock.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "io/durable_file.h"
#include "replication/turns.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {

// Returns the paths of the files in and below `path` that contain `text`, separated by spaces.
inline std::string FilesContaining(FileSystem* disk, std::string_view text,
                                   const std::string& path = "log") {
  const auto names = disk->List(path);
  if (!names.ok()) {
    const std::string bytes = Must(internal::ReadWholeFile(disk, path, 1 << 30));
    return bytes.find(text) == std::string::npos ? "" : path + " ";
  }
  std::string files;
  for (const std::string& name : *names) files += FilesContaining(disk, text, path + "/" + name);
  return files;
}

// The contents of a coordinator that, like PostgreSQL, never reuses a version after a rollback.
struct StoredRecord {
  void RollBack(Coordinator::Entry to) {
    entry = std::move(to);
    entry.may_be_rolled_back = entry.version != 0;
  }

  Coordinator::Entry entry;
  int64_t last_version = 0;
};

// One replica's connection to a StoredRecord. It fails whenever `link` does.
class RecordClient final : public Coordinator {
 public:
  RecordClient(StoredRecord* record, Coordinator* link) : record_(*record), link_(*link) {}

  absl::StatusOr<Entry> Read() override {
    if (const auto read = link_.Read(); !read.ok()) return read.status();
    has_seen_rollback_ = record_.entry.may_be_rolled_back;
    return record_.entry;
  }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    if (const auto read = link_.Read(); !read.ok()) return read.status();
    if (version != record_.entry.version ||
        (record_.entry.may_be_rolled_back && !has_seen_rollback_)) {
      return absl::AbortedError("the record has changed");
    }
    record_.entry = {std::string(value), ++record_.last_version};
    has_seen_rollback_ = false;
    return record_.last_version;
  }

 private:
  StoredRecord& record_;
  Coordinator& link_;
  bool has_seen_rollback_ = false;
};

// A transport whose requests can be delayed, and whose responses can be lost.
class PoorTransport final : public Transport {
 public:
  explicit PoorTransport(Transport* inner) : inner_(inner) {}

  absl::Status Serve(const std::string& address, Handler handler) override {
    return inner_->Serve(address, std::move(handler));
  }
  void Call(const std::string& address, std::string request, Answer answer) override {
    const auto send = [=, this] {
      inner_->Call(address, request, [=, this](absl::StatusOr<std::string> bytes) {
        if (address != deaf_to) answer(std::move(bytes));
      });
    };
    if (delay == absl::ZeroDuration()) return send();
    delayed_.emplace_back(clock->Monotonic() + delay, send);
    scheduler_->Schedule(task_, delay);
  }
  std::shared_ptr<internal::Turns> turns() override { return inner_->turns(); }

  Clock* clock = nullptr;
  std::string deaf_to;
  absl::Duration delay;

 private:
  void SendDue() {
    for (; !delayed_.empty(); delayed_.pop_front()) {
      const absl::Duration left = delayed_.front().first - clock->Monotonic();
      if (left > absl::ZeroDuration()) return scheduler_->Schedule(task_, left);
      delayed_.front().second();
    }
  }

  Transport* const inner_;
  std::deque<std::pair<absl::Duration, std::function<void()>>> delayed_;
  const std::shared_ptr<internal::Scheduler> scheduler_ = inner_->turns()->NewScheduler();
  const internal::Scheduler::TaskId task_ = scheduler_->Add([this] { SendDue(); });
};

// "a" leads at first, and has created the topic "t". The lease has its default length of 10 s.
struct ReplicaSet {
  struct Machine {
    MemoryFileSystem memory;
    FaultFileSystem disk{&memory};
  };
  struct Member {
    std::unique_ptr<Machine> machine = std::make_unique<Machine>();
    std::optional<PoorTransport> transport;
    std::optional<RecordClient> coordinator;
    std::map<LogEvent::Kind, std::vector<std::string>> events;
    Replica replica;
  };

  explicit ReplicaSet(const std::string& names = "abc", LogOptions log = {})
      : log_options(std::move(log)) {
    for (const char name : names) Start(name);
    REQUIRE((*this)['a'].log().OpenTopic("t").ok());
    Run(absl::Seconds(5));
  }
  Replica& operator[](char name) { return members.at(name).replica; }
  FaultFileSystem& DiskOf(char name) { return members.at(name).machine->disk; }

  void Start(char name, bool has_address = true) {
    ReplicaOptions options = links.Node({name});
    if (!has_address) options.address.clear();
    Member& member = members[name];
    if (!member.transport.has_value()) {
      member.transport.emplace(options.transport).clock = &clock;
      member.coordinator.emplace(&record, coordination.Node({name}).coordinator);
    }
    options.transport = &*member.transport;
    options.coordinator = &*member.coordinator;
    LogOptions log = log_options;
    log.directory = "log";
    log.clock = &clock;
    log.file_system = &member.machine->disk;
    log.observer = [this, &member](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kReplicaError) reported = event.message;
      member.events[event.kind].emplace_back(event.message);
    };
    member.replica = Must(Replica::Open(log, options));
  }
  void Stop(char name) { (*this)[name] = Replica(); }
  void LoseDisk(char name) {
    Stop(name);
    members.at(name).machine = std::make_unique<Machine>();
  }
  void Isolate(char name) {
    links.Isolate({name});
    coordination.Isolate({name});
  }
  void Heal() {
    links.Heal();
    coordination.Heal();
  }
  // Stops these replicas simultaneously, without notifying the others. Heals all links.
  void Kill(const std::string& names) {
    for (const char name : names) Isolate(name);
    for (const char name : names) Stop(name);
    Heal();
  }
  void Run(absl::Duration time) {
    for (const absl::Duration end = clock.Monotonic() + time; clock.Monotonic() < end;) {
      clock.Advance(absl::Milliseconds(50));
      for (auto& [name, member] : members) member.replica.log().RunMaintenance().IgnoreError();
    }
  }
  // Returns the names of the replicas that accept writes.
  std::string Leaders() {
    std::string names;
    for (auto& [name, member] : members) {
      if (member.replica.log().CheckWritable().ok()) names += name;
    }
    return names;
  }
  // Returns the names of the in-sync replicas, according to this one.
  std::string InSync(char name) {
    std::string names;
    for (const ReplicaDescription& each : (*this)[name].Describe().replicas) {
      if (each.is_in_sync) names += each.name;
    }
    return names;
  }
  // Returns the messages of the events of this kind, and forgets those events.
  std::vector<std::string> TakeEvents(char name, LogEvent::Kind kind) {
    return std::exchange(members.at(name).events[kind], {});
  }
  absl::Status Append(char name) {
    const auto topic = (*this)[name].log().OpenTopic("t");
    return topic.ok() ? topic->Append({.value = "paid"}).status() : topic.status();
  }
  // Returns the time until one of these replicas has acknowledged a record, up to a minute.
  absl::Duration Pause(const std::string& names) {
    const absl::Duration begun = clock.Monotonic();
    while (std::ranges::none_of(names, [this](char name) { return Append(name).ok(); }) &&
           clock.Monotonic() - begun < absl::Minutes(1)) {
      Run(absl::Milliseconds(50));
    }
    return clock.Monotonic() - begun;
  }

  const LogOptions log_options;
  ManualClock clock;
  FaultNetwork links{&clock};
  FaultNetwork coordination{&clock};
  StoredRecord record;
  std::string reported;  // the last kReplicaError of any replica
  std::map<char, Member> members;
};

}  // namespace eventlog::test
