#include "multiprocess/protocol/messages.h"

#include <tuple>

#include "format/wire_fields.h"
#include "multiprocess/protocol/holding_fields.h"

namespace eventlog::inline v1::internal {

auto FieldsOf(Wire, EventQueue::Event& m) {
  return std::tie(m.kind, m.topic, m.partition, m.bytes, m.duration, m.message);
}
auto FieldsOf(Wire, TakenPartition& m) { return std::tie(m.partition, m.topic_id, m.begin); }
auto FieldsOf(Wire, GroupChange& m) { return std::tie(m.revoked, m.taken); }
auto FieldsOf(Wire, ReceiptPart& m) {
  return std::tie(m.first_offset, m.records, m.leader_epoch, m.topic_id, m.partition);
}
auto FieldsOf(Wire, GuestJob& m) {
  return std::tie(m.topic, m.topic_id, m.partition, m.offset, m.leader_epoch, m.timestamp_ms,
                  m.holder, m.deliveries, m.record);
}
auto FieldsOf(Wire, NamedJob& m) { return std::tie(m.offset, m.id); }
auto FieldsOf(Wire, JobQuery& m) { return std::tie(m.group, m.partition, m.begin, m.end, m.most); }
auto FieldsOf(Wire, JobRange& m) {
  return std::tie(m.begin, m.end, m.deliveries, m.is_held, m.wait_ms);
}
auto FieldsOf(Wire, WriteLimits& m) { return std::tie(m.max_record_bytes, m.max_write_bytes); }
auto FieldsOf(Wire, ManagedCondition& m) { return std::tie(m.from, m.selectors); }

namespace multiprocess {

auto FieldsOf(Wire, Greeting& m) { return std::tie(m.protocol, m.owner, m.refusal); }
auto FieldsOf(Wire, MemberState& m) {
  return std::tie(m.group, m.assignor, m.id, m.topics, m.named, m.owned, m.changes, m.has_followed,
                  m.last_poll_ms);
}
auto FieldsOf(Wire, RegistrationState& m) {
  return std::tie(m.id, m.is_new, m.partitions, m.member, m.worker);
}
auto FieldsOf(Wire, Hello& m) { return std::tie(m.guest, m.generation, m.consumers, m.holdings); }
auto FieldsOf(Wire, Welcome& m) {
  return std::tie(m.log_ms, m.keeps_partitions, m.refusal, m.limits);
}
auto FieldsOf(Wire, Report& m) {
  return std::tie(m.number, m.consumers, m.let_go, m.abandoned, m.removed, m.closes);
}
auto FieldsOf(Wire, ConsumerUpdate& m) { return std::tie(m.id, m.refusal, m.change, m.has_jobs); }
auto FieldsOf(Wire, Notification& m) {
  return std::tie(m.report, m.health, m.offsets_end, m.consumers, m.successor);
}

auto FieldsOf(Wire, LineHello& m) { return std::tie(m.guest, m.has_mailboxes); }
auto FieldsOf(Wire, AppendRecords::Part& m) { return std::tie(m.topic, m.partition, m.records); }
auto FieldsOf(Wire, AppendRecords& m) { return std::tie(m.wall_ms, m.parts); }
auto FieldsOf(Wire, JobRef& m) {
  return std::tie(m.group, m.topic, m.partition, m.offset, m.holder);
}
auto FieldsOf(Wire, WriteElements::Record& m) { return std::tie(m.topic, m.record); }
auto FieldsOf(Wire, WriteElements::Commit& m) { return std::tie(m.group, m.offset); }
auto FieldsOf(Wire, WriteElements::Version& m) { return std::tie(m.topic, m.key, m.version); }
auto FieldsOf(Wire, WriteElements::Managed& m) { return std::tie(m.topic, m.condition); }
auto FieldsOf(Wire, WriteElements::Fencing& m) { return std::tie(m.members, m.topics); }
auto FieldsOf(Wire, WriteElements& m) { return std::tie(m.wall_ms, m.elements, m.fencing); }
auto FieldsOf(Wire, CountStored& m) { return std::tie(m.parts); }
auto FieldsOf(Wire, OpenTopic& m) { return std::tie(m.name, m.options, m.must_be_new, m.uuid); }
auto FieldsOf(Wire, AlterTopic& m) { return std::tie(m.topic, m.options, m.force); }
auto FieldsOf(Wire, DeleteTopic& m) { return std::tie(m.topic); }
auto FieldsOf(Wire, DeleteRecords& m) { return std::tie(m.topic, m.partition, m.offset); }
auto FieldsOf(Wire, CompactTopic& m) { return std::tie(m.topic); }
auto FieldsOf(Wire, AlterOffsets& m) { return std::tie(m.group, m.offsets); }
auto FieldsOf(Wire, DeleteGroup& m) { return std::tie(m.group); }
auto FieldsOf(Wire, ChangeNotes& m) { return std::tie(m.group, m.changes); }
auto FieldsOf(Wire, DescribeGroup& m) { return std::tie(m.group); }
auto FieldsOf(Wire, RunMaintenance& m) { return std::tie(m.budget); }
auto FieldsOf(Wire, ReopenLog&) { return std::tie(); }
auto FieldsOf(Wire, TakeOver&) { return std::tie(); }
auto FieldsOf(Wire, TakeJobs& m) { return std::tie(m.consumer, m.number); }
auto FieldsOf(Wire, ReleaseJob& m) { return std::tie(m.job, m.retries, m.delay); }
auto FieldsOf(Wire, RejectJob& m) {
  return std::tie(m.job, m.dead_letter_topic, m.reason, m.details);
}
auto FieldsOf(Wire, GiveBackJob& m) { return std::tie(m.job, m.delay); }
auto FieldsOf(Wire, ExemptJob& m) { return std::tie(m.job); }
auto FieldsOf(Wire, ListJobs& m) { return std::tie(m.topic, m.query); }
auto FieldsOf(Wire, CancelJobs& m) { return std::tie(m.group, m.topic, m.partition, m.jobs); }
auto FieldsOf(Wire, EraseRecords& m) { return std::tie(m.topic, m.offsets); }
auto FieldsOf(Wire, Response& m) {
  return std::tie(m.status, m.parts, m.stored, m.group, m.events, m.jobs, m.has_more, m.unfinished,
                  m.is_queued);
}

template <typename Message>
void Encode(const Message& message, std::string* to) {
  WireWriter(to).Put(message);
}

template <typename Message>
bool Decode(std::string_view bytes, Message* message) {
  *message = Message();
  WireReader reader(bytes);
  reader.Get(*message);
  return reader.has_read_all();
}

template void Encode(const Greeting&, std::string*);
template bool Decode(std::string_view, Greeting*);
template void Encode(const FirstMessage&, std::string*);
template bool Decode(std::string_view, FirstMessage*);
template void Encode(const Welcome&, std::string*);
template bool Decode(std::string_view, Welcome*);
template void Encode(const Report&, std::string*);
template bool Decode(std::string_view, Report*);
template void Encode(const Notification&, std::string*);
template bool Decode(std::string_view, Notification*);
template void Encode(const Request&, std::string*);
template bool Decode(std::string_view, Request*);
template void Encode(const Response&, std::string*);
template bool Decode(std::string_view, Response*);

}  // namespace multiprocess
}  // namespace eventlog::inline v1::internal
