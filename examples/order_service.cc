// Stores orders as events (placed, paid, shipped) for two independent groups: analytics, which may
// reread everything at any time, and notifications, which must not send a mail twice. Each group
// has two consumers that share the work, and one of them crashes.
//
//   order_service DIRECTORY     a second run repeats every event; neither group counts it twice
#include <algorithm>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"

namespace {

using eventlog::OffsetSpec;
using eventlog::RecordView;

struct Event {
  int minute;
  std::string order;
  std::string type;
};
const Event kEvents[] = {
    {0, "order-1", "placed"}, {5, "order-2", "placed"},   {7, "order-1", "paid"},
    {8, "order-1", "paid"},  // the bank reports the payment twice
    {9, "order-3", "placed"}, {30, "order-1", "shipped"}, {31, "order-3", "paid"},
};
const absl::Time kOpening = absl::FromUnixSeconds(1772442000);  // 2026-03-02 9:00 UTC

// The key is the order, so that its events stay in order. The header "id" identifies an event, even
// if it is repeated. The timestamp is when the event happened, not when it is stored.
absl::Status Serve(const eventlog::Topic& orders) {
  for (const Event& event : kEvents) {
    EVENTLOG_RETURN_IF_ERROR(orders.Append({.key = event.order,
                                            .value = event.type,
                                            .headers = {{"id", event.order + "/" + event.type}},
                                            .timestamp = kOpening + absl::Minutes(event.minute)}));
  }
  return absl::OkStatus();
}

std::string IdOf(const RecordView& event) {
  return std::string(event.headers().Last("id").value_or(""));
}

// Calls `handle` for every record up to the end.
template <typename Handle>
absl::Status ReadToEnd(eventlog::Consumer& consumer, const Handle& handle) {
  eventlog::ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) handle(record);
  } while (!records.caught_up());
  return absl::OkStatus();
}

// Calls `handle`, which must commit, for the records that two group members receive, until none are
// left. The members take turns here; in a service each has a thread. The second one crashes as soon
// as it is assigned partitions. It has committed nothing, so the first one receives the same
// events.
template <typename Handle>
absl::Status ReadAsGroup(eventlog::Log& log, const std::string& group, const Handle& handle) {
  std::vector<eventlog::Consumer> members;
  for (int i = 0; i < 2; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(
        members.emplace_back(),
        log.NewConsumer(
            {.group = group, .topics = {"orders"}, .assignor = eventlog::Assignor::kUniform}));
  }
  eventlog::ConsumerRecords events;
  do {
    if (members.size() > 1) {
      EVENTLOG_RETURN_IF_ERROR(members[1].Poll(absl::ZeroDuration(), &events));
      if (!members[1].Assignment().empty()) members.pop_back();
    }
    EVENTLOG_RETURN_IF_ERROR(members[0].Poll(absl::ZeroDuration(), &events));
    EVENTLOG_RETURN_IF_ERROR(handle(members[0], events));
  } while (members.size() > 1 || !events.caught_up());
  return absl::OkStatus();
}

int StageOf(std::string_view type) { return type == "placed" ? 1 : type == "paid" ? 2 : 3; }

// Idempotent: an order only moves forward, so an event that does not advance it is a duplicate.
struct Totals {
  std::map<std::string, int> stages;  // of each order
  int64_t events = 0, repetitions = 0;

  void Apply(const RecordView& event) {
    const int stage = StageOf(event.value());
    int& reached = stages[std::string(event.key())];
    ++events;
    repetitions += stage <= reached ? 1 : 0;
    reached = std::max(reached, stage);
  }
};

// Computes the totals from all events in each run. The group receives only the new events.
absl::Status Analyse(eventlog::Log& log) {
  std::size_t fresh = 0;
  EVENTLOG_RETURN_IF_ERROR(
      ReadAsGroup(log, "analytics",
                  [&fresh](eventlog::Consumer& member, const eventlog::ConsumerRecords& events) {
                    fresh += events.size();
                    return member.Commit();
                  }));
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, log.NewConsumer({.topics = {"orders"}}));
  Totals totals;
  EVENTLOG_RETURN_IF_ERROR(
      ReadToEnd(consumer, [&totals](const RecordView& event) { totals.Apply(event); }));
  std::cout << "analytics: " << totals.stages.size() << " orders; of " << totals.events
            << " events " << fresh << " are new and " << totals.repetitions << " repetitions\n";
  return absl::OkStatus();
}

// Reads the events of a period of time. The consumer has no group, so this changes no position.
absl::Status LookBack(eventlog::Log& log) {
  EVENTLOG_ASSIGN_OR_RETURN(
      auto past,
      log.NewConsumer({.topics = {"orders"},
                       .from = OffsetSpec::ForTimestamp(kOpening + absl::Minutes(5)),
                       .until = OffsetSpec::ForTimestamp(kOpening + absl::Minutes(10))}));
  std::set<std::string> ids;
  EVENTLOG_RETURN_IF_ERROR(
      ReadToEnd(past, [&ids](const RecordView& event) { ids.insert(IdOf(event)); }));
  std::cout << "from 9:05 until 9:10:";
  for (const std::string& id : ids) std::cout << " " << id;
  std::cout << "\n";
  return absl::OkStatus();
}

// Writes the mails and the group's new position atomically, so that a kill at any moment neither
// loses nor repeats a mail. The key of a mail is the id of its event, which reveals repeated
// events.
absl::Status Notify(eventlog::Log& log) {
  EVENTLOG_ASSIGN_OR_RETURN(auto mails, log.OpenTopic("mails"));
  EVENTLOG_ASSIGN_OR_RETURN(auto written, log.NewConsumer({.topics = {"mails"}}));
  std::set<std::string> ids;
  EVENTLOG_RETURN_IF_ERROR(
      ReadToEnd(written, [&ids](const RecordView& mail) { ids.emplace(mail.key()); }));
  return ReadAsGroup(
      log, "notifications",
      [&](const eventlog::Consumer& member, const eventlog::ConsumerRecords& events) {
        eventlog::WriteBatch batch;
        for (const RecordView& event : events) {
          const std::string id = IdOf(event);
          if (!ids.insert(id).second) continue;
          batch.Append(mails, {.key = id, .value = "Dear customer: " + id});
          std::cout << "mail: " << id << "\n";
        }
        batch.CommitOffsets(member.GroupMetadata(), events.NextOffsets());
        return log.Write(batch);
      });
}

absl::Status Run(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(auto orders, log.OpenTopic("orders", {.partitions = 4}));
  EVENTLOG_RETURN_IF_ERROR(Serve(orders));
  EVENTLOG_RETURN_IF_ERROR(Analyse(log));
  EVENTLOG_RETURN_IF_ERROR(LookBack(log));
  EVENTLOG_RETURN_IF_ERROR(Notify(log));
  return log.Close();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc == 2 ? Run(argv[1]) : absl::InvalidArgumentError("usage: order_service DIRECTORY");
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
