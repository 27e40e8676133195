// Repeatedly kills a process that runs a sink, and returns the final contents of its log.
#pragma once

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <random>
#include <set>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "components/connect/http/mock_server.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/paths.h"
#include "support/polling.h"

namespace eventlog::test {

// Wraps a handler so that it periodically drops the connection, before or after handling a request.
inline MockServer::Handler DropConnections(MockServer::Handler handler) {
  return [handler = std::move(handler),
          count = 0](const auto& request) mutable -> std::optional<MockServer::Response> {
    ++count;
    if (count % 7 == 0) return std::nullopt;
    auto response = handler(request);
    return count % 5 == 0 ? std::nullopt : std::move(response);
  };
}

using RecordOffsets = std::multiset<std::pair<int32_t, int64_t>>;  // partitions and offsets

// Runs the process and kills it after `life`. Returns its exit code, or -1 if it was killed.
inline int RunSinkProgram(const std::string& kind, const std::string& url,
                          const std::string& directory, absl::Duration life) {
  const std::string program = BuiltPath("tests/sink_program");
  const pid_t child = fork();
  if (child == 0) {
    execl(program.c_str(), program.c_str(), kind.c_str(), url.c_str(), directory.c_str(), nullptr);
    _exit(127);
  }
  REQUIRE(child > 0);
  if (life != absl::InfiniteDuration()) {
    absl::SleepFor(life);
    kill(child, SIGKILL);
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

inline RecordOffsets RecordOffsetsIn(const std::string& directory) {
  auto log = Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly});
  if (!log.ok() || log->ListTopics()->empty()) return {};
  Consumer consumer = *log->NewConsumer({.topics = {"clicks"}, .until = OffsetSpec::Latest()});
  RecordOffsets places;
  Drain(consumer,
        [&](const RecordView& record) { places.emplace(record.partition(), record.offset()); });
  return places;
}

// Kills the process repeatedly, lets it finish once, and returns the offsets of all its records.
inline RecordOffsets KillSinkProgram(const std::string& kind, const std::string& url,
                                     const std::string& directory, std::size_t kills = 25) {
  std::mt19937 random(20261222);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  int slowness = 1;               // increased on slow machines
  for (std::size_t i = 0; i < kills; ++i) {
    RunSinkProgram(kind, url, directory, slowness * absl::Milliseconds(20 + random() % 200));
    if (RecordOffsetsIn(directory).size() < 10 * i) ++slowness;
  }
  REQUIRE(RunSinkProgram(kind, url, directory, absl::InfiniteDuration()) == 0);
  return RecordOffsetsIn(directory);
}

}  // namespace eventlog::test
