// Counts the words of the lines that are appended to a topic. The counts persist across runs.
//
//   word_count DIRECTORY to be or not to be
#include <iostream>
#include <set>
#include <string>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "expect.h"

absl::Status Run(const std::string& directory, const std::string& line) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(auto lines, log.OpenTopic("lines", {.partitions = 4}));
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("word-counts", {.partitions = 4}));

  eventlog::StreamsBuilder builder;
  const auto counts = builder.Stream<std::string, std::string>("lines")
                          .FlatMapValues([](const std::string& text) {
                            return absl::StrSplit(text, ' ', absl::SkipEmpty());
                          })
                          .GroupBy([](const std::string& word) { return word; })
                          .Count("counts");
  counts.ToStream().To("word-counts");

  EVENTLOG_ASSIGN_OR_RETURN(
      auto streams, eventlog::Streams::Start(log, builder, {.application_id = "word-count"}));
  EVENTLOG_RETURN_IF_ERROR(lines.Append({.value = line}));
  EVENTLOG_RETURN_IF_ERROR(streams.CatchUp());

  EVENTLOG_ASSIGN_OR_RETURN(const auto store, streams.Store(counts));
  for (const std::string& word : std::set<std::string>(absl::StrSplit(line, ' '))) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto count, store.Get(word));
    std::cout << word << ": " << count.value_or(0) << "\n";
  }
  return streams.Close();
}

int main(int argc, char** argv) {
  if (argc < 3) {
    std::cerr << "usage: word_count DIRECTORY WORD...\n";
    return 2;
  }
  return ExitCode(Run(argv[1], absl::StrJoin(argv + 2, argv + argc, " ")));
}
