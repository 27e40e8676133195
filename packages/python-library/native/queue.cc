#include "queue.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "log.h"
#include "records.h"

namespace eventlog::python {
namespace {

class QueueConsumer {
 public:
  QueueConsumer(OpenLog& open, const std::string& topic, const std::string& group, int32_t tries,
                double backoff_seconds)
      : consumer_(Run([&] {
          return open.log.NewShareConsumer({.group = group,
                                            .topics = {topic},
                                            .retry_backoff = absl::Seconds(backoff_seconds),
                                            .delivery_count_limit = tries,
                                            .wait_for_timestamp = true});
        })) {}
  ~QueueConsumer() {
    const GilRelease release;  // closing notifies the log's owner, which may block
    consumer_ = ShareConsumer();
  }
  QueueConsumer(const QueueConsumer&) = delete;
  QueueConsumer& operator=(const QueueConsumer&) = delete;

  // Returns the next job without waiting, or null if there is none.
  std::unique_ptr<Hold> Take() {
    ConsumerRecords records;
    Run([&] { return consumer_.Poll(absl::ZeroDuration(), &records); });
    return records.empty() ? nullptr : std::make_unique<Hold>(&consumer_, std::move(records));
  }

  int ReadyFd() {
    return Run([&] { return consumer_.ReadyFd(); });
  }

  void Close() { consumer_.Close(); }

 private:
  ShareConsumer consumer_;
};

ReadRecord RecordOf(const Hold& hold) {
  return {NewOrigin(hold.job().topic(), hold.job().partition()), hold.job()};
}

}  // namespace

Hold::~Hold() {
  if (is_acknowledged_) return;
  const GilRelease release;  // releasing the job notifies the log's owner, which may block
  records_.Clear();
}

void Hold::Accept() {
  Run([&] { return queue_->Accept(job()); });
  MarkAcknowledged();
}

void Hold::Release(double seconds) {
  Run([&] { return queue_->Release(job(), absl::Seconds(seconds)); });
  MarkAcknowledged();
}

void Hold::Reject(const std::string& reason, const std::string& details) {
  Run([&] { return queue_->Reject(job(), reason, details); });
  MarkAcknowledged();
}

void Hold::GiveBack(double seconds) {
  Run([&] { return queue_->GiveBack(job(), absl::Seconds(seconds)); });
  MarkAcknowledged();
}

void Hold::Exempt() {
  Run([&] { return queue_->ExemptFromIsolation(job()); });
}

void BindQueue(nb::module_& module) {
  nb::class_<Hold>(module, "Hold")
      .def("record", RecordOf)
      .def("tries", [](const Hold& hold) { return hold.job().delivery_count(); })
      .def("accept", &Hold::Accept)
      .def("release", &Hold::Release)
      .def("reject", &Hold::Reject)
      .def("give_back", &Hold::GiveBack)
      .def("exempt", &Hold::Exempt);
  nb::class_<QueueConsumer>(module, "Queue")
      .def(nb::init<OpenLog&, const std::string&, const std::string&, int32_t, double>(),
           nb::keep_alive<1, 2>())
      .def("take", &QueueConsumer::Take, nb::keep_alive<0, 1>())
      .def("fileno", &QueueConsumer::ReadyFd)
      .def("close", &QueueConsumer::Close);
}

}  // namespace eventlog::python
