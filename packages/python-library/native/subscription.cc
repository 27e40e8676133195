#include "subscription.h"

#include <cstdint>
#include <utility>

#include "eventlog/status_macros.h"
#include "stored_events.h"
#include "system.h"

namespace eventlog::python {
namespace {

class EventFollower {
 public:
  EventFollower(const EventStore& store, nb::handle name, nb::handle query, int64_t page_size) {
    const SubscriptionOptions options = {
        .name = FromText(name), .query = ToQuery(query), .max_poll_events = page_size};
    subscription_ = Run([&] { return store.Subscribe(options); });
  }
  ~EventFollower() {
    if (ready_fd_ >= 0) CloseDescriptor(ready_fd_);
    const GilRelease release;  // closing notifies the log's owner, which may block
    subscription_ = EventSubscription();
  }
  EventFollower(const EventFollower&) = delete;
  EventFollower& operator=(const EventFollower&) = delete;

  // Returns the events after `checkpoint` without waiting, and the checkpoint after them.
  std::pair<StoredEvents, int64_t> Poll(int64_t checkpoint) {
    EventPage page;
    StoredEvents events = Run([&]() -> absl::StatusOr<StoredEvents> {
      EVENTLOG_RETURN_IF_ERROR(subscription_.Seek(checkpoint));
      EVENTLOG_RETURN_IF_ERROR(subscription_.Poll(absl::ZeroDuration(), &page));
      return StoredEvents(page.begin(), page.end());
    });
    return {std::move(events), page.checkpoint()};
  }

  void Commit(int64_t checkpoint) {
    Run([&]() -> absl::Status {
      EVENTLOG_RETURN_IF_ERROR(subscription_.Seek(checkpoint));
      return subscription_.Commit();
    });
  }

  int64_t checkpoint() const { return subscription_.checkpoint(); }

  // Returns a duplicate, because another thread may close the subscription while this one waits.
  int ReadyFd() {
    if (ready_fd_ < 0) {
      ready_fd_ = DuplicateDescriptor(Run([&] { return subscription_.ReadyFd(); }));
    }
    return ready_fd_;
  }

  void Close() {
    subscription_.Wakeup();  // leaves the descriptor readable
    Run([&] { return subscription_.Close(); });
  }

 private:
  EventSubscription subscription_;
  int ready_fd_ = -1;
};

}  // namespace

void BindSubscription(nb::module_& module) {
  nb::class_<EventFollower>(module, "Subscription")
      .def(nb::init<const EventStore&, nb::handle, nb::handle, int64_t>(), nb::keep_alive<1, 2>())
      .def("poll", &EventFollower::Poll)
      .def("commit", &EventFollower::Commit)
      .def("checkpoint", &EventFollower::checkpoint)
      .def("fileno", &EventFollower::ReadyFd)
      .def("close", &EventFollower::Close);
}

}  // namespace eventlog::python
