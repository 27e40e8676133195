#include "eventlog/zookeeper_coordinator.h"

#define THREADED  // enables ZooKeeper's synchronous API
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/fork_guard.h"
#include "base/mutex.h"
#include "base/no_cancellation.h"
#include "base/text.h"
#include "base/thread.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace {

constexpr absl::Duration kZooKeeperTimeout = absl::Seconds(3);  // per call
// The ZooKeeper session timeout. The client library disconnects from an unresponsive server after
// two thirds of it.
constexpr int kSessionTimeoutMs = 4'500;
constexpr int kMaxValueBytes = 64 << 10;

absl::Duration NowOfZooKeeper() { return Clock::System()->Monotonic(); }

absl::Status Failed(std::string_view call, int error) {
  const std::string message = std::string("ZooKeeper: ") + std::string(call) + ": " + zerror(error);
  switch (error) {
    case ZBADVERSION:
    case ZNODEEXISTS:
      return absl::AbortedError(message);
    case ZNOAUTH:
      return absl::PermissionDeniedError(message);
    case ZAUTHFAILED:
    case ZSESSIONCLOSEDREQUIRESASLAUTH:
      return absl::UnauthenticatedError(message);
    default:
      return absl::UnavailableError(message);
  }
}

// Discards the client library's log output, which would go to stderr. Errors are returned instead.
void Ignore(const char* /*message*/) {}

struct CaughtUp {
  internal::Mutex mutex;
  internal::CondVar done;
  bool is_done ABSL_GUARDED_BY(mutex) = false;
  int result ABSL_GUARDED_BY(mutex) = ZOK;
};

void OnCaughtUp(int result, const char* /*path*/, const void* data) {
  const std::unique_ptr<const std::shared_ptr<CaughtUp>> waits(
      static_cast<const std::shared_ptr<CaughtUp>*>(data));
  CaughtUp* const caught_up = waits->get();
  internal::MutexLock lock(&caught_up->mutex);
  caught_up->is_done = true;
  caught_up->result = result;
  caught_up->done.NotifyAll();
}

// Checks that two threads can be started. The ZooKeeper library needs two, and terminates the
// process if it cannot start them.
absl::Status CheckThreads() {
  std::promise<void> both;
  const std::shared_future<void> both_run = both.get_future().share();
  std::array<internal::Thread, 2> threads;
  absl::Status status;
  for (internal::Thread& thread : threads)
    status.Update(thread.Start("eventlog-probe", [=] { both_run.wait(); }));
  both.set_value();
  for (internal::Thread& thread : threads) {
    if (thread.joinable()) thread.Join();
  }
  return status;
}

// The version of a Coordinator entry is the ZooKeeper node's version plus one. A newly created node
// has version 0 in ZooKeeper and version 1 in the Coordinator API.
class ZooKeeperCoordinator final : public Coordinator {
 public:
  explicit ZooKeeperCoordinator(ZooKeeperCoordinatorOptions options)
      : options_(std::move(options)) {}
  ~ZooKeeperCoordinator() override {
    const internal::NoCancellation no_cancellation;
    // A forked child would end its parent's session.
    if (session_ != nullptr && !fork_guard_.Forked()) zookeeper_close(session_);
  }

