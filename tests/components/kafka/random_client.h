// Generates random requests that are plausible enough to form groups and transactions, which the
// byte mutations of a fuzzer rarely do.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "components/kafka/sample_request.h"
#include "support/lab/rng.h"

namespace eventlog::kafka {

// The requests name the topics, groups and transactional IDs "x", "y" and "secret".
class RandomClient {
 public:
  using TopicIds = std::map<std::string, Uuid>;
  using Fields = std::map<std::string, std::string, std::less<>>;

  RandomClient(uint64_t seed, const TopicIds* topic_ids);

  // Returns the body of a request.
  std::string NewRequest(const Api& api, int16_t version);
  // Decodes a response body, and keeps its IDs and epochs for later requests.
  Errors ReadResponse(const Api& api, int16_t version, std::string_view body);

 private:
  test::Rng rng_;
  const TopicIds* topic_ids_;
  Fields learned_;
};

}  // namespace eventlog::kafka
