#include <utility>

#include "event_store/command_attempt.h"
#include "event_store/event_format.h"
#include "eventlog/internal/state_folder.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {

CommandStates& CommandStates::Of(Command& command) { return command.attempt_->states(); }

bool CommandStates::ExpectsConflict(Command& command, StateCache::Entry* entry) {
  constexpr int kLoadsAfterConflict = 100;
  if (!command.attempt_->is_first() && !command.attempt_->is_rehearsal()) {
    entry->contended_loads = kLoadsAfterConflict;
  }
  if (entry->contended_loads == 0) return false;
  --entry->contended_loads;
  return true;
}

CommandStates::Stream& CommandStates::StreamOf(std::string_view name) {
  const auto found = streams_.find(name);
  return found != streams_.end() ? found->second : streams_[std::string(name)];
}

CommandStates::Loaded& CommandStates::Find(const StateCache* cache, std::string_view stream) {
  return StreamOf(stream).loaded[cache];
}

const std::vector<std::size_t>& CommandStates::EventsOf(std::string_view stream) {
  for (; indexed_events_ < events_->size(); ++indexed_events_) {
    StreamOf(event(indexed_events_).stream).events.push_back(indexed_events_);
  }
  return StreamOf(stream).events;
}

absl::Status CommandStates::ApplyAll(Command& command) {
  for (auto& [name, stream] : streams_) {
    const std::size_t count = EventsOf(name).size();
    for (auto& [cache, loaded] : stream.loaded) {
      if (loaded.applied_events < count) EVENTLOG_RETURN_IF_ERROR(loaded.load_again(command));
      if (loaded.lease != nullptr && loaded.lease->new_events == 0) loaded.lease.reset();
    }
  }
  return absl::OkStatus();
}

void CommandStates::Confirm(Store* store, int64_t position) {
  const RecordSelector all;
  ConsumerRecords found;
  for (const auto& [name, stream] : streams_) {
    for (const auto& [cache, loaded] : stream.loaded) {
      if (loaded.lease == nullptr || loaded.lease->new_events != stream.events.size()) continue;
      const int64_t last =
          position + 1 - std::ssize(*events_) + static_cast<int64_t>(stream.events.back());
      // Without the event's timestamp the state is dropped, and the next command loads it again.
      ManagedRead read = {.any = {&all, 1}, .begin = last, .end = last + 1};
      if (!store->View(position + 1).ok() || !store->topic().Read(&read, &found).ok() ||
          found.empty()) {
        continue;
      }
      StreamMark& mark = loaded.lease->entry.mark;
      mark.position = mark.version = last;
      mark.timestamp_ms = absl::ToUnixMillis(found[0].timestamp());
      mark.unsaved_events += static_cast<int64_t>(std::exchange(loaded.lease->new_events, 0));
    }
  }
}

}  // namespace eventlog::inline v1::event_store_internal