  absl::StatusOr<Entry> Read() override EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock one_call(&call_mutex_);
    const absl::Duration end = NowOfZooKeeper() + kZooKeeperTimeout;
    EVENTLOG_RETURN_IF_ERROR(Connect(end));
    EVENTLOG_RETURN_IF_ERROR(CatchUp(end));
    std::string value(kMaxValueBytes, '\0');
    int size = kMaxValueBytes;
    Stat stat = {};
    const int read = zoo_get(session_, options_.path.c_str(), 0, value.data(), &size, &stat);
    if (read == ZNONODE) return Entry();
    if (read != ZOK) return Failed("get", read);
    if (size <= 0) return Entry();  // the node exists, but no leader has written it yet
    value.resize(static_cast<std::size_t>(size));
    return Entry{std::move(value), stat.version + 1};
  }

  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override
      EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock one_call(&call_mutex_);
    EVENTLOG_RETURN_IF_ERROR(Connect(NowOfZooKeeper() + kZooKeeperTimeout));
    const int size = static_cast<int>(value.size());
    Stat stat = {};
    if (version == 0) {
      const absl::Status created = Create(options_.path, value);
      if (created.ok()) return 1;
      const bool is_empty = absl::IsAborted(created) &&
                            zoo_exists(session_, options_.path.c_str(), 0, &stat) == ZOK &&
                            stat.dataLength == 0;
      if (!is_empty) return created;
      version = stat.version + 1;
    }
    const int set = zoo_set2(session_, options_.path.c_str(), value.data(), size,
                             static_cast<int>(version - 1), &stat);
    if (set != ZOK) return Failed("set", set);
    return stat.version + 1;
  }

 private:
  static void OnEvent(zhandle_t* /*session*/, int /*type*/, int state, const char* /*path*/,
                      void* self) ABSL_NO_THREAD_SAFETY_ANALYSIS {
    static_cast<ZooKeeperCoordinator*>(self)->SetState(state);
  }
  void SetState(int state) EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock lock(&mutex_);
    state_ = state;
    changed_.NotifyAll();
  }

  // Waits until the session is connected, the session has ended (its state is negative), or the
  // deadline `end` has passed. Returns the session state.
  int AwaitState(absl::Duration end) EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock lock(&mutex_);
    while (state_ != ZOO_CONNECTED_STATE && state_ >= 0) {
      const absl::Duration left = end - NowOfZooKeeper();
      if (left <= absl::ZeroDuration()) break;
      changed_.WaitFor(&mutex_, left);
    }
    return state_;
  }

  // Waits for a connected session. Starts a new session if there is none or the current one has
  // expired. After any other disconnect, the client library reconnects automatically.
  absl::Status Connect(absl::Duration end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(call_mutex_)
      EVENTLOG_LOCKS(mutex_) {
    if (session_ != nullptr && AwaitState(end) < 0) {
      zookeeper_close(std::exchange(session_, nullptr));
    }
    if (session_ == nullptr) EVENTLOG_RETURN_IF_ERROR(BeginSession());
    const int state = AwaitState(end);
    if (state == ZOO_CONNECTED_STATE) return absl::OkStatus();
    if (state == ZOO_AUTH_FAILED_STATE) return Failed("login", ZAUTHFAILED);
    return absl::UnavailableError("ZooKeeper: cannot connect to " + options_.hosts);
  }
  absl::Status BeginSession() ABSL_EXCLUSIVE_LOCKS_REQUIRED(call_mutex_) EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_RETURN_IF_ERROR(CheckThreads());
    SetState(0);
    session_ = zookeeper_init2(options_.hosts.c_str(), &OnEvent, kSessionTimeoutMs, nullptr, this,
                               /*flags=*/0, &Ignore);
    if (session_ == nullptr) return absl::UnavailableError("ZooKeeper: cannot create a session");
    if (options_.user.empty()) return absl::OkStatus();
    const std::string login = options_.user + ":" + options_.password;
    // The client sends the credentials before any request, including after a reconnect.
    const int added = zoo_add_auth(session_, "digest", login.data(), static_cast<int>(login.size()),
                                   /*completion=*/nullptr, nullptr);
    if (added == ZOK) return absl::OkStatus();
    zookeeper_close(std::exchange(session_, nullptr));
    return Failed("login", added);
  }

  // Calls ZooKeeper's sync operation, so that the next read sees all earlier writes even if the
  // connected server was lagging.
  absl::Status CatchUp(absl::Duration end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(call_mutex_) {
    const auto caught_up = std::make_shared<CaughtUp>();
    auto* const data = new std::shared_ptr<CaughtUp>(caught_up);
    if (const int sent = zoo_async(session_, options_.path.c_str(), &OnCaughtUp, data);
        sent != ZOK) {
      delete data;
      return Failed("sync", sent);
    }
    internal::MutexLock lock(&caught_up->mutex);
    while (!caught_up->is_done) {
      const absl::Duration left = end - NowOfZooKeeper();
      if (left <= absl::ZeroDuration()) {
        return absl::UnavailableError("ZooKeeper: timed out waiting for a response");
      }
      caught_up->done.WaitFor(&caught_up->mutex, left);
    }
    const int result = caught_up->result;
    return result == ZOK || result == ZNONODE ? absl::OkStatus() : Failed("sync", result);
  }

  absl::Status Create(const std::string& path, std::string_view value)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(call_mutex_) {
    const ACL_vector& owners = options_.user.empty() ? ZOO_OPEN_ACL_UNSAFE : ZOO_CREATOR_ALL_ACL;
    const auto create = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(call_mutex_) {
      return zoo_create(session_, path.c_str(), value.data(), static_cast<int>(value.size()),
                        &owners, /*mode=*/0, nullptr, 0);
    };
    int created = create();
    const std::size_t parent = path.rfind('/');
    if (created == ZNONODE && parent != 0) {
      const absl::Status made = Create(path.substr(0, parent), "");
      if (!made.ok() && !absl::IsAborted(made)) return made;
      created = create();
    }
    return created == ZOK ? absl::OkStatus() : Failed("create", created);
  }

  const internal::ForkGuard fork_guard_;
  const ZooKeeperCoordinatorOptions options_;
  internal::Mutex call_mutex_;  // serializes calls
  zhandle_t* session_ ABSL_GUARDED_BY(call_mutex_) = nullptr;
  internal::Mutex mutex_;
  internal::CondVar changed_;
  int state_ ABSL_GUARDED_BY(mutex_) = 0;
};

