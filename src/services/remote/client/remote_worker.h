// Implements ShareConsumer on a remote log.
#pragma once

#include <memory>

#include "remote/client/link.h"

namespace eventlog::inline v1::remote {

// Fails like Log::NewShareConsumer.
absl::StatusOr<ShareConsumer> NewRemoteWorker(std::shared_ptr<Link> link,
                                              const ShareConsumerOptions& options);

}  // namespace eventlog::inline v1::remote
