// The owner's event loop, which serves all guests on one thread. Each iteration reads from all
// connections, starts every request, waits for one group commit, and sends the responses and
// notifications.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "io/presence.h"
#include "io/shared_memory.h"
#include "multiprocess/acceptor.h"
#include "multiprocess/commit_batch.h"
#include "multiprocess/open_shared.h"
#include "multiprocess/served_guest.h"

namespace eventlog::inline v1::internal::multiprocess {

class GuestServer {
 public:
  // Starts accepting connections; guests then wait until Run is called. Call it while holding the
  // log's lock, before recovery. The pointers must outlive this object. Fails like Acceptor::Open.
  static absl::StatusOr<std::unique_ptr<GuestServer>> Open(Engine* engine,
                                                           const SocketEndpoint* place,
                                                           int64_t owner, const Times& times);

  // Returns the shared memory in which the journal publishes its durable position to guests.
  SyncProof* proof() const { return reinterpret_cast<SyncProof*>(proof_->bytes().data()); }
  // Serves guests until Stop. Calls `resume` once the previous owner's guests have reconnected.
  void Run(absl::FunctionRef<void()> resume);
  // Stop and guests are thread-safe.
  void Stop();
  int64_t guests() const { return guests_.load(); }

 private:
  // One connection.
  struct Connection {
    explicit Connection(Channel its_channel) : channel(std::move(its_channel)) {}

    Channel channel;
    bool has_ended = false;
    int64_t guest = 0;                     // guest ID; 0 until the first message
    std::unique_ptr<ServedGuest> session;  // null unless this is a session connection
    // The remaining fields are used only by request connections.
    std::optional<ReceiptPage> page;
    std::optional<Request> request;  // received but not yet responded to
    // Whether this connection took part in the last group commit, and so will probably send again
    // soon.
    bool is_expected = false;
    Thread slow_thread;  // runs a slow request
    std::atomic<bool> has_response{false};
    Response response;  // result of the slow request
  };

  GuestServer(Engine* engine, const Times& times, EventFd wake);
  // Waits for input on any connection and reads it.
  void Poll(absl::Duration timeout);
  void Read(Connection* conn);
  void TakeFirst(std::string_view message, Connection* conn);
  void TakeHello(Hello hello, Connection* conn);
  void TakeRequest(std::string_view message, Connection* conn);
  // Waits briefly for the guests that took part in the last group commit to send their next
  // requests, so that the next fsync covers those too.
  void AwaitReturning();
  void ServeRequests();
  void Begin(Connection* conn, CommitBatch* commit_batch);
  void StartSlowRequest(Connection* conn);
  void FinishSlowRequests();
  static void Respond(const Response& response, Connection* conn);
  void SendNotifications();
  void DropEnded();

  Engine* const engine_;
  const Times times_;
  const int wake_fd_;
  Event wake_;
  std::optional<OwnedDescriptor> proof_descriptor_;
  std::shared_ptr<SharedMemory> proof_;
  std::unique_ptr<Acceptor> acceptor_;
  std::atomic<bool> stops_{false};
  std::atomic<int64_t> guests_{0};

  // The fields below are accessed only by the server thread.
  std::list<Connection> connections_;
  std::map<int64_t, Connection*> sessions_;  // by guest ID
  std::vector<pollfd> events_;               // wake_ first, then one per connection
  bool may_notify_ = false;
  absl::Duration notification_due_ = absl::InfiniteDuration();
  absl::Duration last_sync_;  // duration of the last group commit
  // Set while the server waits for the previous owner's guests to reconnect.
  std::optional<Presence> awaited_;
  std::set<int64_t> come_back_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
