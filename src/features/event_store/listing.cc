// Implements the List methods of EventStore.
#include <map>

#include "event_store/command_attempt.h"
#include "event_store/event_format.h"
#include "event_store/validation.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace {

// Counts the events of the lowest names. A name that is dropped once is never among them again.
class NameCounter {
 public:
  explicit NameCounter(const NameQuery& query) : query_(query) {}

  void Add(const EventView& event) {
    if (query_.kind == NameQuery::Kind::kTag) {
      for (const std::string_view tag : event.tags()) Count(tag, event.position());
    } else {
      Count(query_.kind == NameQuery::Kind::kType ? event.type() : event.stream(),
            event.position());
    }
  }

  std::vector<NameSummary> Result() const {
    std::vector<NameSummary> result;
    result.reserve(names_.size());
    for (const auto& [name, count] : names_) result.push_back({name, count.events, count.last});
    return result;
  }

 private:
  struct Events {
    int64_t events = 0;
    int64_t last = kStartPosition;
  };

  void Count(std::string_view name, int64_t position) {
    if (name <= query_.after || !name.starts_with(query_.prefix)) return;
    if (std::ssize(names_) == query_.limit && name > names_.rbegin()->first) return;
    auto found = names_.lower_bound(name);
    if (found == names_.end() || found->first != name) {
      found = names_.emplace_hint(found, name, Events());
    }
    found->second = {found->second.events + 1, position};
    if (std::ssize(names_) > query_.limit) names_.erase(std::prev(names_.end()));
  }

  const NameQuery& query_;
  std::map<std::string, Events, std::less<>> names_;
};

}  // namespace

absl::StatusOr<std::vector<NameSummary>> EventStore::ListNames(const NameQuery& query) const {
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckAtLeast("limit", query.limit, 1));
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckUsable(state_.get()));
  EVENTLOG_ASSIGN_OR_RETURN(const event_store_internal::StoreView view, state_->View());
  NameCounter counter(query);
  EventPage page;
  for (EventRange range = {.before = view.head + 1}; !page.caught_up(); range = page.next()) {
    EVENTLOG_RETURN_IF_ERROR(Read({}, range, &page));
    for (const EventView& event : page) counter.Add(event);
  }
  return counter.Result();
}

absl::StatusOr<std::vector<ErasureSummary>> EventStore::ListErasures() const {
  using State = ErasureSummary::State;
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckUsable(state_.get()));
  const RecordSelector any[] = {{event_store_internal::kErasureStarted},
                                {event_store_internal::kErasureFinished}};
  const absl::Time now = state_->clock()->Now();
  std::vector<ErasureSummary> all;
  std::size_t finished = 0;
  const auto add = [&](const RecordView& record) {
    if (std::optional<Erasure> erasure = event_store_internal::ErasureIn(record)) {
      const absl::Time deadline = event_store_internal::DeadlineIn(record);
      all.push_back({*std::move(erasure), record.offset(), record.timestamp(),
                     deadline == absl::InfinitePast() ? record.timestamp() : deadline,
                     deadline <= now ? State::kOverdue : State::kHidden});
      return absl::OkStatus();
    }
    const auto upto = event_store_internal::NumberIn(record.headers(), kPositionHeader);
    for (; finished < all.size() && all[finished].position <= upto; ++finished) {
      all[finished].state = State::kFinished;
    }
    return absl::OkStatus();
  };
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, state_->topic().EndOffset());
  EVENTLOG_RETURN_IF_ERROR(
      event_store_internal::ForEachRecord(state_->topic(), {any, 0, end}, add));
  return all;
}

absl::StatusOr<std::vector<SubscriptionSummary>> EventStore::ListSubscriptions() const {
  EVENTLOG_RETURN_IF_ERROR(event_store_internal::CheckUsable(state_.get()));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> groups, state_->log().ListGroups());
  EVENTLOG_ASSIGN_OR_RETURN(const event_store_internal::StoreView view, state_->View());
  std::vector<SubscriptionSummary> all;
  for (const std::string& group : groups) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, state_->log().CommittedOffsets(group));
    for (const TopicPartitionOffset& committed : offsets) {
      if (committed.topic != state_->name()) continue;
      const int64_t checkpoint = committed.offset - 1;
      int64_t lag = view.head - checkpoint;
      for (const event_store_internal::RestoreGap& gap : view.gaps) {
        if (gap.marker > checkpoint) lag -= gap.marker - std::max(gap.last_kept, checkpoint);
      }
      all.push_back({group, checkpoint, std::max<int64_t>(lag, 0)});
    }
  }
  return all;
}

absl::StatusOr<std::vector<std::string>> ListEventStores(const Log& log) {
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<std::string> names, log.ListTopics());
  std::erase_if(names, [&log](const std::string& name) {
    const absl::StatusOr<TopicDescription> topic = log.DescribeTopic(name);
    if (!topic.ok()) return true;  // it has just been deleted
    const auto& configs = topic->options.configs;
    return std::none_of(configs.begin(), configs.end(), [](const auto& config) {
      return config.first == "managed" && config.second == "true";
    });
  });
  return names;
}

}  // namespace eventlog::inline v1
