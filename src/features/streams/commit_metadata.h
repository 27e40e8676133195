// The metadata string of an offset commit. It holds the partition's stream time, and the event time
// that each named operator has reached. It uses the format of Kafka Streams, so that an application
// can migrate between Java and eventlog in either direction. Fields specific to eventlog::streams
// are appended at the end, where Kafka Streams ignores them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace eventlog::inline v1::streams_internal {

struct CommitMetadata {
  int64_t stream_time = -1;
  std::map<std::string, int64_t> times = {};
  // A description of each state store's kind, key type and value type (see ShapeOf), keyed by store
  // name.
  std::map<std::string, std::string> shapes = {};
};

std::string EncodeCommitMetadata(const CommitMetadata& metadata);
// Decodes the result of EncodeCommitMetadata. If `text` is in another format, returns metadata that
// contains no times.
CommitMetadata DecodeCommitMetadata(std::string_view text);

}  // namespace eventlog::inline v1::streams_internal
