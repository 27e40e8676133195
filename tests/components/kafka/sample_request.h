// Generates a request of any API, for tests of rules that apply to all of them.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "components/kafka/client.h"

namespace eventlog::kafka {

struct Sample {
  std::string name = {};  // the value of every string
  Uuid topic_id = {};
};

using Errors = std::set<ErrorCode>;

// Returns the versions that the server accepts.
std::vector<int16_t> VersionsOf(const Api& api);

// Sends a request in which every list has one element and most numbers have their defaults. Returns
// the error codes anywhere in the response.
Errors CallWithSample(Client* client, const Api& api, int16_t version, const Sample& sample);

}  // namespace eventlog::kafka
