#include "kafka/console/console.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/error.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "kafka/console/event_stores.h"
#include "kafka/console/group_move.h"
#include "kafka/console/jobs.h"
#include "kafka/console/overview.h"
#include "kafka/console/page.h"
#include "kafka/http/json.h"
#include "re2/re2.h"
#include "text/time_text.h"

namespace eventlog::inline v1::kafka {
namespace {

// Maximum size of a search cursor. The cursor for 10,000 partitions takes about 150 KB.
constexpr std::size_t kMaxSeenBytes = 8 << 20;
constexpr int64_t kMaxResults = 1000;  // records per response
constexpr int64_t kMaxWaitMs = 60'000;
constexpr absl::Duration kMaxSearchTime = absl::Seconds(1);
constexpr absl::Duration kPollInterval = absl::Milliseconds(100);

// Parses the parameters of a request for records. Fails with InvalidArgument, whose message names
// the invalid parameter.
absl::StatusOr<RecordQuery> ParseQuery(const net::HttpRequest::Fields& parameters,
                                       int64_t* wait_ms) {
  RecordQuery query;
  for (const auto& [name, value] : parameters) {
    const std::optional<int64_t> number = text::ParseNumber(value);
    if (name == "topic") {
      query.topic = value;
    } else if (name == "key") {
      query.key = value;
    } else if (name == "contains") {
      query.contains = value;
    } else if (name == "older") {
      query.older = true;
    } else if (name == "whole") {
      query.whole = true;
    } else if (name == "partition" && number.has_value() && std::in_range<int32_t>(*number)) {
      query.partition = static_cast<int32_t>(*number);
    } else if (name == "offset" && number.has_value()) {
      query.offset = *number;
    } else if (name == "time_ms" && number.has_value()) {
      query.time_ms = *number;
    } else if (name == "limit" && number.value_or(0) > 0) {
      query.limit = static_cast<std::size_t>(std::min(*number, kMaxResults));
    } else if (name == "wait_ms" && number.has_value()) {
      *wait_ms = std::min(*number, kMaxWaitMs);
    } else {
      return absl::InvalidArgumentError(
          fmt::format("unknown parameter or invalid value: {}={}", name, value));
    }
  }
  if (query.whole) query.limit = 1;
  return query;
}

}  // namespace

std::vector<net::HttpRoute> Console::Routes() {
  using Request = net::HttpRequest;
  using Reply = net::HttpReply;
  // Wraps a handler that may block: checks access, then runs it off the loop thread.
  const auto blocking = [this](std::function<void(const Request&, Reply)> answer) {
    return [this, answer = std::move(answer)](Request request, Reply reply) {
      if (has_access_ && !has_access_(request.user)) {
        return reply(
            Refuse(403, "the console requires a super user, and " + request.user + " is not one"));
      }
      loop_->RunBlocking(
          [answer, request = std::move(request), reply = std::move(reply)]() mutable {
            answer(request, std::move(reply));
          });
    };
  };
  // Returns a route whose request has only query parameters.
  const auto without_body = [&](const char* path,
                                net::HttpResponse (*respond)(ConsoleLog*, const Request::Fields&)) {
    const auto answer = [this, respond](const Request& request, Reply reply) {
      reply(respond(&log_, request.parameters));
    };
    return net::HttpRoute{"POST", path, blocking(answer), 0};
  };
  return {
      {"GET", "/", [](const Request& /*request*/, Reply reply) { reply(ConsolePage()); }},
      without_body("/console/log", DescribeLog),
      without_body("/console/jobs", ListJobs),
      without_body("/console/job", DescribeJob),
      without_body("/console/cancel", CancelJob),
      without_body("/console/purge", PurgeJobs),
      without_body("/console/dead", ListDeadJobs),
      without_body("/console/retry", RetryDeadJobs),
      without_body("/console/discard", DiscardDeadJobs),
      without_body("/console/store", DescribeStore),
      without_body("/console/names", ListStoreNames),
      without_body("/console/events", ReadStoreEvents),
      without_body("/console/count", CountStoreEvents),
      without_body("/console/erase", EraseStoreEvents),
      {"POST", "/console/records", blocking([this](const Request& request, Reply reply) {
         FindRecords(request, std::move(reply));
       }),
       kMaxSeenBytes},
      {"POST", "/console/plan", blocking([this](const Request& request, Reply reply) {
         reply(PlanMove(&log_, request.body));
       }),
       kMaxMoveBytes},
      {"POST", "/console/move", blocking([this](const Request& request, Reply reply) {
         reply(MoveGroup(&log_, request.body));
       }),
       kMaxMoveBytes},
  };
}

absl::StatusOr<std::string> ProxyOrigin(const std::string& console_url) {
  std::string origin;
  if (console_url.empty() ||
      re2::RE2::FullMatch(console_url, "(https?://[^/@\\s]+)(?:/.*)?", &origin)) {
    return origin;
  }
  return internal::MakeError(ErrorReason::kInvalidOption,
                             fmt::format("invalid console_url '{}': expected the console's URL as "
                                         "the browser shows it, such as https://log.example",
                                         console_url));
}

void Console::FindRecords(const net::HttpRequest& request, net::HttpReply reply) {
  int64_t wait_ms = 0;
  auto query = ParseQuery(request.parameters, &wait_ms);
  if (!query.ok()) return reply(Refuse(query.status()));
  auto search = std::make_unique<RecordSearch>(&log_, *std::move(query));
  const absl::Status resumed = search->Resume(request.body);
  if (!resumed.ok()) return reply(Refuse(resumed));
  Poll({std::move(search), Clock::System()->Monotonic() + absl::Milliseconds(wait_ms),
        std::move(reply)});
}

void Console::Poll(Wait wait) {
  const absl::Status status = wait.search->Run(kMaxSearchTime);
  if (!status.ok()) return wait.reply(Refuse(status));
  if (!wait.search->may_wait() || Clock::System()->Monotonic() >= wait.ends) {
    return wait.reply({200, wait.search->ToJson()});
  }
  loop_->Post([this, wait = std::move(wait)]() mutable { SchedulePoll(std::move(wait)); });
}

void Console::SchedulePoll(Wait wait) {
  waits_.push_back(std::move(wait));
  if (waits_.size() > 1) return;
  timer_ = loop_->After(kPollInterval, [this] {
    for (Wait& each : std::exchange(waits_, {})) {
      loop_->RunBlocking([this, each = std::move(each)]() mutable { Poll(std::move(each)); });
    }
  });
}

}  // namespace eventlog::inline v1::kafka
