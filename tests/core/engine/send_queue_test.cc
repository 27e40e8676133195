#include "engine/send/send_queue.h"

#include <string>
#include <utility>
#include <vector>

#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::PendingAppend;
using internal::SendQueue;
using internal::SendResult;

// Records the results that it receives: offsets for successes, and reasons for errors.
class RecordingSink final : public internal::SendSink {
 public:
  void OnResolved(std::vector<SendResult>* results) override {
    ++calls;
    for (SendResult& result : *results) {
      if (result.result.ok()) {
        offsets.push_back(result.result->offset);
        timestamps.push_back(result.result->timestamp);
      } else {
        reasons.push_back(ReasonOf(result.result.status()));
      }
      bytes += result.bytes;
      if (result.done) std::move(result.done)(result.result);
    }
    results->clear();
  }
  void Deliver() noexcept override {}

  int calls = 0;
  int64_t bytes = 0;
  std::vector<int64_t> offsets;
  std::vector<absl::Time> timestamps;
  std::vector<ErrorReason> reasons;
};

const SendQueue::Config kLingers = {absl::Seconds(10), 1000};

struct QueueFixture : PartitionFixture {
  explicit QueueFixture(internal::PartitionConfig config = {})
      : partition(Make(3, config)), queue(std::make_shared<SendQueue>(partition, 3)) {}

  SendQueue::Queued Push(RecordingSink* sink, std::string_view value = "v",
                         const SendQueue::Config& config = kLingers, int64_t bytes = 10) {
    ProducerRecord record;
    record.value = BytesView(value);
    SendQueue::Send send = {nullptr, sink, bytes, 0};
    auto queued = queue->Push(record, &send, config, time);
    EVENTLOG_ASSERT(queued.ok());
    return *queued;
  }
  // Makes all records appended so far durable.
  void Sync() { REQUIRE(Append(partition, {"of somebody else"}).ok()); }

  std::shared_ptr<internal::Partition> partition;
  std::shared_ptr<SendQueue> queue;
};

TEST_CASE("SendQueue reports results in order once the records are acknowledged", "[engine]") {
  QueueFixture fixture;
  RecordingSink a;
  RecordingSink b;
  std::vector<int64_t> reported_by_callback;
  ProducerRecord record;
  record.timestamp = absl::FromUnixMillis(1234567);
  const auto note = [&](const absl::StatusOr<RecordMetadata>& at) {
    CHECK(at->partition == 3);
    reported_by_callback.push_back(at->offset);
  };
  SendQueue::Send send = {note, &a, 7, 0};
  REQUIRE(fixture.queue->Push(record, &send, kLingers, fixture.time).ok());
  fixture.Push(&a);
  fixture.Push(&b);
  fixture.Push(&a);
  fixture.queue->Settle();
  CHECK(a.calls + b.calls == 0);
  fixture.Sync();
  fixture.Push(&a);
  fixture.queue->Settle();
  CHECK(a.offsets == std::vector<int64_t>{0, 1, 3});
  CHECK(b.offsets == std::vector<int64_t>{2});
  CHECK(reported_by_callback == std::vector<int64_t>{0});
  CHECK(a.calls == 2);  // consecutive results for one sink are batched
  CHECK(a.bytes == 27);
  CHECK(a.timestamps[0] == absl::FromUnixMillis(1234567));
  CHECK(a.timestamps[1] == fixture.clock.Now());
  fixture.Sync();
  fixture.queue->Settle();
  fixture.queue->Settle();
  CHECK(a.offsets == std::vector<int64_t>{0, 1, 3, 5});
}

