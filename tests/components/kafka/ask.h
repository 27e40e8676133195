// HTTP requests to a test broker.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "components/kafka/http.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::inline v1::kafka {

// Sends an HTTP request to the broker, checks the status, and returns the JSON response.
inline nlohmann::json Ask(const TestBroker& broker, const std::string& what,
                          const std::string& body = "", int expected = 200) {
  int status = 0;
  nlohmann::json answer = Http(broker.address(), what, body, &status);
  INFO(what << " " << body.substr(0, 200) << ": " << answer.dump().substr(0, 200));
  CHECK(status == expected);
  return answer;
}

}  // namespace eventlog::inline v1::kafka
