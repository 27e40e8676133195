// A topology that uses every stateful operator, and random input for it. After any fault, its
// results must equal those of a fault-free run.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/lab/rng.h"
#include "support/polling.h"

namespace eventlog::test {

// Processes page clicks and payments, both keyed by user. All results go to the topic "results",
// with the name of the producing operator as key prefix.
struct WholeProgram {
  using Text = std::string;

  StreamsBuilder builder;
  KStream<Text, Text> clicks = builder.Stream<Text, Text>("clicks");
  KStream<Text, Text> payments = builder.Stream<Text, Text>("payments");
  KStream<Text, Text> by_page =
      clicks.SelectKey([](const Text& page) { return page; }).Repartition("by-page");
  KTable<Text, int64_t> counts = by_page.GroupByKey().Count("counts");
  KTable<Text, Text> last_payments = payments.ToTable("last-payment");
  // Number of operators that produce results, not counting late records.
  static constexpr std::size_t kOperators = 16;

  WholeProgram() {
    EmitResults("count", counts.ToStream());
    EmitResults("window", by_page.GroupByKey()
                              .WindowedBy(TimeWindows{.size = absl::Seconds(10),
                                                      .grace = absl::Seconds(2),
                                                      .emit = EmitStrategy::kOnWindowClose,
                                                      .late_topic = "late"})
                              .Count("windows")
                              .ToStream());
    EmitResults("session", clicks.GroupByKey()
                               .WindowedBy(SessionWindows{.gap = absl::Seconds(3)})
                               .Count("sessions")
                               .ToStream());
    const auto both = [](const Text& one, const Text& other) { return one + "+" + other; };
    EmitResults("join", clicks.Join(payments, {absl::Seconds(2), absl::Seconds(2)}, "join", both));
    EmitResults("last", clicks.Join(last_payments, both));
    AddTotals();
    AddTables();
    AddWaits();
    AddRecent();
  }

 private:
  template <typename K, typename V>
  static void EmitResults(const char* name, const KStream<K, V>& results) {
    results
        .Map([name](const K& key, const std::optional<V>& value) {
          return std::pair(fmt::format("{} {}", name, TextOf(key)),
                           value.has_value() ? TextOf(*value) : "gone");
        })
        .To("results");
  }
  static Text TextOf(const Text& text) { return text; }
  static Text TextOf(int64_t number) { return std::to_string(number); }
  static Text TextOf(const Windowed<Text>& window) {
    return fmt::format("{}@{}", window.key, absl::ToUnixMillis(window.start));
  }
  static Text TextOf(const Session<Text>& session) {
    return fmt::format("{}@{}-{}", session.key, absl::ToUnixMillis(session.start),
                       absl::ToUnixMillis(session.end));
  }

  static Text Outer(const std::optional<Text>& one, const std::optional<Text>& other) {
    return one.value_or("none") + "+" + other.value_or("none");
  }

  void AddTables() {
    const auto pages = clicks.ToTable("last-page");
    EmitResults("tables", pages.OuterJoin(last_payments, Outer).ToStream());
    EmitResults(
        "group",
        pages.GroupBy([](const Text& user, const Text& page) { return std::pair(page, user); })
            .Count("visitors")
            .ToStream());
    // The foreign key of "pageN" is "userN".
    const auto owner = [](const Text& page) { return "user" + page.substr(4); };
    const auto prices = payments.Repartition("prices").ToTable("prices");
    EmitResults("foreign", pages.LeftJoin(prices, "owners", owner, Outer).ToStream());
    const auto add = [](const Text& value, const Text& all) -> std::optional<Text> {
      if (all.size() > 20) return std::nullopt;
      return all + value;
    };
    EmitResults("cogroup", clicks.GroupByKey()
                               .Cogroup<Text>(add)
                               .Cogroup(payments.GroupByKey(), add)
                               .Aggregate("cogroup", "")
                               .ToStream());
  }

  void AddWaits() {
    constexpr absl::Duration kShort = absl::Seconds(2);
    EmitResults("outer", clicks.OuterJoin(payments, {kShort, 2 * kShort, kShort}, "outer", Outer));
    EmitResults("held", last_payments.Suppress("held", {.time_limit = 3 * kShort}).ToStream());
    const auto versions = payments.ToTable("versions", {.history_retention = 5 * kShort});
    EmitResults("version", clicks.LeftJoin(versions, kShort, "waiting", Outer));
    const auto users = clicks.GroupByKey();
    EmitResults("sliding",
                users.WindowedBy(SlidingWindows{3 * kShort, kShort}).Count("sliding").ToStream());
    EmitResults("offset", users.WindowedBy(TimeWindows{.size = 5 * kShort, .offset = kShort})
                              .Count("offset")
                              .ToStream());
  }

