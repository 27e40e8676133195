#include "write.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/errors.h"
#include "log.h"
#include "queue.h"
#include "records.h"

namespace eventlog::python {
namespace {

// The last done record of each group and partition, regardless of the order of the calls.
using Commits = std::map<std::pair<std::string, TopicPartition>, const ReadRecord*>;

Commits ToCommits(const Log& log, const std::vector<const ReadRecord*>& done) {
  Commits commits;
  const std::string log_id = done.empty() ? "" : log.cluster_id();
  for (const ReadRecord* const record : done) {
    const Origin& origin = *record->origin;
    // A closed log has no ID. Let the Write itself fail in that case.
    if (origin.log_id.empty() || (origin.log_id != log_id && !log_id.empty())) {
      throw nb::value_error("done takes only a record of a group or a queue of this log");
    }
    const ReadRecord*& last = commits[{origin.group.group, {origin.topic, origin.partition}}];
    if (last == nullptr || last->offset < record->offset) last = record;
  }
  return commits;
}

// After a Write that may have been applied, the consumer must not commit earlier records, because
// that would move the group backward.
void NoteCommits(const Commits& commits, const absl::Status& written) {
  const ErrorReason reason = ReasonOf(written);
  const bool is_unknown = reason == ErrorReason::kTimedOut || reason == ErrorReason::kPoisoned;
  if (!written.ok() && !is_unknown) return;
  for (const auto& [_, last] : commits)
    last->origin->committed = last->offset + (is_unknown ? 0 : 1);
}

std::vector<int64_t> WriteAll(OpenLog& open, const Appends& appends,
                              const Expectations& expectations,
                              const std::vector<const ReadRecord*>& done,
                              const std::vector<Hold*>& jobs) {
  const Commits commits = ToCommits(open.log, done);
  std::vector<RecordMetadata> stored;
  Run([&] {
    WriteBatch batch;
    AddTo(&batch, appends, expectations);
    for (const auto& [_, last] : commits) batch.CommitOffsets(last->origin->group, {last->next()});
    for (const Hold* const hold : jobs) batch.Accept(hold->job());
    absl::Status written = open.log.Write(batch, &stored);
    NoteCommits(commits, written);
    return written;
  });
  for (Hold* const hold : jobs) hold->MarkAcknowledged();
  std::vector<int64_t> offsets;
  offsets.reserve(stored.size());
  for (const RecordMetadata& one : stored) offsets.push_back(one.offset);
  return offsets;
}

}  // namespace

void AddTo(WriteBatch* batch, const Appends& appends, const Expectations& expectations) {
  for (const auto& [topic, draft] : appends) batch->Append(*topic, draft->view());
  for (const Expectation* const one : expectations) {
    batch->ExpectVersion(one->topic, one->key.view(), one->version);
  }
}

void BindWrite(nb::module_& module) {
  nb::class_<Expectation>(module, "Expectation")
      .def(nb::init<const Topic&, nb::handle, nb::handle>(), nb::arg(), nb::arg().none(),
           nb::arg().none(), nb::keep_alive<1, 2>());
  module.def("write", WriteAll);
}

}  // namespace eventlog::python
