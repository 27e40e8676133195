// What an event store contains, for operators. See the List methods in event_store.h.
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "eventlog/event_store/event.h"

namespace eventlog::inline v1 {

// Selects the names that EventStore::ListNames returns.
struct NameQuery {
  // A kind of name.
  enum class Kind {
    kStream,  // the names of streams
    kType,    // the types of events
    kTag,     // the tags of events
  };
  Kind kind = Kind::kStream;  // the names to list
  std::string prefix = {};    // only the names that begin with it, such as "account-"
  std::string after = {};     // only the names that are greater, to continue an earlier list
  int64_t limit = 1000;       // the maximum number of names; 1 or more
};

// A stream name, a type or a tag.
struct NameSummary {
  std::string name = {};                   // its bytes
  int64_t events = 0;                      // how many events have it
  int64_t last_position = kStartPosition;  // of the last one
};

// An erasure that has begun.
struct ErasureSummary {
  // How far it has got.
  enum class State {
    kHidden,    // the events are invisible, but may be on disk
    kOverdue,   // like kHidden, after the deadline
    kFinished,  // no file of the log contains the events
  };
  Erasure erasure = {};          // the stream or the tag
  int64_t position = 0;          // of its notice
  absl::Time time = {};          // when it began
  absl::Time deadline = {};      // for its removal from the files; equal to `time` for Erase
  State state = State::kHidden;  // at the time of the call
};

// A named subscription or projection.
struct SubscriptionSummary {
  std::string name = {};                // its consumer group
  int64_t checkpoint = kStartPosition;  // the committed one
  int64_t lag = 0;  // the positions after it, except those that a restore has skipped
};

}  // namespace eventlog::inline v1
