// What the templates of a StreamsBuilder tell the library: a graph of operators without types.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/store.h"

namespace eventlog::inline v1::streams_internal {

// No record is later than the year 9999, so that sums of times do not overflow.
inline constexpr int64_t kLatestTime = 253'402'300'799'999;

// In a look-up: the newest value of the key.
inline constexpr int64_t kNewest = kLatestTime + 1;

// A record between two operators, which know the types behind the pointers.
struct Item {
  const void* key = nullptr;        // null: the record has no key
  const void* value = nullptr;      // null: a tombstone
  const void* old_value = nullptr;  // in a table: what `value` replaces
  int64_t timestamp = 0;            // milliseconds since 1970
  bool is_latest = true;            // false: a versioned table has a newer value of the key
};

// A record for a topic. Its bytes lie in StreamTask::results.
struct Result {
  int topic = 0;
  int64_t timestamp = 0;
  std::size_t key_begin = 0;
  std::size_t value_begin = 0;
  std::size_t end = 0;
  bool has_key = false;
  bool has_value = false;
  // So many bytes at the end of the key do not decide about the partition: all windows of a key go
  // where the key itself would, as in Kafka Streams.
  std::size_t window_bytes = 0;
};

// One task: a part of the topology for one partition.
class StreamTask {
 public:
  virtual ~StreamTask() = default;
  virtual StateStore& store(int store) = 0;
  // The value of a key in a global table. Null: there is none.
  virtual const StoredValue* FindGlobal(int store, std::string_view key) const = 0;
  // The number for Result::topic of a topic that a record has chosen. An error is as of AddResult.
  virtual absl::StatusOr<int> FindTopic(const std::string& name) = 0;
  // An operator appends the bytes of a key and a value here, and says so to AddResult. Its error
  // fails the record, whatever the operator returns.
  virtual std::string* results() = 0;
  virtual absl::Status AddResult(const Result& result) = 0;
  // The headers that results get now, and others for those that `work` makes.
  virtual HeadersView headers() const = 0;
  virtual absl::Status WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work) = 0;
  // Whether a record may have this time.
  virtual absl::Status CheckTime(int64_t timestamp) = 0;
  // The highest timestamp that an operator has observed. −1: none yet. It outlasts restarts.
  virtual int64_t Time(int clock) const = 0;
  virtual void Observe(int clock, int64_t timestamp) = 0;
  // Count a record that has no effect.
  virtual void Drop() = 0;
  virtual void DropLate() = 0;
  // Returns `status`, which is that of results that have waited in `store` for their time. An error
  // stops the program: it is not the fault of this record, and would come again with the next one.
  virtual absl::Status OfHeldResults(int store, absl::Status status) = 0;
  // Whether the write has room for one more of those that are due at `time`. If not, stop: the task
  // calls the timer of the operator with that time, write after write, and then this record again.
  virtual bool HasRoomFor(int store, int64_t time) = 0;
  // The record that is being processed. Null in a punctuation.
  virtual const RecordView* source() const = 0;
};

// For a record that has no effect, because it has no key or value.
inline absl::Status Dropped(StreamTask& task) {
  task.Drop();
  return absl::OkStatus();
}

using Next = absl::FunctionRef<absl::Status(const Item& item)>;
// One operator. Called by several threads, for different tasks.
using Step = std::function<absl::Status(StreamTask& task, const Item& item, Next next)>;
using Punctuate = std::function<absl::Status(StreamTask& task, int64_t time, Next next)>;

// A function that time calls.
struct Timer {
  Punctuate punctuate = {};
  // By the time of the records or by the clock. Zero: when time has gone on without records, see
  // StreamsOptions::idle_time.
  absl::Duration interval = {};
  bool by_clock = false;
};

struct Node {
  std::string name = {};  // without its number
  std::vector<int> parents = {};
  std::vector<int> stores = {};
  Step step = {};
  int source = -1;  // the topic that it reads
  int sink = -1;    // the topic that it writes
  int table = -1;   // the node of the table in which it looks up the keys of a stream
  int global = -1;  // the store of the global table in which it looks them up
  std::vector<Timer> timers = {};
};

