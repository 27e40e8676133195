// Workloads of event stores.
#include "eventlog/event_store.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/projection.h"
#include "eventlog/sqlite_view.h"
#include "fmt/format.h"
#include "system/modes/shared_database.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

absl::StatusOr<EventStore> OpenStore(MemberLog& member, std::string_view name) {
  const TopicOptions& planned = member.plan().topic;
  return EventStore::Open(member.log(), name,
                          {.topic = {.compression_type = planned.compression_type,
                                     .segment_bytes = planned.segment_bytes,
                                     .batch_bytes = planned.batch_bytes}});
}

// Passes the events after `*checkpoint` to `use`, and advances the checkpoint.
template <typename Use>
absl::Status ReadEvents(const EventStore& store, int64_t* checkpoint, Use use) {
  EventPage page;
  do {
    EVENTLOG_RETURN_IF_ERROR(store.Read({}, {.after = *checkpoint}, &page));
    for (const EventView& event : page) EVENTLOG_RETURN_IF_ERROR(use(event));
    *checkpoint = page.checkpoint();
  } while (!page.caught_up());
  return absl::OkStatus();
}

// Appends events, and copies them to a topic in a named subscription. Like the copier of consumer
// groups, it holds each page until its next step.
class EventSourcing final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(store_, OpenStore(member_, "events"));
    return OpenTopic("events.projection", &output_);
  }
  absl::Status Change() override {
    const absl::Status projected = Project();
    if (log_.CheckWritable().ok() && !WantsInput()) return projected;
    if (rng_.Chance(32)) EVENTLOG_RETURN_IF_ERROR(RejectCommand());
    const Item item = writer_.Next();
    EVENTLOG_RETURN_IF_ERROR(writer_.Finish(
        store_.Append({{.stream = item.key(), .type = "item", .data = item.value()}}).status()));
    return projected;
  }
  absl::StatusOr<int64_t> Check() override {
    checker_.Begin(is_current());
    EVENTLOG_RETURN_IF_ERROR(ReadEvents(store_, &checkpoint_, [this](const EventView& event) {
      return checker_.Add(event.data());
    }));
    EVENTLOG_RETURN_IF_ERROR(checker_.End().status());
    return reader_.Read(log_, /*is_immediate=*/false);
  }

 private:
  // A replica may pass on the handler's rejection only if it has every acknowledged event.
  absl::Status RejectCommand() {
    const bool must_be_current = member_.mode() != Mode::kReadOnly;
    const std::vector<int64_t> acknowledged = AcknowledgedIn(facts_.series[0]);
    const auto lane = std::ssize(acknowledged) - 1;
    if (lane < 0 || acknowledged.back() == 0) return absl::OkStatus();
    bool is_current = false;
    const auto reject = [&](Command& command) -> absl::Status {
      EVENTLOG_ASSIGN_OR_RETURN(const auto last, command.Last({{.stream = Item{lane}.key()}}));
      is_current = last.has_value() && Item::Parse(last->data())->number >= acknowledged.back() - 1;
      return absl::CancelledError("rejected");
    };
    const absl::Status status = store_.Execute("", reject).status();
    if (!absl::IsCancelled(status)) return status;
    if (is_current || !must_be_current) return absl::OkStatus();
    return Violation(fmt::format("a command was rejected without the last item of lane {}", lane));
  }

  absl::Status Project() {
    if (!subscription_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(subscription_,
                                store_.Subscribe({.name = "projection", .max_poll_events = 16}));
    }
    absl::Status status = log_.Write(batch_);
    batch_.Clear();
    EventPage page;
    if (status.ok() || ReasonOf(status) == ErrorReason::kGroupActive) {
      status = subscription_->Poll(absl::ZeroDuration(), &page);
    }
    for (const EventView& event : page) {
      batch_.Append(output_, {.key = event.stream(), .value = event.data()});
    }
    if (!page.empty()) status = subscription_->CommitIn(&batch_);
    if (!status.ok()) subscription_.reset();
    return status;
  }

  EventStore store_;
  Topic output_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesChecker checker_{&facts_.series[0], {}};
  int64_t checkpoint_ = kStartPosition;
  SeriesReader reader_{&facts_.series[0], "events.projection"};
  std::optional<EventSubscription> subscription_;
  WriteBatch batch_;
};

