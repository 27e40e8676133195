// An application with a sink, which the crash tests kill: sink_program elasticsearch|s3 URL DIR.
// Each run appends more events and waits until the target has all of them.
#include <iostream>
#include <string>

#include "eventlog/elasticsearch_sink.h"
#include "eventlog/eventlog.h"
#include "eventlog/s3_sink.h"
#include "eventlog/status_macros.h"

namespace {

constexpr int kEvents = 300;
constexpr int kPadding = 2'000;  // random letters, which make the S3 objects grow

// Times out only if the sink makes no progress, because killed runs leave a backlog of any size.
absl::Status AwaitSink(eventlog::Connector& connector) {
  for (;;) {
    const int64_t before = connector.Describe().records;
    absl::Status status = connector.CatchUp(absl::Seconds(10));
    if (!absl::IsDeadlineExceeded(status) || connector.Describe().records == before) return status;
  }
}

absl::Status Run(const std::string& kind, const std::string& url, const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, log.OpenTopic("clicks", {.partitions = 2}));
  auto sink = kind == "s3" ? eventlog::S3Sink({.bucket = "archive",
                                               .endpoint = url,
                                               .object_bytes = 64 << 10,
                                               .object_age = absl::Seconds(1)})
                           : eventlog::ElasticsearchSink({.url = url});
  EVENTLOG_ASSIGN_OR_RETURN(auto connector,
                            eventlog::Connector::Start(log, std::move(sink),
                                                       {.name = "sink",
                                                        .topics = {"clicks"},
                                                        .retry_backoff = absl::Milliseconds(10),
                                                        .max_poll_records = 50}));
  for (int i = 0; i < kEvents; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto ends, topic.GetWatermarks(i % 2));
    std::string padding(kPadding, 'a');
    uint64_t state =
        static_cast<uint64_t>(ends.log_end_offset) * 2 + static_cast<uint64_t>(i % 2) + 1;
    for (char& letter : padding) {
      state = state * 6364136223846793005 + 1442695040888963407;
      letter = static_cast<char>('a' + (state >> 33) % 26);
    }
    // This gives each partition about 70 events per day.
    const absl::Time time =
        absl::FromUnixSeconds(1'700'000'000) + absl::Minutes(20) * ends.log_end_offset;
    EVENTLOG_RETURN_IF_ERROR(topic.Append({.value = R"({"n": 1, "padding": ")" + padding + "\"}",
                                           .timestamp = time,
                                           .partition = i % 2}));
    if (i % 100 == 99) EVENTLOG_RETURN_IF_ERROR(AwaitSink(connector));
  }
  return AwaitSink(connector);
}

}  // namespace

int main(int /*count*/, char** words) {
  const absl::Status status = Run(words[1], words[2], words[3]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
