// HTTP ingestion endpoints for the topics listed in the server's options. docs/guides/kafka.md
// describes the request parameters.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/engine.h"
#include "kafka/security/acls.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Returns the ingestion routes. `tokens` maps each topic to the token that senders must present.
// `defaults` apply to topics that are created on demand. `loop` and `acls` must outlive the
// routes.
std::vector<net::HttpRoute> EventRoutes(const std::map<std::string, std::string>& tokens,
                                        const std::shared_ptr<internal::Engine>& engine,
                                        const TopicOptions& defaults, const Acls* acls,
                                        net::Loop* loop);

}  // namespace eventlog::inline v1::kafka