TEST_CASE("a queued record is due when its linger expires or a batch is full", "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  const auto first = fixture.Push(&sink);
  CHECK(first.is_first);
  CHECK(first.is_unlisted);
  CHECK_FALSE(first.is_due);
  CHECK(first.linger == absl::Seconds(10));
  fixture.clock.Advance(absl::Seconds(3));
  const auto second = fixture.Push(&sink);
  CHECK_FALSE(second.is_first);
  CHECK_FALSE(second.is_unlisted);
  std::vector<PendingAppend> due;
  fixture.queue->Collect(absl::Seconds(9), false, /*room=*/nullptr, &due);
  CHECK(due.empty());
  CHECK(fixture.queue->FinishRound(absl::Seconds(9)) == absl::Seconds(10));
  fixture.queue->Collect(absl::Seconds(10), false, /*room=*/nullptr, &due);
  REQUIRE(due.size() == 1);
  CHECK(due[0].partition == fixture.partition);
  CHECK(due[0].appended.end_offset == 2);

  CHECK(fixture.Push(&sink, "v", kLingers, 1000).is_due);
  due.clear();
  fixture.queue->Collect(absl::ZeroDuration(), false, /*room=*/nullptr, &due);
  CHECK(due.size() == 1);
  CHECK(fixture.Push(&sink, "v", {absl::ZeroDuration(), 1000}).is_due);
}

TEST_CASE("SendQueue::Collect can be forced to return records whose linger has not expired",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  fixture.Push(&sink);
  std::vector<PendingAppend> due;
  fixture.queue->Collect(absl::ZeroDuration(), true, /*room=*/nullptr, &due);
  CHECK(due.size() == 1);
}

TEST_CASE("the linger of a record queued during a sender run counts from the start of that run",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  fixture.Push(&sink);
  std::vector<PendingAppend> due;
  fixture.queue->Collect(absl::Seconds(10), false, /*room=*/nullptr, &due);
  fixture.Sync();
  fixture.Push(&sink);
  CHECK(fixture.queue->FinishRound(absl::Seconds(10)) == absl::Seconds(20));
  CHECK(sink.offsets == std::vector<int64_t>{0});
  CHECK_FALSE(fixture.queue->Delist());
  fixture.queue->Collect(absl::Seconds(20), false, /*room=*/nullptr, &due);
  fixture.Push(&sink, "v", kLingers, 1000);
  fixture.Sync();
  fixture.Push(&sink, "v", kLingers, 1000);
  CHECK(fixture.queue->FinishRound(absl::Seconds(20)) == SendQueue::kDueNow);
  fixture.Sync();
  CHECK(fixture.queue->FinishRound(absl::Seconds(20)) == absl::InfiniteDuration());
  CHECK(sink.offsets.size() == 4);
  CHECK(fixture.queue->Delist());
  CHECK(fixture.Push(&sink).is_unlisted);
}

TEST_CASE("a record that is still unacknowledged after a sender run is due again immediately",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  fixture.Push(&sink);
  std::vector<PendingAppend> due;
  fixture.queue->Collect(absl::ZeroDuration(), true, /*room=*/nullptr, &due);
  CHECK(fixture.queue->FinishRound(absl::ZeroDuration()) == SendQueue::kDueNow);
}

TEST_CASE("SendQueue reports results in offset order even if records span several sender runs",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  std::vector<PendingAppend> due;
  for (int i = 0; i < 3; ++i) {
    fixture.Push(&sink);
    fixture.queue->Collect(absl::ZeroDuration(), true, /*room=*/nullptr, &due);
    CHECK(due.back().appended.end_offset == i + 1);
    CHECK(fixture.queue->FinishRound(absl::ZeroDuration()) == SendQueue::kDueNow);
  }
  fixture.Push(&sink);
  fixture.Sync();
  fixture.queue->Settle();
  CHECK(sink.offsets == std::vector<int64_t>{0, 1, 2, 3});
  CHECK(fixture.queue->Delist());
}

TEST_CASE("rolled-back records are reported with their error, and later sends succeed",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  fixture.Push(&sink);
  fixture.Sync();
  fixture.Push(&sink);
  fixture.Push(&sink);
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  const auto large = Values(2, internal::Partition::kBulkBytes);
  CHECK(internal::IsDiskFull(fixture.Append(fixture.partition, large)));
  fixture.disk.Heal();
  fixture.queue->Settle();
  CHECK(sink.offsets == std::vector<int64_t>{0});
  CHECK(sink.reasons == std::vector<ErrorReason>(2, ErrorReason::kDiskFull));
  fixture.Push(&sink);
  fixture.Sync();
  fixture.queue->Settle();
  CHECK(sink.offsets == std::vector<int64_t>{0, 2});
}