  // Emits each user's pages of the last few seconds.
  void AddRecent() {
    using Store = WindowStore<Text, Text>;
    const auto recent = [](FixedKeyProcessorContext<Text>& context, const Text& user,
                           const Text& page, Store& store) -> absl::Status {
      store.Put(user, context.timestamp(), page);
      Text pages;
      EVENTLOG_RETURN_IF_ERROR(store.Fetch(user, absl::InfinitePast(), context.timestamp(),
                                           [&](const Text&, absl::Time, const Text& each) {
                                             pages += each;
                                             return true;
                                           }));
      return context.Forward(pages);
    };
    EmitResults("recent", clicks.ProcessValues<Text>(recent, builder.AddWindowStore<Text, Text>(
                                                                 "recent", {absl::Seconds(9)})));
  }

  // Emits each user's total payments, and every few seconds the total of all users.
  void AddTotals() {
    using Context = ProcessorContext<Text, int64_t>;
    using Store = KeyValueStore<Text, int64_t>;
    const auto store = builder.AddStateStore<Text, int64_t>("totals");
    EmitResults(
        "total",
        payments.Process<Text, int64_t>(
            [](Context& context, const Text& user, const Text& cents, Store& totals) {
              const auto total = totals.Get(user);
              if (!total.ok()) return total.status();
              const int64_t sum = total->value_or(0) + std::stoll(cents);
              totals.Put(user, sum);
              return context.Forward(user, sum);
            },
            {.interval = absl::Seconds(7)},
            [](Context& context, Store& totals) -> absl::Status {
              int64_t sum = 0;
              EVENTLOG_RETURN_IF_ERROR(totals.All([&](const Text&, int64_t total, absl::Time) {
                sum += total;
                return true;
              }));
              return context.Forward("all", sum);
            },
            store));
  }
};

// An input record. Input is a sequence of batches of them.
struct InputRecord {
  std::string topic = {};
  std::string key = {};
  std::string value = {};
  absl::Time time = {};
};
using Input = std::vector<std::vector<InputRecord>>;

// Generates records with increasing timestamps. With `disorder`, some records are late by up to
// that duration.
inline Input RandomInput(uint64_t seed, int batches, int records, absl::Time begin,
                         absl::Duration disorder = absl::ZeroDuration()) {
  Rng dice(seed);
  Input input(static_cast<std::size_t>(batches));
  absl::Time time = begin;
  for (auto& batch : input) {
    for (int i = 0; i < records; ++i) {
      time += absl::Milliseconds(static_cast<int64_t>(1 + dice.Below(600)));
      InputRecord& record = batch.emplace_back();
      record.time = time;
      if (dice.Chance(60)) {
        record.time -= disorder * dice.Below(1000) / 1000;
      }
      record.key = fmt::format("user{}", dice.Below(9));
      const bool pays = dice.Chance(90);
      record.topic = pays ? "payments" : "clicks";
      record.value = pays ? std::to_string(dice.Below(1000)) : fmt::format("page{}", dice.Below(5));
    }
  }
  return input;
}

// The results of each operator, in the order in which they were written.
using Results = std::map<std::string, std::vector<std::string>>;

// Runs WholeProgram on a log. Determines the next input batch from the log's contents, so it can
// resume after a crash.
class WholeRun {
 public:
  WholeRun(const Input& input, int32_t partitions, int32_t threads = 0)
      : input_(input),
        partitions_(partitions),
        options_({.application_id = "app", .num_stream_threads = threads}) {}
  // Uses a log that the caller has opened.
  WholeRun(const Input& input, int32_t partitions, const Log& log) : WholeRun(input, partitions) {
    log_ = log.NewHandle();
  }

