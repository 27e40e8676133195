#include "cli/events_command.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "cli/duration_arg.h"
#include "cli/event_json.h"
#include "cli/health_command.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/internal/view_notes.h"
#include "fmt/format.h"
#include "text/escape.h"
#include "text/event_store_json.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

struct OpenedStore {
  Log log;
  EventStore store;
};

// Unlike EventStore::Open, never creates the store.
absl::StatusOr<OpenedStore> OpenEventStore(const EventsCommand& command, bool writes = false) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, writes ? OpenExistingLog(command.directory)
                                            : OpenToRead(command.directory, /*follows=*/false));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListEventStores(log));
  if (std::find(names.begin(), names.end(), command.store) == names.end()) {
    return internal::MakeError(
        ErrorReason::kUnknownTopic,
        fmt::format("{} has no event store {}; it has {}", command.directory, command.store,
                    names.empty() ? "none" : absl::StrJoin(names, ", ")));
  }
  EVENTLOG_ASSIGN_OR_RETURN(EventStore store, EventStore::Open(log, command.store));
  return OpenedStore{std::move(log), std::move(store)};
}

std::string TextOfTime(absl::Time time) { return text::TimeText(absl::ToUnixMillis(time)); }

std::string TextOfErasure(const Erasure& erasure) {
  return erasure.tag.empty() ? "stream " + erasure.stream : "tag " + erasure.tag;
}

// Visits up to range.limit events.
absl::Status ForEachEvent(const EventStore& store, const EventQuery& query, EventRange range,
                          absl::FunctionRef<absl::Status(const EventView&)> visit) {
  constexpr int64_t kPageEvents = 4096;
  EventPage page;
  for (int64_t left = range.limit; left > 0 && !page.caught_up(); range = page.next()) {
    range.limit = std::min(left, kPageEvents);
    EVENTLOG_RETURN_IF_ERROR(store.Read(query, range, &page));
    for (const EventView& event : page) EVENTLOG_RETURN_IF_ERROR(visit(event));
    left -= std::ssize(page);
  }
  return absl::OkStatus();
}

// Prints how many events each erasure matches, and fails if one matches none.
absl::Status ReportMatches(const EventStore& store, const std::vector<Erasure>& erasures,
                           Output* output) {
  for (const Erasure& erasure : erasures) {
    const EventFilter filter = erasure.tag.empty() ? EventFilter{.stream = erasure.stream}
                                                   : EventFilter{.tags = {erasure.tag}};
    int64_t count = 0;
    EVENTLOG_RETURN_IF_ERROR(ForEachEvent(store, {filter}, {.limit = INT64_MAX}, [&](const auto&) {
      ++count;
      return absl::OkStatus();
    }));
    if (count == 0) {
      return absl::NotFoundError("no event has the " + TextOfErasure(erasure) +
                                 "; nothing was erased");
    }
    EVENTLOG_RETURN_IF_ERROR(output->Append(
        fmt::format("{}: {} events\n", text::OnOneLine(TextOfErasure(erasure)), count)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<RunnerHealth>> ViewsOf(const Log& log, const std::string& store) {
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<RunnerHealth> runners, DescribeHealth(log));
  std::vector<RunnerHealth> views;
  for (RunnerHealth& runner : runners) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto notes,
                              internal::ReadViewNotes(log, store, runner.report.name));
    if (!notes.empty()) views.push_back(std::move(runner));
  }
  return views;
}

}  // namespace

absl::StatusOr<int> RunEventsList(const EventsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const Log log, OpenToRead(command.directory, /*follows=*/false));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListEventStores(log));
  return PrintReport(NameReport("store", names, command.json), output);
}

absl::StatusOr<int> RunEventsDescribe(const EventsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedStore opened, OpenEventStore(command));
  EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription store, opened.store.Describe());
  EVENTLOG_ASSIGN_OR_RETURN(const auto subscriptions, opened.store.ListSubscriptions());
  std::string report =
      fmt::format("head: {}\nunfinished erasures: {}, of which {} overdue\n", store.head,
                  store.unfinished_erasures.size(), store.overdue_erasures.size());
  if (!store.unfinished_erasures.empty() && store.overdue_erasures.empty()) {
    report += fmt::format("next deadline: {}\n", TextOfTime(store.erasure_deadline));
  }
  Table table({"subscription", "checkpoint", "lag"});
  for (const SubscriptionSummary& each : subscriptions) {
    table.Add({each.name, std::to_string(each.checkpoint), std::to_string(each.lag)});
  }
  if (!table.empty()) report += "\n" + table.ToString();
  EVENTLOG_ASSIGN_OR_RETURN(const auto views, ViewsOf(opened.log, command.store));
  report += TextOfStuck(views);
  if (command.json) {
    nlohmann::ordered_json json = text::JsonOfStore(store, subscriptions);
    json["views"] = JsonOfRunners(views);
    report = JsonReport(json);
  }
  EVENTLOG_RETURN_IF_ERROR(output->Append(report));
  if (store.overdue_erasures.empty()) return IsAnyStuck(views) ? kExitFailed : kExitGood;
  Note("erased events are still on disk; run eventlog events finish-erasures");
  return kExitFailed;
}