// Every process starts a projection that copies the events to a topic.
class Projecting final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(store_, OpenStore(member_, "projected"));
    return OpenTopic("projected.view", &output_);
  }
  absl::Status Change() override {
    if (log_.CheckWritable().ok() && WantsInput()) {
      const Item item = writer_.Next();
      EVENTLOG_RETURN_IF_ERROR(writer_.Finish(
          store_.Append({{.stream = item.key(), .type = "item", .data = item.value()}}).status()));
    }
    if (!projection_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      const auto apply = [output = output_](const EventView& event, WriteBatch& batch) {
        batch.Append(output, {.key = event.stream(), .value = event.data()});
        return absl::OkStatus();
      };
      EVENTLOG_ASSIGN_OR_RETURN(projection_,
                                Projection::Start(store_, {.name = "projected",
                                                           .apply = apply,
                                                           .retry_backoff = absl::Milliseconds(5),
                                                           .max_poll_events = 16,
                                                           .standby = rng_.Chance(2)}));
    }
    const ProjectionDescription description = projection_->Describe();
    if (description.state == ProjectionDescription::State::kStopped) projection_.reset();
    return description.error;
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, /*is_immediate=*/false); }

 private:
  EventStore store_;
  Topic output_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "projected.view"};
  std::optional<Projection> projection_;
};

// Every process copies the events to a database of its own.
class LocalProjecting final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(store_, OpenStore(member_, "local"));
    EVENTLOG_RETURN_IF_ERROR(view_.Configure());
    return view_.Execute("CREATE TABLE IF NOT EXISTS items(value)");
  }
  absl::Status Change() override {
    if (log_.CheckWritable().ok() && WantsInput()) {
      const Item item = writer_.Next();
      EVENTLOG_RETURN_IF_ERROR(writer_.Finish(
          store_.Append({{.stream = item.key(), .type = "item", .data = item.value()}}).status()));
    }
    if (!projection_.has_value()) {
      const auto apply = [this](const EventView& event, WriteBatch& /*batch*/) {
        return view_.Execute(fmt::format("INSERT INTO items VALUES ('{}')", event.data()));
      };
      EVENTLOG_ASSIGN_OR_RETURN(
          projection_, Projection::Start(store_, {.name = "local",
                                                  .apply = apply,
                                                  .database = SqliteView(view_.connection()),
                                                  .retry_backoff = absl::Milliseconds(5),
                                                  .max_poll_events = 16,
                                                  .local = true}));
    }
    const ProjectionDescription description = projection_->Describe();
    if (description.state != ProjectionDescription::State::kRetrying) return description.error;
    return absl::UnavailableError(description.error.ToString());
  }
  absl::StatusOr<int64_t> Check() override {
    checker_.Begin(is_current());
    if (!projection_.has_value() || !projection_->CatchUp(absl::Milliseconds(100)).ok()) {
      return absl::UnavailableError("the view is behind");
    }
    std::vector<std::string> values;
    EVENTLOG_RETURN_IF_ERROR(reader_.Execute(
        fmt::format("SELECT value FROM items WHERE rowid > {} ORDER BY rowid", rows_), &values));
    rows_ += values.size();
    for (const std::string& value : values) EVENTLOG_RETURN_IF_ERROR(checker_.Add(value));
    return checker_.End();
  }

 private:
  EventStore store_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesChecker checker_{&facts_.series[0], {}};
  SharedDatabase view_{fmt::format("{}/{}-of-{}.db", member_.plan().directory, SinceRestore("view"),
                                   member_.index())};
  SharedDatabase reader_{view_.path()};
  std::size_t rows_ = 0;  // that Check has read
  std::optional<Projection> projection_;
};