// Converts the `hosts` option to the format of ZooKeeper's C client: comma-separated host:port
// pairs without brackets or spaces. A trailing path, ZooKeeper's chroot suffix, is kept.
absl::StatusOr<std::string> ParseHosts(std::string_view text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  std::string hosts;
  for (const absl::string_view part :
       absl::StrSplit(internal::ToAbsl(text.substr(0, slash)), ',')) {
    const std::string_view address = internal::ToStd(absl::StripAsciiWhitespace(part));
    if (address.empty()) continue;
    const std::size_t colon = std::min(address.rfind(':'), address.size());
    std::string_view host = address.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    uint16_t port = 0;
    const char* const end = address.data() + address.size();
    const bool has_port = colon < address.size() &&
                          std::from_chars(address.data() + colon + 1, end, port).ptr == end &&
                          port != 0;
    if (host.empty() || !has_port) {
      return internal::MakeError(ErrorReason::kInvalidOption,
                                 "ZooKeeperCoordinatorOptions: '" + std::string(address) +
                                     "' in the option 'hosts' is not host:port");
    }
    if (!hosts.empty()) hosts += ',';
    hosts += std::string(host) + ":" + std::to_string(port);
  }
  if (hosts.empty()) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "ZooKeeperCoordinatorOptions: the option 'hosts' must be set");
  }
  return hosts + std::string(text.substr(slash));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Coordinator>> NewZooKeeperCoordinator(
    const ZooKeeperCoordinatorOptions& options) {
  if (!options.path.starts_with('/') || options.path.ends_with('/')) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "ZooKeeperCoordinatorOptions: 'path' must begin with a slash and must not end with one");
  }
  if (options.user.empty() ? !options.password.empty()
                           : options.user.find(':') != std::string::npos) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "ZooKeeperCoordinatorOptions: the option 'password' requires the "
                               "option 'user', and 'user' must not contain a colon");
  }
  ZooKeeperCoordinatorOptions checked = options;
  EVENTLOG_ASSIGN_OR_RETURN(checked.hosts, ParseHosts(options.hosts));
  return std::make_unique<ZooKeeperCoordinator>(std::move(checked));
}

}  // namespace eventlog::inline v1
