// Input: the bytes that a client sends to the HTTP server on one connection. The parsed requests
// must not depend on how the bytes are fragmented.
#include <algorithm>
#include <string>
#include <vector>

#include "net/http_parser.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

// The requests of a connection, each formatted as a string.
struct Conversation {
  std::vector<std::string> requests = {};
  bool is_damaged = false;
  friend bool operator==(const Conversation&, const Conversation&) = default;
};

std::string TextOf(const net::HttpRequest& request) {
  std::string text = request.method + " " + request.path;
  for (const auto* const fields : {&request.parameters, &request.headers}) {
    for (const auto& [name, value] : *fields) text += "\n" + name + "=" + value;
  }
  return text + "\n\n" + request.body;
}

void CheckHeaders(const net::HttpRequest& request) {
  for (const auto& [name, value] : request.headers) {
    const bool has_line = value.find_first_of(std::string("\r\n\0", 3)) != std::string::npos;
    EVENTLOG_ASSERT(!name.empty() && !has_line);
    EVENTLOG_ASSERT(value.empty() || (value.front() != ' ' && value.back() != ' '));
  }
}

// Parses the input, supplying `piece` more bytes whenever the parser needs more.
Conversation ReadAll(std::string_view input, std::size_t piece) {
  Conversation all;
  std::size_t arrived = 0;
  const auto wait = [&] {
    const bool can = arrived < input.size();
    arrived = std::min(arrived + piece, input.size());
    return can;
  };
  while (true) {
    net::HttpHeadEnd end;
    std::optional<std::size_t> bytes = 0;
    while ((bytes = end.Find(input.substr(0, arrived))) == 0) {
      if (!wait()) return all;
    }
    net::HttpHead head;
    all.is_damaged =
        !bytes.has_value() || net::ParseHttpHead(input.substr(0, *bytes), &head) != 200;
    if (all.is_damaged) return all;
    CheckHeaders(head.request);
    input.remove_prefix(*bytes);
    arrived -= *bytes;
    net::HttpChunks chunks;
    auto state =
        head.is_chunked ? net::HttpChunks::State::kIncomplete : net::HttpChunks::State::kDone;
    while (state == net::HttpChunks::State::kIncomplete) {
      if (arrived == 0 && !wait()) return all;
      std::string_view left = input.substr(0, arrived);
      state = chunks.Read(&left, &head.request.body);
      input.remove_prefix(arrived - left.size());
      arrived = left.size();
    }
    all.is_damaged = state == net::HttpChunks::State::kDamaged;
    if (all.is_damaged) return all;
    while (arrived < head.body_bytes) {
      if (!wait()) return all;
    }
    head.request.body += input.substr(0, head.body_bytes);
    input.remove_prefix(head.body_bytes);
    arrived -= head.body_bytes;
    all.requests.push_back(TextOf(head.request));
  }
}

}  // namespace

FUZZ_TARGET(http_request) {
  const Conversation whole =
      WithBudget(1 << 20, [&] { return ReadAll(input, std::max<std::size_t>(input.size(), 1)); });
  EVENTLOG_ASSERT(ReadAll(input, 1) == whole);
  return whole.requests.empty() ? Outcome::kRejected : Outcome::kDecoded;
}

}  // namespace eventlog::test
