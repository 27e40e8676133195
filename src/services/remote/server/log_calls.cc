// The calls of sessions, groups and the whole log.
#include "eventlog/lineage.h"
#include "eventlog/metrics.h"
#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote::calls {

StatusOr<Failures> Resume(Session session, const ClientImage& image) {
  return session.Resume(image);
}

Status Settle(Session /*session*/) { return absl::OkStatus(); }

StatusOr<std::vector<std::string>> ListGroups(Session session) {
  return session.log().ListGroups();
}

StatusOr<Offsets> CommittedOffsets(Session session, Name group) {
  return session.log().CommittedOffsets(group);
}

StatusOr<GroupDescription> DescribeGroup(Session session, Name group) {
  return session.log().DescribeGroup(group);
}

Status AlterOffsets(Session session, Name group, const Offsets& offsets) {
  return session.log().AlterOffsets(group, offsets);
}

Status DeleteGroup(Session session, Name group) { return session.log().DeleteGroup(group); }

Status HoldRecords(Session session, const HoldOptions& options) {
  return session.log().HoldRecords(options);
}

Status RunMaintenance(Session session, absl::Duration budget) {
  return session.log().RunMaintenance(budget);
}

Status CheckWritable(Session session) { return session.log().CheckWritable(); }

Status Reopen(Session session) { return session.log().Reopen(); }

Status AdoptTable(Session session, Name name) { return eventlog::AdoptTable(session.log(), name); }

StatusOr<bool> IsAdopting(Session session, Name name) {
  return eventlog::IsAdopting(session.log(), name);
}

Status EndAdoption(Session session, Name name) {
  return eventlog::EndAdoption(session.log(), name);
}

StatusOr<std::vector<RunnerHealth>> DescribeHealth(Session session) {
  return eventlog::DescribeHealth(session.log());
}

Status ReportHealth(Session session, const HealthReport& report) {
  return eventlog::ReportHealth(session.log(), report);
}

StatusOr<internal::ViewNotes> ReadViewNotes(Session session, Name store, Name view) {
  return internal::ReadViewNotes(session.log(), store, view);
}

Status ChangeViewNotes(Session session, Name store, Name view,
                       const internal::ViewNoteChanges& changes) {
  return internal::ChangeViewNotes(session.log(), store, view, changes);
}

StatusOr<std::string> PrometheusText(Session session) {
  return eventlog::PrometheusText(session.log());
}

}  // namespace eventlog::inline v1::remote::calls
