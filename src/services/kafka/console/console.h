// The web console: a browser page that shows a log while it is in use. See
// docs/reference/monitoring.md.
//
// All data requests use POST, because browsers always send the Origin header with a POST. The
// server uses that header to reject requests from other websites, even if their host name resolves
// to this machine.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kafka/console/console_log.h"
#include "kafka/console/record_search.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

class Console {
 public:
  // Returns whether an authenticated user may see all data. The function is null if the console
  // requires no login.
  using AccessCheck = std::function<bool(const std::string& user)>;

  // `loop` must outlive the console, and must not run its tasks after the console is destroyed.
  Console(net::Loop* loop, std::shared_ptr<internal::Engine> log, AccessCheck has_access)
      : loop_(loop), log_(std::move(log)), has_access_(std::move(has_access)) {}

  // The returned routes reference this object.
  std::vector<net::HttpRoute> Routes();

 private:
  // A long-poll request that waits for new records.
  struct Wait {
    std::unique_ptr<RecordSearch> search = {};
    absl::Duration ends = {};
    net::HttpReply reply = {};
  };

  void FindRecords(const net::HttpRequest& request, net::HttpReply reply);
  // Runs the search and replies. If the search finds nothing and the request's wait time has not
  // elapsed, schedules a retry instead.
  void Poll(Wait wait);
  void SchedulePoll(Wait wait);

  net::Loop* const loop_;
  ConsoleLog log_;
  const AccessCheck has_access_;
  std::vector<Wait> waits_;  // Only the event loop thread accesses waits_ and timer_.
  std::unique_ptr<net::Loop::Planned> timer_;
};

// Returns the origin of the console's proxy URL: "https://log.example" for
// "https://log.example/shop/". Returns an empty string if `console_url` is empty. Fails with
// InvalidArgument (kInvalidOption) if the URL is invalid.
absl::StatusOr<std::string> ProxyOrigin(const std::string& console_url);

}  // namespace eventlog::inline v1::kafka
