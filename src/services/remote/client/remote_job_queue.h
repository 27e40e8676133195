// Implements JobQueue on a remote log.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "client/job_queue_state.h"
#include "remote/client/link.h"

namespace eventlog::inline v1::remote {

std::shared_ptr<const internal::JobQueueState> NewRemoteJobQueue(std::shared_ptr<Link> link,
                                                                 TopicRef topic,
                                                                 std::string topic_id,
                                                                 std::string_view group);

}  // namespace eventlog::inline v1::remote
