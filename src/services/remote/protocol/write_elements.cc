#include "remote/protocol/write_elements.h"

#include <map>

#include "base/error.h"

namespace eventlog::inline v1::remote {

std::vector<JobRef> WriteElements::jobs() const {
  std::vector<JobRef> jobs;
  for (const auto& element : elements) {
    if (const auto* const job = std::get_if<JobRef>(&element)) jobs.push_back(*job);
  }
  return jobs;
}

absl::StatusOr<WriteElements> ElementsOf(
    const internal::WriteBatchState& batch,
    absl::FunctionRef<absl::StatusOr<TopicRef>(const std::shared_ptr<internal::TopicState>&)>
        ref_of) {
  WriteElements write = {.members = batch.members()};
  write.elements.resize(batch.size());
  std::map<const internal::TopicState*, uint32_t> indexes;
  const auto index_of = [&](const auto& entry) -> absl::StatusOr<uint32_t> {
    const auto [known, is_new] =
        indexes.try_emplace(entry.topic.get(), static_cast<uint32_t>(write.topics.size()));
    if (!is_new) return known->second;
    const absl::StatusOr<TopicRef> ref = ref_of(entry.topic);
    if (!ref.ok()) return internal::WithFailedIndex(ref.status(), entry.element);
    write.topics.push_back(*ref);
    return known->second;
  };
  for (const auto& entry : batch.records()) {
    EVENTLOG_ASSIGN_OR_RETURN(const uint32_t topic, index_of(entry));
    write.elements[entry.element] = WriteElements::Append{topic, batch.View(entry)};
  }
  for (const auto& entry : batch.versions()) {
    EVENTLOG_ASSIGN_OR_RETURN(const uint32_t topic, index_of(entry));
    write.elements[entry.element] =
        WriteElements::Version{topic, batch.KeyOf(entry), entry.version};
  }
  for (const auto& entry : batch.commits()) {
    write.elements[entry.element] = WriteElements::Commit{entry.group, entry.offset};
  }
  for (const auto& [element, job] : batch.accepts()) {
    if (job.queue != nullptr) {
      return internal::WithFailedIndex(
          internal::MakeError(ErrorReason::kWrongLog, "the job belongs to another log"), element);
    }
    write.elements[element] = JobRef{job.holder, job.offset};
  }
  return write;
}

}  // namespace eventlog::inline v1::remote
