// The ID that a job keeps when it is redriven.
#pragma once

#include <string>
#include <string_view>

#include "engine/queues/job_outcomes.h"

namespace eventlog::inline v1::internal {

// Returns the ID of a record of the topic with this ID (see TopicDescription::topic_id).
inline std::string FirstJobId(const std::string& topic_id, std::string_view group,
                              const RecordView& record) {
  const std::string_view original = record.headers().Last(OriginalIdHeaderOf(group)).value_or("");
  // The header may have been copied from a record of another topic.
  if (original.starts_with(topic_id)) return std::string(original);
  return JobId{topic_id, record.partition(), {record.offset(), record.leader_epoch()}}.ToString();
}

}  // namespace eventlog::inline v1::internal
