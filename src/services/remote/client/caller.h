// Sends one message at a time, and repeats it until the server responds.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "eventlog/transport.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

// Not thread-safe, except for Wake.
class Caller {
 public:
  struct Patience {
    // After this time without a response, the message is sent again. It then doubles.
    absl::Duration silence = absl::Milliseconds(250);
    absl::Duration check_interval = absl::Milliseconds(100);  // as Interruptible requires
  };
  // Receives the last error of the transport, or OK. An error ends the wait.
  using Check = absl::FunctionRef<absl::Status(const absl::Status& last_error)>;

  // Returns a response other than kBusy, which is kRefused if it has another protocol version.
  // Calls `check` after each error, each Wake and each check_interval.
  absl::StatusOr<Response> Send(Transport* transport, const std::string& address,
                                const Request& request, Patience patience, Check check);
  void Wake();

 private:
  // The transport's callbacks may outlive the Caller.
  struct Inbox {
    internal::Mutex mutex;
    internal::CondVar changed;
    int64_t first ABSL_GUARDED_BY(mutex) = 0;  // the first attempt of the current message
    std::deque<std::pair<int64_t, absl::StatusOr<std::string>>> answers ABSL_GUARDED_BY(mutex);
    bool is_woken ABSL_GUARDED_BY(mutex) = false;
  };

  void Attempt(Transport* transport, const std::string& address, std::string message);
  // Returns the answers that arrive within `timeout`, with the numbers of their attempts.
  std::deque<std::pair<int64_t, absl::StatusOr<std::string>>> Await(absl::Duration timeout);

  std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  int64_t attempts_ = 0;
};

}  // namespace eventlog::inline v1::remote
