#include "engine/send/guest_sends.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/error.h"
#include "engine/call.h"
#include "engine/topics/topic_state.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {
namespace {

// Maximum size of a request. It equals the lowest allowed value of max_write_bytes, so every owner
// accepts it. A larger record is sent in a request of its own.
constexpr std::size_t kRequestBytes = 64 << 10;
constexpr std::size_t kRequestParts = 128;

}  // namespace

absl::StatusOr<GuestSends::Pushed> GuestSends::Push(const TopicState& topic, int32_t partition,
                                                    const ProducerRecord& record,
                                                    SendQueue::Send* send) {
  MutexLock lock(&mutex_);
  if (queues_.empty() && !environment_.role->is_guest()) return Pushed::kNo;
  if (is_closed_) return ClosedError("the log");
  const Key key = {topic.id(), partition};
  auto queue = queues_.find(key);
  if (queue == queues_.end()) {
    EVENTLOG_ASSIGN_OR_RETURN(auto kept, environment_.topics->Find(*topic.name(), topic.id()));
    queue = queues_.emplace(key, Queue{std::move(kept), {}}).first;
  }
  Item& item = queue->second.items.emplace_back();
  item.send = std::move(*send);
  item.encoded.resize(EncodedRecordBytes(record, 0, 0));
  EncodeRecord(item.encoded.data(), record, 0, 0);
  std::string_view bytes = item.encoded;
  EncodedRecord copy;
  EVENTLOG_ASSERT(DecodeRecord(&bytes, &copy).ok());
  item.record = ToProducerRecord(copy);
  item.record.timestamp =
      absl::FromUnixMillis(TimestampMs(record, environment_.time->Now().wall_ms));
  item.record.partition = record.partition;
  item.record.expected_version = record.expected_version;
  item.record.expected_offset = record.expected_offset;
  item.is_alone = HasExpectation(record);
  queue->second.bytes += item.encoded.size();
  const bool is_full = std::cmp_greater_equal(queue->second.bytes, topic.batch_bytes());
  return is_full || topic.linger() <= absl::ZeroDuration() ? Pushed::kDue : Pushed::kLingers;
}

std::vector<GuestPart> GuestSends::Collect(std::vector<std::vector<ProducerRecord>>* records) {
  std::vector<GuestPart> parts;
  std::size_t bytes = 0;
  MutexLock lock(&mutex_);
  auto queue = queues_.lower_bound(next_);
  for (; parts.size() < std::min(queues_.size(), kRequestParts); ++queue) {
    if (queue == queues_.end()) queue = queues_.begin();
    next_ = queue->first;
    std::vector<ProducerRecord>& taken = records->emplace_back();
    for (const Item& item : queue->second.items) {
      const std::size_t more = MaxEncodedRecordBytes(item.record);
      if ((bytes > 0 && bytes + more > kRequestBytes) || (item.is_alone && !taken.empty())) break;
      bytes += more;
      taken.push_back(item.record);
      if (item.is_alone) break;
    }
    if (taken.empty()) break;
    parts.push_back({queue->second.topic.get(), queue->first.second, taken});
    ++next_.second;
  }
  return parts;
}

bool GuestSends::Run() {
  std::vector<std::vector<ProducerRecord>> records;
  std::vector<GuestPart> parts = Collect(&records);
  if (parts.empty()) return false;
  // Enter the log's gate directly instead of creating a Call. The destructor of Call would run the
  // observer callback, which must not run inside a scheduler task.
  absl::Status sent = environment_.gate->Enter();
  if (sent.ok()) {
    sent = environment_.role->sharing()->owner_client()->AppendParts(absl::MakeSpan(parts),
                                                                     /*wall_ms=*/0);
    environment_.gate->Leave();
  }
  MutexLock lock(&mutex_);
  for (const GuestPart& part : parts) Finish(part);
  if (!sent.ok()) {  // fail all queued records now: each later request would fail the same way
    for (auto& [key, queue] : queues_) {
      for (Item& item : queue.items) Report(&item, sent);
    }
    queues_.clear();
  }
  FlushResults();
  return !queues_.empty();
}

void GuestSends::Finish(const GuestPart& part) {
  const auto queue = queues_.find({part.topic->id(), part.partition});
  std::list<Item>& items = queue->second.items;
  const auto pop = [&](absl::StatusOr<RecordMetadata> result)
                       ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
                         Report(&items.front(), std::move(result));
                         queue->second.bytes -= items.front().encoded.size();
                         items.pop_front();
                       };
  for (const int64_t offset : part.offsets) {
    pop(MetadataOf(items.front().record, part.partition, offset, 0));
  }
  const std::optional<std::size_t> invalid = FailedIndex(part.status);
  const std::size_t left = part.records.size() - part.offsets.size();
  if (left > 1 && invalid.has_value() && *invalid < left) {  // resend the invalid record alone
    std::next(items.begin(), static_cast<std::ptrdiff_t>(*invalid))->is_alone = true;
  } else if (!part.status.ok()) {
    for (std::size_t i = 0; i < left; ++i) pop(part.status);
  }
  if (items.empty()) queues_.erase(queue);
}

void GuestSends::Disown(const SendSink* sink, const absl::Status& why) {
  MutexLock lock(&mutex_);
  for (auto& [key, queue] : queues_) {
    for (Item& item : queue.items) {
      if (item.send.sink == sink) Report(&item, why);
    }
  }
  FlushResults();
}

bool GuestSends::Close() {
  MutexLock lock(&mutex_);
  is_closed_ = true;
  return !queues_.empty();
}

void GuestSends::Report(Item* item, absl::StatusOr<RecordMetadata> result) {
  SendSink* const sink = std::exchange(item->send.sink, nullptr);
  if (sink == nullptr) return;
  if (sink != results_sink_) FlushResults();
  results_sink_ = sink;
  if (!result.ok()) result = OwnCopy(result.status());  // deep copy for another thread
  results_.push_back({std::move(item->send.done), item->send.bytes, item->send.flush_epoch,
                      /*min_in_sync=*/1, std::move(result)});
}

void GuestSends::FlushResults() {
  if (!results_.empty()) results_sink_->OnResolved(&results_);
}

}  // namespace eventlog::inline v1::internal
