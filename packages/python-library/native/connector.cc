#include "connector.h"

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "eventlog/errors.h"
#include "eventlog/health.h"
#include "eventlog/lineage.h"
#include "log.h"
#include "nanobind/stl/tuple.h"
#include "records.h"

namespace eventlog::python {
namespace {

using RecordTuple = std::tuple<std::string, int32_t, int64_t, int64_t>;

// The only member of a group. The log rejects its writes once another one has replaced it.
class Member {
 public:
  Member(OpenLog& open, const std::string& group)
      : log_(open.log),
        report_{group},
        consumer_(Run([&] { return log_.NewConsumer({.group = group}); })) {}
  ~Member() {
    const GilRelease release;  // closing notifies the log's owner, which may block
    consumer_ = Consumer();
  }
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  bool IsMember() const { return consumer_.CheckMembership().ok(); }

  // Returns None, or the index and the error of a record that the log will never accept.
  nb::object Write(const std::vector<std::pair<const Topic*, const Draft*>>& appends,
                   const std::vector<TopicPartitionOffset>& offsets) {
    const absl::Status written = Unlocked([&] {
      WriteBatch batch;
      for (const auto& [topic, draft] : appends) batch.Append(*topic, draft->view());
      batch.ExpectMembership(consumer_.GroupMetadata());
      if (!offsets.empty()) batch.CommitOffsets(consumer_.GroupMetadata(), offsets);
      return log_.Write(batch);
    });
    const std::size_t index = FailedIndex(written).value_or(appends.size());
    const bool is_final =
        absl::IsInvalidArgument(written) || ReasonOf(written) == ErrorReason::kReservedTopic;
    if (index < appends.size() && is_final) return nb::make_tuple(index, ToException(written));
    Check(written);
    return nb::none();
  }

  bool IsAdopting() {
    return Run([&] { return eventlog::IsAdopting(log_, report_.name); });
  }
  void EndAdoption() {
    Run([&] { return eventlog::EndAdoption(log_, report_.name); });
  }

  // For the following reports.
  void NoteBacklog(int64_t rows, int64_t oldest_ms) {
    report_.backlog = {rows, absl::FromUnixMillis(oldest_ms)};
  }

  void Report(std::string kind, const nb::str& error, std::string reason, bool is_stopped,
              const std::vector<RecordTuple>& records, std::string table_id) {
    using enum HealthReport::State;
    const auto text = nb::cast<nb::bytes>(error.attr("encode")("utf-8", "replace"));
    report_ = {.name = report_.name,
               .kind = std::move(kind),
               .state = is_stopped ? kStopped : (text.size() == 0 ? kRunning : kRetrying),
               .error = std::string(text.c_str(), text.size()),
               .reason = std::move(reason),
               .table_id = std::move(table_id),
               .backlog = report_.backlog};
    for (const auto& [topic, partition, offset, tries] : records) {
      report_.records.push_back({topic, partition, offset, tries});
    }
    Unlocked([&] { return StoreReport(); }).IgnoreError();  // the next call retries
  }

  void Close(bool keeps_report) {
    if (!keeps_report) report_.state = HealthReport::State::kClosed;
    Run([&] {
      if (!report_.kind.empty()) StoreReport().IgnoreError();  // it then counts as lost
      return consumer_.Close();
    });
  }

 private:
  absl::Status StoreReport() { return IsMember() ? ReportHealth(log_, report_) : absl::OkStatus(); }

  Log& log_;
  HealthReport report_;
  Consumer consumer_;
};

nb::list Health(OpenLog& open) {
  nb::list all;
  for (const auto& [report, since, lag, is_stuck] : Run([&] { return DescribeHealth(open.log); })) {
    nb::list records;
    for (const FailingRecord& record : report.records) {
      records.append(
          nb::make_tuple(ToText(record.topic), record.partition, record.offset, record.tries));
    }
    all.append(nb::make_tuple(
        ToText(report.name), ToText(report.kind), ToText(HealthStateName(report.state)), is_stuck,
        absl::ToUnixMillis(since), ToText(report.error), ToText(report.reason), records, lag));
  }
  return all;
}

// Returns the ID of the table on which the relay is running, or an empty string.
std::string RelayedTable(OpenLog& open, const std::string& name) {
  for (const RunnerHealth& runner : Run([&] { return DescribeHealth(open.log); })) {
    if (runner.report.name == name && !runner.is_stuck) return runner.report.table_id;
  }
  return "";
}

}  // namespace

void BindConnector(nb::module_& module) {
  using Position = TopicPartitionOffset;
  nb::class_<Position>(module, "Position")
      .def(nb::init<std::string, int32_t, int64_t, int32_t, std::string>())
      .def_static("after", [](const ReadRecord& record) { return record.next(); })
      .def_ro("topic", &Position::topic)
      .def_ro("partition", &Position::partition)
      .def_ro("offset", &Position::offset)
      .def_ro("leader_epoch", &Position::leader_epoch)
      .def_rw("metadata", &Position::metadata);
  nb::class_<Member>(module, "Member")
      .def(nb::init<OpenLog&, const std::string&>(), nb::keep_alive<1, 2>())
      .def("is_member", &Member::IsMember)
      .def("write", &Member::Write)
      .def("is_adopting", &Member::IsAdopting)
      .def("end_adoption", &Member::EndAdoption)
      .def("note_backlog", &Member::NoteBacklog)
      .def("report", &Member::Report)
      .def("close", &Member::Close, nb::arg("keeps_report") = false);
  module.def("request_adoption", [](OpenLog& open, const std::string& name) {
    Run([&] { return AdoptTable(open.log, name); });
  });
  module.def("health", Health);
  module.def("relayed_table", RelayedTable);
}

}  // namespace eventlog::python
