#include "connector.h"

#include <string>
#include <utility>
#include <vector>

#include "eventlog/errors.h"
#include "log.h"
#include "records.h"

namespace eventlog::python {
namespace {

// The only member of a group. The log rejects its writes once another one has replaced it.
class Member {
 public:
  Member(OpenLog& open, const std::string& group)
      : log_(open.log), consumer_(Run([&] { return log_.NewConsumer({.group = group}); })) {}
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

  void Close() {
    Run([&] { return consumer_.Close(); });
  }

 private:
  Log& log_;
  Consumer consumer_;
};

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
      .def("close", &Member::Close);
}

}  // namespace eventlog::python
