// A Transport within one process, which calls the handler on the sender's thread.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "eventlog/transport.h"

namespace eventlog::test {

class DirectNetwork final : public Transport {
 public:
  absl::Status Serve(const std::string& address, Handler handler) override {
    const std::lock_guard lock(mutex_);
    handlers_[address] = std::move(handler);
    return absl::OkStatus();
  }
  void StopServing(const std::string& address) override {
    const std::lock_guard lock(mutex_);
    handlers_.erase(address);
  }
  void Call(const std::string& address, std::string request, Answer answer) override {
    std::unique_lock lock(mutex_);
    const auto found = handlers_.find(address);
    const Handler handler = found == handlers_.end() ? nullptr : found->second;
    lock.unlock();
    if (handler == nullptr) return answer(absl::UnavailableError("connection refused"));
    handler(std::move(request), std::move(answer));
  }

 private:
  std::mutex mutex_;
  std::map<std::string, Handler> handlers_;
};

}  // namespace eventlog::test