  absl::Status Open(const LogOptions& options) {
    EVENTLOG_RETURN_IF_ERROR(OpenLog(options));
    return Start();
  }
  // Opens the log, and appends and processes all remaining input. With `is_backlog`, all input is
  // appended before the application starts, because with concurrent appends its threads may see one
  // partition ahead of another.
  absl::Status Run(const LogOptions& options, bool is_backlog) {
    EVENTLOG_RETURN_IF_ERROR(OpenLog(options));
    for (bool has_more = is_backlog; has_more;) {
      EVENTLOG_ASSIGN_OR_RETURN(has_more, AppendNext());
    }
    EVENTLOG_RETURN_IF_ERROR(Start());
    return Finish();
  }
  absl::Status OpenLog(const LogOptions& options) {
    EVENTLOG_ASSIGN_OR_RETURN(log_, Log::Open(options));
    return OpenTopics();
  }
  absl::Status OpenTopics() {
    for (const char* topic : {"clicks", "payments"}) {
      EVENTLOG_RETURN_IF_ERROR(log_.OpenTopic(topic, {.partitions = partitions_}));
    }
    for (const char* topic : {"results", "late"}) EVENTLOG_RETURN_IF_ERROR(log_.OpenTopic(topic));
    return absl::OkStatus();
  }
  absl::Status Start() {
    EVENTLOG_ASSIGN_OR_RETURN(streams_, Streams::Start(log_, program_.builder, options_));
    return absl::OkStatus();
  }

  // Appends the next batch. Returns false if no batch is left.
  absl::StatusOr<bool> AppendNext() {
    std::size_t stored_records = 0;
    for (const char* topic : {"clicks", "payments"}) {
      EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription description, log_.DescribeTopic(topic));
      for (const auto& partition : description.partitions) {
        stored_records += static_cast<std::size_t>(partition.watermarks.high_watermark);
      }
    }
    for (const auto& batch : input_) {
      if (stored_records == 0) {
        EVENTLOG_RETURN_IF_ERROR(Append(batch));
        return true;
      }
      stored_records -= batch.size();  // batches are written atomically
    }
    return false;
  }
  // Appends the remaining batches, and processes each before appending the next.
  absl::Status Finish() {
    for (bool has_more = true; has_more;) {
      EVENTLOG_RETURN_IF_ERROR(streams_.CatchUp());
      EVENTLOG_ASSIGN_OR_RETURN(has_more, AppendNext());
    }
    return absl::OkStatus();
  }

  Results Read() {
    Results results;
    auto consumer = Must(log_.NewConsumer({.topics = {"results", "late"}}));
    Drain(consumer, [&](const RecordView& record) {
      const std::string key(record.key());
      const std::string name = record.topic() == "late" ? "late" : key.substr(0, key.find(' '));
      results[name].push_back(
          fmt::format("{}={} at {}", key, record.value(), absl::ToUnixMillis(record.timestamp())));
    });
    return results;
  }

  Log& log() { return log_; }
  Streams& streams() { return streams_; }
  const Streams& streams() const { return streams_; }
  const WholeProgram& program() const { return program_; }

 private:
  absl::Status Append(const std::vector<InputRecord>& batch) {
    WriteBatch write;
    for (const InputRecord& record : batch) {
      EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log_.OpenTopic(record.topic));
      write.Append(topic, {.key = record.key, .value = record.value, .timestamp = record.time});
    }
    return log_.Write(write);
  }

  const Input& input_;
  const int32_t partitions_;
  const StreamsOptions options_;
  const WholeProgram program_;
  Log log_;
  Streams streams_;
};

// Describes the first difference, or returns "" if the results are equal.
inline std::string Difference(const Results& expected, const Results& found) {
  for (const auto& [name, lines] : expected) {
    const auto other = found.find(name);
    if (other == found.end()) return "no results for " + name;
    const auto [one, two] =
        std::mismatch(lines.begin(), lines.end(), other->second.begin(), other->second.end());
    if (one == lines.end() && two == other->second.end()) continue;
    return fmt::format("result {} of {}: got {}, expected {}", one - lines.begin(), name,
                       two == other->second.end() ? "nothing" : *two,
                       one == lines.end() ? "nothing" : *one);
  }
  return found.size() == expected.size() ? "" : "unexpected results from other operators";
}

// Like Difference, for out-of-order input, where the interleaving of different keys is
// nondeterministic. So is the relative progress of two repartitions, so only the last result per
// key of the foreign-key join is compared.
inline std::string DifferenceByKey(const Results& expected, const Results& found) {
  const auto by_key = [](const Results& results) {
    Results divided;
    for (const auto& [name, lines] : results) {
      for (const std::string& line : lines) {
        auto& of_key = divided[name + ": " + line.substr(0, line.find_first_of("@="))];
        of_key.push_back(line);
        if (name == "foreign") of_key = {line.substr(0, line.find(" at "))};
      }
    }
    return divided;
  };
  return Difference(by_key(expected), by_key(found));
}

}  // namespace eventlog::test