absl::StatusOr<int> RunEventNames(const EventNamesCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedStore opened, OpenEventStore(command));
  NameQuery query = command.query;
  ++query.limit;
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<NameSummary> names, opened.store.ListNames(query));
  if (std::ssize(names) == query.limit) {
    names.pop_back();
    Note("there are more; raise --limit, or continue with --after " + names.back().name);
  }
  if (command.json) return PrintReport(JsonReport(text::JsonOfNames(names)), output);
  Table table({"name", "events", "last position"});
  for (const NameSummary& each : names) {
    table.Add({each.name, std::to_string(each.events), std::to_string(each.last_position)});
  }
  return PrintReport(table.ToString(), output);
}

absl::StatusOr<int> RunEventsErasures(const EventsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedStore opened, OpenEventStore(command));
  EVENTLOG_ASSIGN_OR_RETURN(const auto erasures, opened.store.ListErasures());
  if (command.json) return PrintReport(JsonReport(text::JsonOfErasures(erasures)), output);
  Table table({"erased", "position", "time", "deadline", "state"});
  for (const ErasureSummary& each : erasures) {
    table.Add({TextOfErasure(each.erasure), std::to_string(each.position), TextOfTime(each.time),
               TextOfTime(each.deadline), text::NameOf(each.state)});
  }
  return PrintReport(table.ToString(), output);
}

absl::StatusOr<int> RunEventsRead(const EventsReadCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedStore opened, OpenEventStore(command));
  const EventFilter& filter = command.filter;
  const bool is_all = !filter.stream.has_value() && filter.tags.empty() && filter.types.empty();
  std::string line;
  const auto print = [&](const EventView& event) {
    line.clear();
    if (command.json) {
      AppendEntry(event_store_internal::EntryOf(event), &line);
    } else {
      const std::vector<std::string_view> views = event.tags();
      const std::vector<std::string> tags(views.begin(), views.end());
      line = fmt::format(
          "{}  {}  {}  {}  [{}]  {}\n", event.position(), TextOfTime(event.timestamp()),
          event.stream().empty() ? "-" : text::OnOneLine(event.stream()),
          text::OnOneLine(event.type()), text::OnOneLine(absl::StrJoin(tags, " ")), event.data());
    }
    return output->Append(line);
  };
  EVENTLOG_RETURN_IF_ERROR(
      ForEachEvent(opened.store, is_all ? EventQuery() : EventQuery{filter}, command.range, print));
  return kExitGood;
}

absl::StatusOr<int> RunEventsErase(const EventsEraseCommand& command, Output* output) {
  std::vector<Erasure> erasures;
  for (const std::string& stream : command.streams) erasures.push_back({.stream = stream});
  for (const std::string& tag : command.tags) erasures.push_back({.tag = tag});
  if (erasures.empty()) return absl::InvalidArgumentError("pass --stream or --tag");
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Duration within,
                            ParseDurationArg("--within", command.within, absl::ZeroDuration()));
  EVENTLOG_ASSIGN_OR_RETURN(OpenedStore opened, OpenEventStore(command, !command.dry_run));
  EVENTLOG_RETURN_IF_ERROR(ReportMatches(opened.store, erasures, output));
  if (command.dry_run) return kExitGood;
  EVENTLOG_ASSIGN_OR_RETURN(const HiddenEvents hidden, opened.store.Hide(erasures, within));
  if (command.within.empty()) EVENTLOG_RETURN_IF_ERROR(opened.store.FinishErasures());
  EVENTLOG_RETURN_IF_ERROR(opened.log.Close());
  return PrintReport(command.within.empty()
                         ? fmt::format("{} erased\n", hidden.events)
                         : fmt::format("{} hidden; unless an application has the store open, run "
                                       "eventlog events finish-erasures within {}\n",
                                       hidden.events, command.within),
                     output);
}

absl::StatusOr<int> RunEventsFinishErasures(const EventsCommand& command, Output* output) {
  // Opening the store for writing finishes overdue erasures, so count them before.
  EVENTLOG_ASSIGN_OR_RETURN(OpenedStore opened, OpenEventStore(command));
  EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription before, opened.store.Describe());
  EVENTLOG_ASSIGN_OR_RETURN(opened, OpenEventStore(command, /*writes=*/true));
  EVENTLOG_RETURN_IF_ERROR(opened.store.FinishErasures());
  EVENTLOG_RETURN_IF_ERROR(opened.log.Close());
  return PrintReport(fmt::format("{} finished\n", before.unfinished_erasures.size()), output);
}

absl::StatusOr<int> RunEventsRebuild(const EventsRebuildCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(OpenedStore opened, OpenEventStore(command, /*writes=*/true));
  EVENTLOG_RETURN_IF_ERROR(opened.store.RebuildView(command.view, command.version));
  EVENTLOG_RETURN_IF_ERROR(opened.log.Close());
  return PrintReport(fmt::format("the process that runs {} will rebuild it\n", command.view),
                     output);
}

absl::StatusOr<int> RunEventsExport(const EventsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedStore opened, OpenEventStore(command));
  std::string line;
  const auto print = [&](const ArchiveEntry& entry) {
    line.clear();
    AppendEntry(entry, &line);
    return output->Append(line);
  };
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::ExportStore(opened.store, print));
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
