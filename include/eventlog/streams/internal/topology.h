// The untyped graph of operators that the templates of a StreamsBuilder pass to the library.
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

// As the time of a lookup: selects the newest value of the key.
inline constexpr int64_t kNewest = kLatestTime + 1;

// A type-erased record between two operators, which know the types that it points to.
struct Item {
  const void* key = nullptr;        // null: the record has no key
  const void* value = nullptr;      // null: a tombstone
  const void* old_value = nullptr;  // in a table: what `value` replaces
  int64_t timestamp = 0;            // milliseconds since 1970
  bool is_latest = true;            // false: a versioned table has a newer value of the key
};

// An output record for a topic. Its bytes are in StreamTask::results.
struct Result {
  int topic = 0;
  int64_t timestamp = 0;
  std::size_t key_begin = 0;
  std::size_t value_begin = 0;
  std::size_t end = 0;
  bool has_key = false;
  bool has_value = false;
  // The number of trailing key bytes that the partitioner ignores, so that all windows of a key go
  // to the key's own partition, as in Kafka Streams.
  std::size_t window_bytes = 0;
};

// One task: a sub-topology running on one partition.
class StreamTask {
 public:
  virtual ~StreamTask() = default;
  virtual StateStore& store(int store) = 0;
  // Returns the value of a key in a global table, or null.
  virtual const StoredValue* FindGlobal(int store, std::string_view key) const = 0;
  // Returns the Result::topic number of a topic chosen per record. Errors act like AddResult's.
  virtual absl::StatusOr<int> FindTopic(const std::string& name) = 0;
  // An operator appends a serialized key and value to this buffer, and then calls AddResult. An
  // error of AddResult fails the record, whatever the operator returns.
  virtual std::string* results() = 0;
  virtual absl::Status AddResult(const Result& result) = 0;
  // The headers that results currently receive. WithHeaders overrides them while `work` runs.
  virtual HeadersView headers() const = 0;
  virtual absl::Status WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work) = 0;
  // Checks that a record may have this timestamp.
  virtual absl::Status CheckTime(int64_t timestamp) = 0;
  // The highest timestamp that an operator has observed, or −1 if none. It survives restarts.
  virtual int64_t Time(int clock) const = 0;
  virtual void Observe(int clock, int64_t timestamp) = 0;
  // Count a record that has no effect.
  virtual void Drop() = 0;
  virtual void DropLate() = 0;
  // Returns `status`, the outcome of emitting deferred results from `store`. An error stops the
  // application: the current record did not cause it, and it would recur with the next record.
  virtual absl::Status OfHeldResults(int store, absl::Status status) = 0;
  // Returns the size limit of a store entry: its key and its value together.
  virtual std::size_t MaxEntryBytes() const = 0;
  // The record that is being processed. Null in a punctuation.
  virtual const RecordView* source() const = 0;
};

// Counts a record that is ignored because it has no key or value.
inline absl::Status Dropped(StreamTask& task) {
  task.Drop();
  return absl::OkStatus();
}

using Next = absl::FunctionRef<absl::Status(const Item& item)>;
// One operator. Called by several threads, for different tasks.
using Step = std::function<absl::Status(StreamTask& task, const Item& item, Next next)>;
using Punctuate = std::function<absl::Status(StreamTask& task, int64_t time, Next next)>;

// A function that is called as time advances.
struct Timer {
  Punctuate punctuate = {};
  // The period, in stream time or wall-clock time. Zero: called when time advances without records,
  // see StreamsOptions::idle_time.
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
  int table = -1;   // the node of the table in which it looks up a stream's keys
  int global = -1;  // the store of the global table in which it looks up keys
  std::vector<Timer> timers = {};
};

// Extracts the time of a record, in milliseconds.
using TimeOfRecord = std::function<absl::StatusOr<int64_t>(const RecordView& record)>;

struct TopicSpec {
  std::string name = {};
  bool is_repartition = false;  // an internal topic, "<application id>-<name>-repartition"
  bool is_pattern = false;      // `name` is a pattern that selects all matching topics
  TimeOfRecord time = {};       // empty: use the record timestamps
};

enum class StoreKind {
  kTable,        // unordered
  kKeyValue,     // ordered by key
  kWindow,       // start, key
  kSession,      // size of the key, key, end, start
  kJoin,         // size of the key, key, time, number
  kHeldKeys,     // buffered items, ordered by timestamp
  kHeldRecords,  // like kHeldKeys, but the keys end with a sequence number
};

// The names of a store's key and value types. Empty: the encoding may change between versions of an
// application, which then reads both encodings.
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
  // Entries expire when their timestamp, or window, is this much older than the time of `clock`.
  absl::Duration retention = absl::InfiniteDuration();
  int clock = -1;               // −1: the task's clock
  absl::Duration size = {};     // the window size, or the session gap
  absl::Duration advance = {};  // of windows
  std::string origin = {};      // window alignment as text; empty: multiples of `advance`
  int global_topic = -1;        // the topic of a global table, which has no changelog
};

// The time that an operator has observed.
struct ClockSpec {
  std::string name = {};
  // For an operator that emits each result once: it has emitted all windows that closed this many
  // milliseconds before its time.
  std::optional<int64_t> told = {};
};

// Shared by a StreamsBuilder and the streams and tables that it created. Topics, stores, clocks and
// nodes are identified by their index.
struct Topology {
  std::vector<Node> nodes;  // parents come before children
  std::vector<TopicSpec> topics;
  std::vector<StoreSpec> stores;
  std::vector<ClockSpec> clocks;
  std::vector<std::string> errors;

  int AddNode(Node node);
  // Adds a node with one parent.
  int AddStep(std::string_view name, int parent, Step step, std::vector<int> used_stores = {});
  // Adds a topic. Returns the same index for the same name.
  int AddTopic(const std::string& name, bool is_repartition = false);
  // Adds a store. Names must be unique, because changelog topics are named after them.
  int AddStore(StoreSpec store);
  void AddSink(int topic, int parent, Step write);
  // Adds a node that reads a topic, or several topics and patterns. `parse` deserializes records.
  int AddSource(int topic, Step parse);
  int AddSource(const std::vector<std::string>& names, const Step& parse, const TimeOfRecord& time);
  // Adds a node that merges the items of all `parents`.
  int AddMerge(std::string name, std::vector<int> parents);
  // Returns the store of a global table: the same index for the same topic.
  int AddGlobalTable(const std::string& topic);
  int AddClock(ClockSpec clock);
  void Require(bool condition, std::string message);
  // Checks that an operator's argument belongs to this topology. Indexes from another topology are
  // meaningless here.
  bool RequireOwn(const Topology* other, std::string_view name);
};

// Maps an infinite duration to a value that exceeds any log's lifetime but cannot overflow in sums.
int64_t ToMilliseconds(absl::Duration duration);

}  // namespace eventlog::inline v1::streams_internal
