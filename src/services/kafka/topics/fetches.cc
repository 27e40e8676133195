#include "kafka/topics/fetches.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "engine/call.h"
#include "kafka/protocol/batch.h"

namespace eventlog::inline v1::kafka {
namespace {

// Maximum bytes per read from a partition. It is small because each read also decompresses the
// batches.
constexpr int64_t kMaxReadBytes = 1 << 20;
constexpr int64_t kMaxFetchBytes = 16 << 20;  // caps the client's max_bytes
// A smaller batch costs less to copy than to send as a separate piece.
constexpr std::size_t kMinBorrowedBytes = 4 << 10;
// A smaller batch is cheap to read just to learn whether it fits into the response.
constexpr int64_t kLargeBatchBytes = 64 << 10;

// glibc returns free memory to the kernel once it exceeds twice the largest block freed so far
// (see mallopt(3)). With only read buffers, that happens so often that their page faults take up to
// a sixth of a fetch's time. So free one larger block, which is never touched.
void RaiseMallocThresholds() {
  void* volatile block = std::malloc(4 * kMaxReadBytes);
  std::free(block);
}

// Adds the batches to `records`, in Kafka's wire format. With `may_borrow`, their bodies are not
// copied, except those that would keep much larger decompressed records in memory.
void AddBatches(const std::vector<internal::StoredBatch>& batches, bool may_borrow,
                net::BufferPool* buffers, BytesInPieces* records) {
  const auto borrowed_body = [may_borrow](const internal::StoredBatch& batch) {
    const bool is_plain = internal::CodecOf(batch.header.attributes) == internal::Codec::kNone;
    const std::string_view body = BatchBody(batch);
    return may_borrow && is_plain && body.size() >= kMinBorrowedBytes ? body : std::string_view();
  };
  std::size_t copied_bytes = 0;
  for (const internal::StoredBatch& batch : batches) {
    copied_bytes += BatchBytes(batch) - borrowed_body(batch).size();
  }
  const std::shared_ptr<char[]> memory = buffers->Take(copied_bytes);
  char* begin = memory.get();
  char* end = begin;
  for (const internal::StoredBatch& batch : batches) {
    const std::string_view body = borrowed_body(batch);
    end = body.empty() ? StoreBatch(batch, end) : StoreWireHeader(batch, end);
    if (body.empty()) continue;
    // The header counts as borrowed too, so that a copy of both is contiguous.
    records->pieces.push_back({{std::exchange(begin, end), end}, memory, /*is_borrowed=*/true});
    records->pieces.push_back({body, batch.pin, /*is_borrowed=*/true});
  }
  if (begin != end) records->pieces.push_back({{begin, end}, memory});
}

absl::Status ReadUnaddressed(internal::Partition* partition, int64_t offset, int64_t max_bytes,
                             internal::FetchCursor* cursor,
                             std::vector<internal::StoredBatch>* batches) {
  absl::Status status = partition->Read(offset, std::max<int64_t>(max_bytes, 1), cursor, batches);
  for (auto batch = batches->begin(); batch != batches->end(); ++batch) {
    if (absl::Status kept = KeepOwnRecords(/*group=*/nullptr, &*batch); !kept.ok()) {
      batches->erase(batch, batches->end());
      return batches->empty() ? kept : absl::OkStatus();
    }
  }
  return status;
}

}  // namespace

// The state of a partition when a fetch started waiting on it.
struct Fetches::WatchedPartition {
  std::shared_ptr<internal::TopicState> topic;  // keeps `partition` alive
  internal::Partition* partition;
  int64_t offset = 0;
  int32_t leader_epoch = 0;

  bool HasChanged(bool only_committed) const {
    const int64_t end =
        only_committed ? partition->last_stable_offset() : partition->high_watermark();
    return end > offset || partition->leader_epoch() != leader_epoch ||
           partition->log_start_offset() > offset || !topic->CheckNotDeleted().ok();
  }
};

struct Fetches::Waiting {
  Exchange exchange;
  FetchRequest request;
  absl::Duration deadline;
  bool is_last_try = false;
  // The following fields are set while the fetch waits for records.
  std::vector<WatchedPartition> watched = {};
  std::unique_ptr<internal::WaitRegistration> registration = {};
  std::unique_ptr<net::Loop::Planned> timer = {};

