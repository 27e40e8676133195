// The calls of consumers.
#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote::calls {
namespace {

StatusOr<ConsumerReply> UseConsumer(Session session, HandleId id,
                                    absl::FunctionRef<Status(Consumer&, ConsumerReply*)> method) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto consumer, session.FindConsumer(id));
  return consumer->Use(method);
}

template <typename T>
Status StoreIn(StatusOr<T> result, T* to) {
  if (result.ok()) *to = std::move(*result);
  return result.status();
}

}  // namespace

StatusOr<ConsumerReply> NewConsumer(Session session, const ConsumerImage& image) {
  return session.NewConsumer(image);
}

StatusOr<ConsumerReply> Poll(Session session, HandleId id) {
  return UseConsumer(session, id, [](Consumer& consumer, ConsumerReply* reply) {
    ConsumerRecords records;
    Status polled = consumer.Poll(absl::ZeroDuration(), &records);
    reply->records = RunsOf(records);
    return polled;
  });
}

StatusOr<ConsumerReply> CommitPositions(Session session, HandleId id) {
  return UseConsumer(session, id, [](Consumer& consumer, auto*) { return consumer.Commit(); });
}

StatusOr<ConsumerReply> Commit(Session session, HandleId id, const Offsets& offsets) {
  return UseConsumer(session, id,
                     [&](Consumer& consumer, auto*) { return consumer.Commit(offsets); });
}

StatusOr<ConsumerReply> Committed(Session session, HandleId id) {
  return UseConsumer(session, id, [](Consumer& consumer, ConsumerReply* reply) {
    return StoreIn(consumer.Committed(), &reply->offsets);
  });
}

StatusOr<ConsumerReply> SeekAll(Session session, HandleId id, const OffsetSpec& to) {
  return UseConsumer(session, id, [&](Consumer& consumer, auto*) { return consumer.Seek(to); });
}

StatusOr<ConsumerReply> Seek(Session session, HandleId id, const TopicPartition& partition,
                             const OffsetSpec& to) {
  return UseConsumer(session, id,
                     [&](Consumer& consumer, auto*) { return consumer.Seek(partition, to); });
}

StatusOr<ConsumerReply> SeekTo(Session session, HandleId id, const Offsets& offsets) {
  return UseConsumer(session, id,
                     [&](Consumer& consumer, auto*) { return consumer.Seek(offsets); });
}

StatusOr<ConsumerReply> Position(Session session, HandleId id, const TopicPartition& partition) {
  return UseConsumer(session, id, [&](Consumer& consumer, ConsumerReply* reply) {
    return StoreIn(consumer.Position(partition), &reply->number);
  });
}

StatusOr<ConsumerReply> ResolveOffsets(Session session, HandleId id, const OffsetSpec& spec) {
  return UseConsumer(session, id, [&](Consumer& consumer, ConsumerReply* reply) {
    return StoreIn(consumer.ListOffsets(spec), &reply->offsets);
  });
}

StatusOr<ConsumerReply> Lag(Session session, HandleId id) {
  return UseConsumer(session, id, [](Consumer& consumer, ConsumerReply* reply) {
    return StoreIn(consumer.Lag(), &reply->number);
  });
}

StatusOr<ConsumerReply> Assign(Session session, HandleId id, const Partitions& partitions) {
  return UseConsumer(session, id,
                     [&](Consumer& consumer, auto*) { return consumer.Assign(partitions); });
}

StatusOr<ConsumerReply> SetPaused(Session session, HandleId id, const Partitions& partitions,
                                  bool paused) {
  return UseConsumer(session, id, [&](Consumer& consumer, auto*) {
    return paused ? consumer.Pause(partitions) : consumer.Resume(partitions);
  });
}

}  // namespace eventlog::inline v1::remote::calls
