#include "event_store.h"

#include <cstdint>
#include <exception>
#include <forward_list>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/internal/state_folder.h"
#include "eventlog/status_macros.h"
#include "log.h"
#include "stored_events.h"
#include "write.h"

namespace eventlog::python {
namespace {

using event_store_internal::StateFolder;
using event_store_internal::StreamMark;
using PositionAndDuplicate = std::pair<int64_t, bool>;

// Calls Python from inside a call of the library, and keeps exceptions out of the library's frames.
class Callbacks {
 public:
  absl::Status Call(GilRelease& release, absl::FunctionRef<void()> call) {
    std::exception_ptr exception = release.Suspend(call);
    if (exception == nullptr) return absl::OkStatus();
    exceptions_.push_front(std::move(exception));
    return Raised();
  }
  bool has_raised() const { return !exceptions_.empty(); }
  // Needs the GIL.
  void Rethrow() const {
    if (has_raised()) std::rethrow_exception(exceptions_.front());
  }
  static absl::Status Raised() { return absl::CancelledError("Python has raised an exception"); }

 private:
  std::forward_list<std::exception_ptr> exceptions_;
};

// The Command of a running handler. transaction.py keeps other threads away from it.
class PythonCommand {
 public:
  PythonCommand(const EventStore& store, Command* command) : store_(store), command_(command) {}
  void End() { command_ = nullptr; }

  StoredEvents Read(nb::handle filters) {
    StoredEvents events;
    const auto add = [&events](const EventView& event) {
      events.emplace_back(event);
      return absl::OkStatus();
    };
    Run([&, command = Get(), query = ToQuery(filters)] { return command->Read(query, add); });
    return events;
  }

  std::optional<StoredEvent> Last(nb::handle filters) {
    const auto last =
        Run([command = Get(), query = ToQuery(filters)] { return command->Last(query); });
    return last.has_value() ? std::optional(StoredEvent(*last)) : std::nullopt;
  }

  // StateFolder::Load with the methods of a _Folder in aggregates.py. It takes the GIL once per
  // page of events, because each time can cost a switch interval.
  void Fold(nb::handle stream, StreamMark* mark, int64_t every, const std::string& format,
            nb::handle target) {
    constexpr std::size_t kPageEvents = 1000;
    Callbacks callbacks;
    StoredEvents page;
    const auto flush = [&] {
      if (!page.empty()) target.attr("apply")(std::exchange(page, {}));
    };
    const auto load = [&, command = Get(), name = FromText(stream)](GilRelease& release) {
      StateFolder folder = {every, format};
      folder.reset = [&] {
        callbacks.Call(release, [&] { target.attr("reset")(); }).IgnoreError();
      };
      folder.apply = [&](const EventView& event) {
        page.emplace_back(event);
        if (callbacks.has_raised()) return Callbacks::Raised();
        return page.size() < kPageEvents ? absl::OkStatus() : callbacks.Call(release, flush);
      };
      folder.serialize = [&] {
        std::optional<std::string> bytes;
        const auto save = [&] {
          flush();
          bytes = nb::cast<std::optional<std::string>>(target.attr("save")());
        };
        if (!callbacks.has_raised()) callbacks.Call(release, save).IgnoreError();
        return bytes;
      };
      folder.deserialize = [&](std::string_view bytes) {
        bool is_valid = false;
        const auto restore = [&] {
          is_valid = nb::cast<bool>(target.attr("restore")(nb::bytes(bytes.data(), bytes.size())));
        };
        return callbacks.Call(release, restore).ok() && is_valid;
      };
      return folder.Load(store_, *command, name, mark);
    };
    const absl::Status loaded = Unlocked(load);
    callbacks.Rethrow();
    flush();
    Check(loaded);
  }

  void SetTarget(nb::handle stream) {
    event_store_internal::CommandStates::Of(*Get()).SetTarget(FromText(stream));
  }

  void Add(nb::handle events, const Appends& appends, const Expectations& expectations) {
    for (NewEvent& event : ToNewEvents(events)) Get()->Append(std::move(event));
    AddTo(&Get()->batch(), appends, expectations);
  }

 private:
  Command* Get() const {
    if (command_ == nullptr) throw std::runtime_error("the command has ended");
    return command_;
  }