// The items of the first series are acknowledged when they are erased. Those of the second series
// are committed together with them, and must remain.
template <bool kIsScheduled>
class Erasing final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(store_, OpenStore(member_, kIsScheduled ? "hidable" : "erasable"));
    return absl::OkStatus();
  }
  absl::Status Change() override {
    absl::SleepFor(absl::Milliseconds(20));  // an erasure rewrites segments
    // Not in a follower, which may become the leader during the call and then erase the stream.
    if (member_.mode() == Mode::kReadOnly) return Erase("kept");
    if (!log_.CheckWritable().ok()) return Erase("unused");
    const Item item = erased_.Next();
    const std::string stream = fmt::format("{}-{}", item.lane, item.number);
    absl::Status status =
        kept_.Finish(store_
                         .Append({{.stream = stream, .type = "secret", .data = item.value()},
                                  {.stream = "kept", .type = "kept", .data = kept_.Next().value()}})
                         .status());
    if (status.ok()) status = Check().status();  // caches the event
    if (status.ok()) status = Erase(stream);
    if (status.ok() && !kIsScheduled && IsReplica()) {
      std::vector<int64_t> erased(static_cast<std::size_t>(item.lane) + 1);
      erased.back() = item.number + 1;
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_stored, StoresAnyOf(erased));
      if (is_stored) return Violation(fmt::format("stream {} is stored after Erase", stream));
    }
    return erased_.Finish(status);
  }
  absl::StatusOr<int64_t> Check() override {
    if (is_current() || awaited_.empty()) awaited_ = AcknowledgedIn(facts_.series[0]);
    SeriesChecker kept(&facts_.series[1], {});
    kept.Begin(is_current());
    std::optional<Item> readable;
    int64_t checkpoint = kStartPosition;
    EVENTLOG_RETURN_IF_ERROR(ReadEvents(store_, &checkpoint, [&](const EventView& event) {
      if (event.type() == "kept") return kept.Add(event.data());
      EVENTLOG_ASSIGN_OR_RETURN(const Item item, Item::Parse(event.data()));
      const auto lane = static_cast<std::size_t>(item.lane);
      if (lane < awaited_.size() && item.number < awaited_[lane]) readable = item;
      return absl::OkStatus();
    }));
    EVENTLOG_RETURN_IF_ERROR(kept.End().status());
    if (!kIsScheduled && IsReplica()) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_stored, StoresAnyOf(awaited_));
      if (is_stored) return checked_;
    }
    if (!readable.has_value()) {
      checked_ = std::accumulate(awaited_.begin(), awaited_.end(), int64_t{0});
      awaited_.clear();
    } else if (is_current()) {
      return Violation(fmt::format("item {} of lane {} is readable after Erase", readable->number,
                                   readable->lane));
    }
    return checked_;
  }

 private:
  bool IsReplica() const { return member_.plan().deployment == Deployment::kReplicated; }
  // Reads the store's topic, in which hidden events remain until this replica has removed them.
  absl::StatusOr<bool> StoresAnyOf(const std::vector<int64_t>& items_by_lane) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log_.NewConsumer({.topics = {"erasable"}}));
    bool is_stored = false;
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&consumer, [&](const RecordView& record) {
      const absl::StatusOr<Item> item = Item::Parse(record.value());
      if (!item.ok() || record.key() == "kept") return absl::OkStatus();
      const auto lane = static_cast<std::size_t>(item->lane);
      is_stored |= lane < items_by_lane.size() && item->number < items_by_lane[lane];
      return absl::OkStatus();
    }));
    return is_stored;
  }
  absl::Status Erase(const std::string& stream) {
    if (!kIsScheduled) return store_.Erase({.stream = stream}).status();
    EVENTLOG_RETURN_IF_ERROR(store_.Hide({{.stream = stream}}, absl::Hours(1)));
    return rng_.Chance(8) ? store_.FinishErasures() : absl::OkStatus();
  }

  EventStore store_;
  SeriesWriter erased_{&facts_.series[0]};
  SeriesWriter kept_{&facts_.series[1]};
  std::vector<int64_t>
      awaited_;  // the erasures that a replica or a read-only log has yet to notice
  int64_t checked_ = 0;
};

}  // namespace

std::unique_ptr<Workload> NewEventStoreWorkload(const WorkloadRequest& request) {
  if (request.feature == "Event store") return request.New<EventSourcing>();
  if (request.feature == "Erasure") return request.New<Erasing<false>>();
  if (request.feature == "Scheduled erasure") return request.New<Erasing<true>>();
  if (request.feature == "Projections") return request.New<Projecting>();
  if (request.feature == "Local projections") return request.New<LocalProjecting>();
  return nullptr;
}

}  // namespace eventlog::test::modes
