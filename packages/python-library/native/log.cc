#include "log.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/lineage.h"
#include "eventlog/status_macros.h"
#include "events.h"
#include "records.h"

namespace eventlog::python {
namespace {

using Configs = std::vector<std::pair<std::string, std::string>>;

std::string ToPath(const nb::bytes& path) { return {path.c_str(), path.size()}; }

OpenLog OpenDirectory(const Events& events, const nb::bytes& directory, const std::string& mode,
                      bool shared, bool may_own, double timeout_seconds,
                      const std::string& repair) {
  const LogOptions options = {
      .directory = ToPath(directory),
      .open_mode = mode == "read"       ? OpenMode::kReadOnly
                   : mode == "existing" ? OpenMode::kExisting
                                        : OpenMode::kCreateIfMissing,
      .recovery_mode = repair == "truncate" ? RecoveryMode::kTruncate
                       : repair == "skip"   ? RecoveryMode::kSkipDamaged
                                            : RecoveryMode::kRefuse,
      .observer = events.observer(),
      .lock_timeout = absl::Seconds(timeout_seconds),
      .shared = shared,
      .may_own = may_own,
  };
  return {nullptr, Run([&] { return Log::Open(options); })};
}

OpenLog OpenMemory(const Events& events, std::optional<int64_t> now_ms) {
  OpenLog open;
  if (now_ms.has_value()) {
    open.clock = std::make_unique<ManualClock>();
    open.clock->SetWall(absl::FromUnixMillis(*now_ms));
  }
  open.log = Run([&] {
    return Log::Open({.memory = true, .clock = open.clock.get(), .observer = events.observer()});
  });
  return open;
}

nb::list ToTexts(const std::vector<std::string>& names) {
  nb::list texts;
  for (const std::string& name : names) texts.append(ToText(name));
  return texts;
}

nb::dict Committed(OpenLog& open, const std::string& group) {
  nb::dict offsets;
  for (const TopicPartitionOffset& one : Run([&] { return open.log.CommittedOffsets(group); })) {
    offsets[nb::make_tuple(ToText(one.topic), one.partition)] = one.offset;
  }
  return offsets;
}

int64_t Lag(OpenLog& open, const std::string& group) {
  const GroupDescription described = Run([&] { return open.log.DescribeGroup(group); });
  int64_t lag = 0;
  for (const auto& partition : described.partitions) lag += std::max<int64_t>(partition.lag, 0);
  return lag;
}

void Reset(OpenLog& open, const std::string& group, const std::string& name, OffsetSpec to) {
  Run([&]() -> absl::Status {
    EVENTLOG_RETURN_IF_ERROR(open.log.DescribeTopic(name).status());  // OpenTopic would create it
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, open.log.OpenTopic(name));
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, topic.ListOffsets(to));
    return open.log.AlterOffsets(group, offsets);
  });
}

// Returns the fields of TopicSettings in retention.py.
nb::tuple TopicSettings(OpenLog& open, const std::string& name) {
  const TopicOptions options = Run([&] { return open.log.DescribeTopic(name); }).options;
  return nb::make_tuple(absl::ToDoubleSeconds(options.retention.value_or(absl::InfiniteDuration())),
                        ToTexts(options.retain_for_groups), options.key_index.value_or(false),
                        options.durability == Durability::kProcess);
}

void Advance(OpenLog& open, double seconds) {
  if (open.clock == nullptr) throw nb::value_error("advance needs a log from memory(now=...)");
  open.clock->Advance(absl::Seconds(seconds));
  Run([&] { return open.log.RunMaintenance(); });
}

int64_t NowMillis(const OpenLog& open) {
  return absl::ToUnixMillis((open.clock == nullptr ? Clock::System() : open.clock.get())->Now());
}

// Returns a human-readable report of the records that a repair has dropped, or "" if none.
nb::str Losses(const OpenLog& open) {
  const RecoveryReport report = open.log.recovery_report();
  return ToText(report.cut.empty() ? "" : report.text);
}

void BindPlace(nb::module_& module) {
  nb::class_<OffsetSpec>(module, "Place")
      .def_static("start", &OffsetSpec::Earliest)
      .def_static("end", &OffsetSpec::Latest)
      .def_static("at", &OffsetSpec::At)
      .def_static("last", &OffsetSpec::Last)
      .def_static("time",
                  [](int64_t ms) { return OffsetSpec::ForTimestamp(absl::FromUnixMillis(ms)); });
}

}  // namespace

void BindLog(nb::module_& module) {
  BindPlace(module);
  using Name = const std::string&;
  nb::class_<OpenLog>(module, "Log")
      .def_static("open", OpenDirectory)
      .def_static("memory", OpenMemory, nb::arg(), nb::arg().none())
      .def(
          "topic",
          [](OpenLog& open, Name name, int32_t partitions, const Configs& configs) {
            const TopicOptions options = {.partitions = partitions, .configs = configs};
            return Run([&] { return open.log.OpenTopic(name, options); });
          },
          nb::keep_alive<0, 1>())
      .def("alter_topic",
           [](OpenLog& open, Name name, int32_t partitions, const Configs& configs, bool force) {
             const TopicOptions options = {.partitions = partitions, .configs = configs};
             Run([&] { return open.log.AlterTopic(name, options, {.force = force}); });
           })
      .def("delete_topic",
           [](OpenLog& open, Name name) { Run([&] { return open.log.DeleteTopic(name); }); })
      .def("topics",
           [](OpenLog& open) { return ToTexts(Run([&] { return open.log.ListTopics(); })); })
      .def("lineage", [](OpenLog& open) { return Run([&] { return LineageOf(open.log); }); })
      .def("groups",
           [](OpenLog& open) { return ToTexts(Run([&] { return open.log.ListGroups(); })); })
      .def("delete_group",
           [](OpenLog& open, Name name) { Run([&] { return open.log.DeleteGroup(name); }); })
      .def("hold_records",
           [](OpenLog& open, Name group, const std::vector<std::string>& topics, bool adds) {
             Run([&] {
               return open.log.HoldRecords({.group = group, .topics = topics, .adds = adds});
             });
           })
      .def("topic_settings", TopicSettings)
      .def("committed", Committed)
      .def("positions",
           [](OpenLog& open, Name group) {
             return Run([&] { return open.log.CommittedOffsets(group); });
           })
      .def("topic_id",
           [](OpenLog& open, Name name) {
             return Run([&] { return open.log.DescribeTopic(name); }).topic_id;
           })
      .def("lag", Lag)
      .def("reset", Reset)
      .def("backup",
           [](OpenLog& open, const nb::bytes& to, bool verify, bool force) {
             Run([&, path = ToPath(to)] { return open.log.Backup(path, {verify, force}); });
           })
      .def_static(
          "restore",
          [](const nb::bytes& backup, const nb::bytes& directory) {
            Run([from = ToPath(backup), to = ToPath(directory)] { return Log::Restore(from, to); });
          })
      .def("advance", Advance)
      .def("now_millis", NowMillis)
      .def("losses", Losses)
      .def("reopen", [](OpenLog& open) { Run([&] { return open.log.Reopen(); }); })
      .def("close", [](OpenLog& open) { Run([&] { return open.log.Close(); }); });
}

}  // namespace eventlog::python