  bool HasChanged() const {
    const bool only_committed = request.isolation_level == kReadCommitted;
    return std::any_of(
        watched.begin(), watched.end(),
        [only_committed](const WatchedPartition& each) { return each.HasChanged(only_committed); });
  }
};

Fetches::Fetches(internal::Engine* engine, TopicFinder* topics, net::Loop* loop,
                 internal::EventFd records_ready)
    : engine_(engine),
      topics_(topics),
      loop_(loop),
      records_ready_fd_(records_ready.fd()),
      records_ready_(std::move(records_ready)),
      watch_(loop->WhenReadable(records_ready_fd_, [this] { TryAll(); })) {
  if (!engine->options().memory) RaiseMallocThresholds();
}

void Fetches::Fetch(Exchange exchange, const FetchRequest& request) {
  const absl::Duration deadline =
      engine_->clock()->Monotonic() + absl::Milliseconds(std::max(request.max_wait_ms, 0));
  Try(std::make_shared<Waiting>(Waiting{std::move(exchange), request, deadline}));
}

FetchResponse EmptyResponseTo(const FetchRequest& request) {
  FetchResponse response;
  for (const auto& topic : request.topics) {
    auto& empty =
        response.topics.emplace_back(FetchResponse::Topic{topic.name, topic.topic_id, {}});
    for (const auto& partition : topic.partitions) empty.partitions.push_back({partition.index});
  }
  return response;
}

void Fetches::AnswerAllEmpty() {
  for (const auto& fetch : std::exchange(waiting_, {})) {
    fetch->exchange.Answer(EmptyResponseTo(fetch->request));
  }
}

void Fetches::Try(const std::shared_ptr<Waiting>& fetch) {
  if (engine_->options().memory) {
    Result result = Read(fetch->request);
    return Finish(fetch, std::move(result));
  }
  loop_->RunBlocking([this, fetch] {
    Result result = Read(fetch->request);
    loop_->Post(
        [this, fetch, result = std::move(result)]() mutable { Finish(fetch, std::move(result)); });
  });
}

void Fetches::Finish(const std::shared_ptr<Waiting>& fetch, Result result) {
  const bool is_enough =
      result.has_error || result.is_full || result.bytes >= fetch->request.min_bytes;
  if (is_enough || fetch->is_last_try) return fetch->exchange.Answer(std::move(result.response));
  const absl::Duration left = fetch->deadline - engine_->clock()->Monotonic();
  if (left <= absl::ZeroDuration()) return fetch->exchange.Answer(std::move(result.response));
  fetch->timer = loop_->After(left, [this, weak = std::weak_ptr<Waiting>(fetch)] {
    const auto late = weak.lock();
    // the fetch has already been woken up and is reading again
    if (late == nullptr || late->timer == nullptr) return;
    late->timer.reset();
    late->is_last_try = true;
    waiting_.remove(late);
    late->registration.reset();
    Try(late);
  });
  Wait(fetch);
}

void Fetches::Wait(const std::shared_ptr<Waiting>& fetch) {
  std::vector<internal::WaitSet*> sets = {engine_->notifier()->sleepers()};
  fetch->watched.clear();
  for (const auto& topic : fetch->request.topics) {
    const TopicFinder::Found found = topics_->Find(topic);
    if (found.topic == nullptr) continue;
    for (const auto& partition : topic.partitions) {
      const auto of = found.topic->FindPartition(partition.index);
      // The topic was recreated without this partition. Read again to report the error.
      if (!of.ok()) return Try(fetch);
      sets.push_back((*of)->waiters());
      fetch->watched.push_back({found.topic, *of, partition.fetch_offset, (*of)->leader_epoch()});
    }
  }
  fetch->registration =
      std::make_unique<internal::WaitRegistration>(&records_ready_, std::move(sets));
  waiting_.push_back(fetch);
  // Check again: records appended before we registered triggered no wakeup.
  if (fetch->request.min_bytes <= 1 && fetch->HasChanged()) records_ready_.Set();
}

void Fetches::TryAll() {
  records_ready_.Clear();
  const bool is_open = internal::Call(engine_).status().ok();
  for (const auto& fetch : std::exchange(waiting_, {})) {
    if (is_open && !fetch->HasChanged()) {  // the wakeup was for another fetch
      waiting_.push_back(fetch);
      continue;
    }
    fetch->registration.reset();
    fetch->timer.reset();
    Try(fetch);
  }
}

Fetches::Result Fetches::Read(const FetchRequest& request) {
  Result result;
  const internal::Call call(engine_);
  int64_t left = std::min<int64_t>(request.max_bytes, kMaxFetchBytes);
  for (const auto& topic : request.topics) {
    auto& answers =
        result.response.topics.emplace_back(FetchResponse::Topic{topic.name, topic.topic_id, {}});
    TopicFinder::Found found = topics_->Find(topic);
    if (!call.status().ok()) found = {nullptr, ErrorCode::kNotLeaderOrFollower};
    for (const auto& partition : topic.partitions) {
      FetchResponse::Partition& answer = answers.partitions.emplace_back();
      const Room room = {std::min<int64_t>(left, partition.max_bytes), result.bytes == 0,
                         request.min_bytes - result.bytes};
      const bool only_committed = request.isolation_level == kReadCommitted;
      if (ReadFrom(found, partition, room, only_committed, &answer)) result.is_full = true;
      const auto bytes = static_cast<int64_t>(answer.records.size());
      result.bytes += bytes;
      left -= bytes;
      result.has_error = result.has_error || answer.error_code != ErrorCode::kNone;
    }
  }
  return result;
}

bool Fetches::ReadFrom(const TopicFinder::Found& found, const FetchRequest::Partition& partition,
                       const Room& room, bool only_committed, FetchResponse::Partition* answer) {
  answer->index = partition.index;
  answer->error_code = found.Check(partition.index);
  if (answer->error_code != ErrorCode::kNone) return false;
  internal::Partition* const of = found.topic->partition(partition.index).get();
  // Read the last stable offset first, so that all records below it are already committed or
  // aborted when the records and the aborted transactions are read.
  answer->last_stable_offset = of->last_stable_offset();
  answer->high_watermark = of->high_watermark();
  const int64_t end = only_committed ? answer->last_stable_offset : INT64_MAX;
  answer->log_start_offset = of->log_start_offset();
  answer->error_code = CheckLeaderEpoch(*of, partition.current_leader_epoch);
  if (answer->error_code != ErrorCode::kNone) return false;
  internal::FetchCursor cursor;
  std::vector<internal::StoredBatch> batches;
  int64_t offset = partition.fetch_offset;
  int64_t bytes = 0;
  bool is_full = false;
  while (!is_full && room.Has(bytes, 1) && (offset < end || offset > answer->high_watermark)) {
    batches.clear();
    const int64_t left = std::min(room.bytes - bytes, kMaxReadBytes);
    const absl::Status status = ReadUnaddressed(of, offset, left, &cursor, &batches);
    // If valid records precede an error, return them and let the next fetch report the error.
    if (bytes == 0) answer->error_code = CodeOf(status);
    while (!batches.empty() && batches.back().header.base_offset >= end) batches.pop_back();
    if (batches.empty()) break;
    // Since the previous read, its last records may have been sealed or compacted into a larger
    // batch. Clients skip only the records below the fetch offset, so leave it to the next fetch.
    const internal::StoredBatch& first = batches.front();
    if (bytes > 0 && first.position >= 0 && first.header.base_offset < offset) break;
    const int64_t before = bytes;
    const auto has_no_room = [&room, &bytes](const internal::StoredBatch& batch) {
      const auto more = static_cast<int64_t>(BatchBytes(batch));
      if (!room.Has(bytes, more)) return true;
      bytes += more;
      return false;
    };
    const auto end_of_room = std::find_if(batches.begin(), batches.end(), has_no_room);
    is_full = end_of_room != batches.end();
    batches.erase(end_of_room, batches.end());
    if (batches.empty()) break;
    offset = batches.back().header.next_offset();
    // Borrow only the start of a response. A socket does not accept much more at once, and holding
    // many read buffers would make malloc return them to the kernel afterwards.
    const bool may_borrow = room.allow_oversized && before < kMaxReadBytes;
    AddBatches(batches, may_borrow, loop_->buffers(), &answer->records);
    // Do not read and verify the next batch if it is probably too large.
    const auto last = static_cast<int64_t>(BatchBytes(batches.back()));
    if (last >= kLargeBatchBytes && !room.Has(bytes, last) && bytes >= room.min_bytes) break;
  }
  if (!only_committed) return is_full;
  auto& aborted = answer->aborted_transactions.emplace();
  for (const auto& each : of->transactions().AbortedIn(partition.fetch_offset, offset)) {
    aborted.push_back({each.producer_id, each.first_offset});
  }
  std::sort(aborted.begin(), aborted.end(),
            [](const auto& a, const auto& b) { return a.first_offset < b.first_offset; });
  return is_full;
}

}  // namespace eventlog::inline v1::kafka
