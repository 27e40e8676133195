#include "remote/protocol/record_runs.h"

#include <memory>
#include <utility>

#include "base/error.h"
#include "client/share_consumer_state.h"

namespace eventlog::inline v1::remote {
namespace {

using internal::ConsumerRecordsAccess;
using internal::RecordsAccess;

absl::Status AddViews(std::string_view bytes, const internal::BatchSource* source,
                      std::vector<RecordView>* views) {
  while (!bytes.empty()) {
    internal::ByteReader reader(bytes);
    const int64_t offset = reader.ReadVarint();
    const int64_t timestamp_ms = reader.ReadVarint();
    if (!reader.ok()) return internal::Corrupt("the server's response", "a record is truncated");
    bytes.remove_prefix(bytes.size() - reader.remaining());
    internal::EncodedRecord record;
    EVENTLOG_RETURN_IF_ERROR(internal::DecodeRecord(&bytes, &record));
    views->push_back(RecordsAccess::MakeView(source, record, offset, timestamp_ms));
  }
  return absl::OkStatus();
}

}  // namespace

RecordRuns RunsOf(const ConsumerRecords& records) {
  RecordRuns all = {.revoked = {records.revoked().begin(), records.revoked().end()},
                    .caught_up = records.caught_up(),
                    .held_back = records.held_back()};
  const internal::BatchSource* last = nullptr;
  for (const RecordView& view : records) {
    const internal::BatchSource* const source = RecordsAccess::Source(view);
    if (std::exchange(last, source) != source) {
      const ShareHolder holder = source->hold == nullptr ? 0 : source->hold->At(0).holder;
      all.runs.push_back({*source->topic, source->partition, source->leader_epoch, holder});
    }
    std::string& bytes = all.runs.back().records;
    internal::WireWriter(&bytes).PutAll(view.offset(), RecordsAccess::TimestampMs(view));
    const ProducerRecord record = view;
    const std::size_t at = bytes.size();
    bytes.resize(at + internal::EncodedRecordBytes(record, 0, 0));
    internal::EncodeRecord(bytes.data() + at, record, 0, 0);
  }
  return all;
}

absl::Status Fill(RecordRuns runs, ConsumerRecords* records,
                  absl::FunctionRef<const internal::ShareHold*(ShareHolder)> hold_of) {
  ConsumerRecordsAccess::SetRevoked(records, std::move(runs.revoked));
  ConsumerRecordsAccess::SetHeldBack(records, runs.held_back);
  const auto kept = std::make_shared<const std::vector<RecordRun>>(std::move(runs.runs));
  internal::RecordPins* const pins = ConsumerRecordsAccess::pins(records);
  pins->Pin(kept);
  for (const RecordRun& run : *kept) {
    const internal::BatchSource* const source =
        pins->AddSource({{kept, &run.topic}, run.partition, run.leader_epoch, hold_of(run.holder)});
    absl::Status added = AddViews(run.records, source, ConsumerRecordsAccess::records(records));
    if (added.ok()) continue;
    records->Clear();
    return added;
  }
  ConsumerRecordsAccess::Finish(records, runs.caught_up);
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::remote
