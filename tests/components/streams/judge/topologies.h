// Helpers shared by the topologies of the differential test. Judge.java and Operators.java have
// equivalents.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "eventlog/streams.h"

namespace eventlog::streams_judge {

using Text = std::string;
using absl::Seconds;

struct Inputs {
  StreamsBuilder* builder;
  KStream<Text, Text> left;
  KStream<Text, Text> right;
  KTable<Text, Text> table1;
  KTable<Text, Text> table2;
};

inline Text Pair(const Text& one, const Text& other) { return one + "+" + other; }
inline Text Mark(const Text& value) { return value + "!"; }
inline bool IsLarge(const Text& value) { return value >= "v5"; }
inline int64_t ToNumber(const Text& value) { return value[1] - '5'; }
inline double ToDecimal(const Text& value) { return static_cast<double>(ToNumber(value)) / 4; }
inline std::vector<Text> Words(const Text& value) { return absl::StrSplit(value, '-'); }
inline bool IsNoThird(int64_t count) { return count % 3 != 0; }

// Concatenates values and keeps the last 12 characters, so that their order matters.
inline Text Append(const Text& value, const Text& so_far) {
  const Text text = so_far + value;
  return text.substr(text.size() - std::min<std::size_t>(text.size(), 12));
}

// Adds the topologies for maps, aggregations, windows, sessions, inner joins and Process.
void AddBasicTopologies(const Inputs& in);
// Adds the topologies for the other joins, grouped and versioned tables, sliding windows, scans and
// the remaining operators.
void AddMoreTopologies(const Inputs& in);

}  // namespace eventlog::streams_judge