// A sink that sends two more records, for itself and for another sink, on every result.
class Sender final : public internal::SendSink {
 public:
  Sender(QueueFixture* fixture, RecordingSink* other) : fixture_(fixture), other_(other) {}

  void OnResolved(std::vector<SendResult>* results) override {
    results->clear();
    if (++calls >= 100) return;
    Send();
  }
  void Deliver() noexcept override {}
  void Send() {
    for (internal::SendSink* sink :
         {static_cast<internal::SendSink*>(this), static_cast<internal::SendSink*>(other_)}) {
      SendQueue::Send send = {nullptr, sink, 10, 0};
      EVENTLOG_ASSERT(
          fixture_->queue->Push(ProducerRecord(), &send, kLingers, fixture_->time).ok());
    }
  }

  int calls = 0;

 private:
  QueueFixture* const fixture_;
  RecordingSink* const other_;
};

TEST_CASE("SendQueue::Settle returns even if producers send continuously", "[engine]") {
  QueueFixture fixture(PartitionFixture::Config(internal::Acknowledgement::kMemory));
  RecordingSink other;
  Sender sender(&fixture, &other);
  sender.Send();
  fixture.queue->Settle();
  CHECK(sender.calls == 1);  // only for the records queued before the call
  CHECK_FALSE(fixture.queue->Delist());
  for (int i = 0; i < 100; ++i) fixture.queue->Settle();
  CHECK(sender.calls == 100);
  CHECK(other.offsets.size() == 100);
  CHECK(fixture.queue->Delist());
}

TEST_CASE("SendQueue::Fail fails only the unacknowledged records", "[engine]") {
  QueueFixture fixture;
  RecordingSink sink;
  fixture.Push(&sink);
  fixture.Sync();
  fixture.Push(&sink);
  fixture.queue->Fail(internal::MakeError(ErrorReason::kPoisoned, "broken"));
  CHECK(sink.offsets == std::vector<int64_t>{0});
  CHECK(sink.reasons == std::vector<ErrorReason>{ErrorReason::kPoisoned});
  CHECK(fixture.queue->Delist());
}

TEST_CASE("SendQueue::Disown fails one producer's pending records and stops reporting to it",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink stays;
  {
    RecordingSink goes;
    fixture.Push(&goes);
    fixture.Push(&stays);
    fixture.Push(&goes);
    fixture.queue->Disown(&goes, internal::MakeError(ErrorReason::kTimedOut, "closed"));
    CHECK(goes.reasons == std::vector<ErrorReason>(2, ErrorReason::kTimedOut));
  }
  CHECK(stays.calls == 0);
  CHECK_FALSE(fixture.queue->Delist());  // the disowned records are still queued
  fixture.Sync();
  fixture.queue->Settle();
  CHECK(stays.offsets == std::vector<int64_t>{1});
  CHECK(fixture.queue->Delist());
}

TEST_CASE("appends succeed after a full disk rolls back the queued records of a closed producer",
          "[engine]") {
  QueueFixture fixture;
  RecordingSink goes;
  fixture.Push(&goes);
  fixture.queue->Disown(&goes, internal::MakeError(ErrorReason::kTimedOut, "closed"));
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  const auto large = Values(2, internal::Partition::kBulkBytes);
  CHECK(internal::IsDiskFull(fixture.Append(fixture.partition, large)));
  fixture.disk.Heal();
  fixture.queue->Settle();
  CHECK(fixture.Append(fixture.partition, Values(1)).ok());
}

TEST_CASE("each partition has its own send queue", "[engine]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  internal::SendQueues queues;
  queues.AddPartition();
  queues.AddPartition();
  SendQueue* const of_b = queues.Of(b.get(), 1);
  CHECK(queues.Of(a.get(), 0) != of_b);
  CHECK(queues.Of(b.get(), 1) == of_b);
}

}  // namespace
}  // namespace eventlog::test
