// Sends the requests that the console's page would send.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "components/kafka/http.h"
#include "support/catch.h"

namespace eventlog::kafka {

inline nlohmann::json Post(const std::string& address, const std::string& what,
                           const std::string& body = "", int expected = 200,
                           const std::string& header = "") {
  int status = 0;
  nlohmann::json answer = Http(address, "POST /console/" + what, body, &status, header);
  INFO(what << " " << body << ": " << answer.dump().substr(0, 300));
  CHECK(status == expected);
  return answer;
}

// Returns the values of the records in a response, in order.
inline std::string ValuesIn(const nlohmann::json& answer) {
  std::string values;
  for (const auto& record : answer["records"]) values += record["value"].get<std::string>() + " ";
  return values;
}

}  // namespace eventlog::kafka