// The time of a record, in milliseconds.
using TimeOfRecord = std::function<absl::StatusOr<int64_t>(const RecordView& record)>;

struct TopicSpec {
  std::string name = {};
  bool is_repartition = false;  // it is the program's own, "<application id>-<name>-repartition"
  bool is_pattern = false;      // it stands for all topics that match the name
  TimeOfRecord time = {};       // empty: their timestamps
};

enum class StoreKind {
  kTable,        // without an order
  kKeyValue,     // in the order of keys
  kWindow,       // start, key
  kSession,      // size of the key, key, end, start
  kJoin,         // size of the key, key, time, number
  kHeldKeys,     // what waits for a time, in the order of the timestamps
  kHeldRecords,  // as that; the keys end with a number
};

// The names of the types of a store. Empty: its bytes may change from one version of a program to
// the next, which reads both.
struct EntryTypes {
  std::string_view key = {};
  std::string_view value = {};
};
template <typename T>
inline constexpr std::string_view kTypeName = {};
template <>
inline constexpr std::string_view kTypeName<std::string> = "string";
template <>
inline constexpr std::string_view kTypeName<bool> = "bool";
template <>
inline constexpr std::string_view kTypeName<int32_t> = "int32";
template <>
inline constexpr std::string_view kTypeName<int64_t> = "int64";
template <>
inline constexpr std::string_view kTypeName<float> = "float";
template <>
inline constexpr std::string_view kTypeName<double> = "double";
template <typename K, typename V>
inline constexpr EntryTypes kEntryTypes = {kTypeName<K>, kTypeName<V>};

struct StoreSpec {
  std::string name = {};
  EntryTypes types = {};
  StoreKind kind = StoreKind::kTable;
  // Entries whose timestamp, or window, is so much older than the time of `clock` are gone.
  absl::Duration retention = absl::InfiniteDuration();
  int clock = -1;               // −1: that of the task
  absl::Duration size = {};     // of windows; of sessions the gap
  absl::Duration advance = {};  // of windows
  std::string origin = {};      // where windows begin, in words, unless at the multiples of that
  int global_topic = -1;        // the topic of a global table, which has no changelog
};

// The time that an operator has observed.
struct ClockSpec {
  std::string name = {};
  // Of an operator that tells each result once, in milliseconds: it has told all windows that had
  // closed so long before.
  std::optional<int64_t> told = {};
};

// Shared by a StreamsBuilder and the streams and tables that it made. Topics, stores, clocks and
// nodes are known by their place.
struct Topology {
  std::vector<Node> nodes;  // parents come before children
  std::vector<TopicSpec> topics;
  std::vector<StoreSpec> stores;
  std::vector<ClockSpec> clocks;
  std::vector<std::string> mistakes;

  int AddNode(Node node);
  // A node with one parent.
  int AddStep(std::string_view name, int parent, Step step, std::vector<int> used_stores = {});
  // The same number for the same name.
  int AddTopic(const std::string& name, bool is_repartition = false);
  // Names are unique, because topics have them.
  int AddStore(StoreSpec store);
  void AddSink(int topic, int parent, Step write);
  // The node with the records of a topic, or of topics and patterns. `parse` gives them types.
  int AddSource(int topic, Step parse);
  int AddSource(const std::vector<std::string>& names, const Step& parse, const TimeOfRecord& time);
  // The node with the items of all of these.
  int AddMerge(std::string name, std::vector<int> parents);
  // Its store. The same number for the same topic.
  int AddGlobalTable(const std::string& topic);
  int AddClock(ClockSpec clock);
  void Require(bool condition, std::string mistake);
  // Whether what an operator takes belongs to this program. Numbers of another one mean nothing.
  bool RequireOwn(const Topology* other, std::string_view name);
};

// An infinite duration becomes so long that no log lasts longer, and sums do not overflow.
int64_t ToMilliseconds(absl::Duration duration);

}  // namespace eventlog::inline v1::streams_internal