  const EventStore& store_;
  Command* command_;
};

// Returns nullopt if the handler's last call has returned false.
std::optional<PositionAndDuplicate> ExecuteHandler(const EventStore& store, nb::handle command_id,
                                                   nb::handle handler) {
  Callbacks callbacks;
  bool has_succeeded = true;
  const auto result = Unlocked([&, id = FromText(command_id)](GilRelease& release) {
    return store.Execute(id, [&](Command& command) {
      const auto call = [&] {
        const nb::object wrapper = nb::cast(PythonCommand(store, &command));
        const std::unique_ptr<PythonCommand, decltype([](PythonCommand* each) { each->End(); })>
            end(nb::cast<PythonCommand*>(wrapper));
        has_succeeded = nb::cast<bool>(handler(wrapper));
      };
      if (!callbacks.has_raised()) callbacks.Call(release, call).IgnoreError();
      return has_succeeded && !callbacks.has_raised() ? absl::OkStatus() : Callbacks::Raised();
    });
  });
  callbacks.Rethrow();
  if (!has_succeeded && absl::IsCancelled(result.status())) return std::nullopt;
  const CommitResult committed = Check(result);
  return PositionAndDuplicate(committed.position, committed.is_duplicate);
}

PositionAndDuplicate AppendEvents(const EventStore& store, nb::handle events, nb::handle command_id,
                                  nb::handle condition, int64_t after, const Appends& appends,
                                  const Expectations& expectations) {
  WriteBatch batch;
  AddTo(&batch, appends, expectations);
  EventAppendOptions options = {.command_id = FromText(command_id), .with = &batch};
  if (!condition.is_none()) options.conditions.push_back({ToQuery(condition), after});
  const CommitResult result =
      Run([&, all = ToNewEvents(events)] { return store.Append(all, options); });
  return {result.position, result.is_duplicate};
}

nb::tuple ReadEvents(const EventStore& store, nb::handle filters, int64_t after, int64_t before,
                     int64_t limit, bool backwards) {
  EventPage page;
  StoredEvents events = Run([&, query = ToQuery(filters)]() -> absl::StatusOr<StoredEvents> {
    EVENTLOG_RETURN_IF_ERROR(store.Read(query, {after, before, limit, backwards}, &page));
    return StoredEvents(page.begin(), page.end());
  });
  return nb::make_tuple(std::move(events), page.next().after, page.next().before, page.caught_up());
}

nb::dict ListNames(const EventStore& store, const std::string& kind, nb::handle prefix) {
  const NameQuery query = {.kind = kind == "streams" ? NameQuery::Kind::kStream
                                   : kind == "types" ? NameQuery::Kind::kType
                                                     : NameQuery::Kind::kTag,
                           .prefix = FromText(prefix),
                           .limit = INT64_MAX};
  nb::dict names;
  for (const NameSummary& each : Run([&] { return store.ListNames(query); })) {
    names[ToText(each.name)] = each.events;
  }
  return names;
}

nb::dict ListLags(const EventStore& store) {
  nb::dict lags;
  for (const SubscriptionSummary& each : Run([&] { return store.ListSubscriptions(); })) {
    lags[ToText(each.name)] = each.lag;
  }
  return lags;
}

nb::list ListOverdue(const EventStore& store) {
  nb::list overdue;
  for (const Erasure& each : Run([&] { return store.Describe(); }).overdue_erasures) {
    overdue.append(nb::make_tuple(ToText(each.stream), ToText(each.tag)));
  }
  return overdue;
}

}  // namespace

void BindEventStore(nb::module_& module) {
  using Store = const EventStore&;
  nb::class_<StreamMark>(module, "StreamMark")
      .def(nb::init<>())
      .def_ro("version", &StreamMark::version)
      .def_ro("last_erasure", &StreamMark::last_erasure);
  nb::class_<PythonCommand>(module, "Command")
      .def("read", &PythonCommand::Read)
      .def("last", &PythonCommand::Last)
      .def("fold", &PythonCommand::Fold)
      .def("set_target", &PythonCommand::SetTarget)
      .def("add", &PythonCommand::Add);
  nb::class_<EventStore>(module, "EventStore")
      .def_static(
          "open",
          [](OpenLog& open, const std::string& name,
             const std::vector<std::pair<std::string, std::string>>& configs, double seconds) {
            const EventStoreOptions options = {{.configs = configs}, absl::Seconds(seconds)};
            return Run([&] { return EventStore::Open(open.log, name, options); });
          },
          nb::keep_alive<0, 1>())
      .def("append", AppendEvents, nb::arg(), nb::arg(), nb::arg().none(), nb::arg(), nb::arg(),
           nb::arg())
      .def("execute", ExecuteHandler)
      .def("read", ReadEvents)
      .def("head", [](Store store) { return Run([&] { return store.Describe(); }).head; })
      .def("version",
           [](Store store, nb::handle stream) {
             return Run([&, name = FromText(stream)] { return store.Version(name); });
           })
      .def("names", ListNames)
      .def("lags", ListLags)
      .def("overdue", ListOverdue)
      .def("last_erasure",
           [](Store store) {
             const std::vector<ErasureSummary> all = Run([&] { return store.ListErasures(); });
             return all.empty() ? kStartPosition : all.back().position;
           })
      .def("check_erasures",
           [](Store store) {
             Run([&] {
               const absl::StatusOr<EventStoreDescription> now = store.Describe();
               return now.ok() ? now->erasure_error : absl::OkStatus();
             });
           })
      .def("wait_for",
           [](Store store, const std::string& name, int64_t position, double seconds) {
             Run([&] { return store.WaitFor(name, position, absl::Seconds(seconds)); });
           })
      .def("rebuild_view",
           [](Store store, nb::handle name, int32_t version) {
             Run([&, view = FromText(name)] { return store.RebuildView(view, version); });
           })
      .def("drop_view",
           [](Store store, nb::handle name) {
             Run([&, view = FromText(name)] { return store.DropView(view, nullptr); });
           })
      .def("hide",
           [](Store store, nb::handle stream, nb::handle tag, double seconds) {
             const Erasure erasure = {FromText(stream), FromText(tag)};
             return Run([&] { return store.Hide({erasure}, absl::Seconds(seconds)); }).events;
           })
      .def("finish_erasures", [](Store store) { Run([&] { return store.FinishErasures(); }); });
}

}  // namespace eventlog::python
