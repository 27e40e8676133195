// Workloads of event stores.
#include "eventlog/event_store.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/projection.h"
#include "fmt/format.h"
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
  absl::Status Erase(const std::string& stream) {
    if (!kIsScheduled) return store_.Erase({.stream = stream}).status();
    EVENTLOG_RETURN_IF_ERROR(store_.Hide({{.stream = stream}}, absl::Hours(1)));
    return rng_.Chance(8) ? store_.FinishErasures() : absl::OkStatus();
  }

  EventStore store_;
  SeriesWriter erased_{&facts_.series[0]};
  SeriesWriter kept_{&facts_.series[1]};
  std::vector<int64_t> awaited_;  // the erasures that a read-only log has yet to notice
  int64_t checked_ = 0;
};

}  // namespace

std::unique_ptr<Workload> NewEventStoreWorkload(const WorkloadRequest& request) {
  if (request.feature == "Event store") return request.New<EventSourcing>();
  if (request.feature == "Erasure") return request.New<Erasing<false>>();
  if (request.feature == "Scheduled erasure") return request.New<Erasing<true>>();
  if (request.feature == "Projections") return request.New<Projecting>();
  return nullptr;
}

}  // namespace eventlog::test::modes
