#include "topic.h"

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "log.h"
#include "records.h"

namespace eventlog::python {
namespace {

int64_t Append(const Topic& topic, const Draft& draft) {
  return Run([&] { return topic.Append(draft.view()); }).offset;
}

// An item of Topic.extend. It is smaller than a Draft, because most have no headers.
struct Item {
  KeyAndValue contents;
  std::unique_ptr<const Draft> with_headers = {};

  ProducerRecord view() const {
    if (with_headers != nullptr) return with_headers->view();
    return {.key = contents.key.view(), .value = contents.value.view()};
  }
};

Item ToItem(nb::handle item) {
  if (!nb::isinstance<nb::tuple>(item)) return {{nb::none(), item}};
  const auto fields = nb::borrow<nb::tuple>(item);
  if (fields.size() == 2) return {{fields[0], fields[1]}};
  if (fields.size() != 3) {
    throw nb::value_error("a tuple must be a pair of key and value, or those two and headers");
  }
  const nb::object none = nb::none();
  return {{}, std::make_unique<Draft>(fields[1], fields[0], fields[2], none, none, none)};
}

std::size_t SizeOf(const ProducerRecord& record) {
  constexpr std::size_t kHeaderOverheadBytes = 10;
  std::size_t bytes = record.key.view().size() + record.value.view().size();
  for (const Header& header : record.headers) {
    bytes += header.key.size() + header.value.view().size() + kHeaderOverheadBytes;
  }
  return bytes;
}

// Splits the records into as many AppendAll calls as the size limit requires.
absl::Status AppendInParts(const Topic& topic, const std::vector<Item>& records,
                           std::vector<int64_t>* offsets) {
  constexpr std::size_t kPartBytes = 8 << 20;  // half of LogOptions::max_write_bytes
  constexpr std::size_t kOverheadBytes = 32;   // per record
  offsets->reserve(records.size());
  std::vector<ProducerRecord> part;
  part.reserve(std::min(records.size(), kPartBytes / kOverheadBytes));
  std::vector<RecordMetadata> stored;
  for (auto next = records.begin(); next != records.end(); part.clear()) {
    for (std::size_t bytes = 0; next != records.end() && bytes < kPartBytes; ++next) {
      bytes += SizeOf(part.emplace_back(next->view())) + kOverheadBytes;
    }
    EVENTLOG_RETURN_IF_ERROR(topic.AppendAll(part, &stored));
    for (const RecordMetadata& one : stored) offsets->push_back(one.offset);
  }
  return absl::OkStatus();
}

std::vector<int64_t> Extend(const Topic& topic, nb::handle items) {
  std::vector<Item> records;
  if (nb::isinstance<nb::list>(items)) records.reserve(nb::len(items));
  for (const nb::handle item : items) records.push_back(ToItem(item));
  std::vector<int64_t> offsets;
  Run([&] { return AppendInParts(topic, records, &offsets); });
  return offsets;
}

std::optional<ReadRecord> Latest(const Topic& topic, nb::handle key) {
  const Bytes bytes(key, "a key");
  // Not through Run, because the moves of a Record are a tenth of a cached lookup.
  absl::StatusOr<Record> record = Unlocked([&] { return topic.Latest(bytes.view()); });
  Check(record.status());
  if (!record->value.has_value()) return std::nullopt;
  auto origin = NewOrigin(topic.name(), record->partition);
  return std::optional<ReadRecord>(std::in_place, std::move(origin), *std::move(record));
}

int64_t Version(const Topic& topic, nb::handle key) {
  const Bytes bytes(key, "a key");
  const int64_t offset = Run([&] { return topic.Latest(bytes.view()); }).offset;
  return offset == kNoValue ? kNoRecord : offset;
}

nb::list History(const Topic& topic, nb::handle key, int64_t start) {
  const Bytes bytes(key, "a key");
  ConsumerRecords records;
  Run([&] { return topic.History(bytes.view(), start, &records); });
  return ToList(records);
}

// Returns the offset after the last record of each partition.
std::vector<int64_t> Ends(const Topic& topic) {
  std::vector<int64_t> ends;
  for (const auto& end : Run([&] { return topic.ListOffsets(OffsetSpec::Latest()); })) {
    ends.push_back(end.offset);
  }
  return ends;
}

void DeleteRecords(const Topic& topic, int32_t partition, int64_t before) {
  Run([&] { return topic.DeleteRecords(partition, before); });
}

using Sends = std::vector<std::pair<const Topic*, const Draft*>>;
using Results = std::vector<absl::StatusOr<RecordMetadata>>;

Results SendAndWait(Producer* producer, const Sends& sends) {
  Results results(sends.size());
  std::mutex mutex;
  std::condition_variable all_done;
  std::size_t left = sends.size();
  for (std::size_t i = 0; i < sends.size(); ++i) {
    const auto done = [&, i](const absl::StatusOr<RecordMetadata>& result) {
      const std::lock_guard lock(mutex);
      results[i] = result;
      if (--left == 0) all_done.notify_one();
    };
    const absl::Status sent = producer->Send(*sends[i].first, sends[i].second->view(), done);
    if (!sent.ok()) done(sent);
  }
  // The callbacks receive all errors. If the log is closing, they may run after Flush returns.
  producer->Flush().IgnoreError();
  std::unique_lock lock(mutex);
  all_done.wait(lock, [&] { return left == 0; });
  return results;
}

// Returns the offset or the exception of each record.
nb::list SendAll(Producer& producer, const Sends& sends) {
  nb::list list;
  for (const auto& result : Unlocked([&] { return SendAndWait(&producer, sends); })) {
    list.append(result.ok() ? nb::cast(result->offset) : ToException(result.status()));
  }
  return list;
}

}  // namespace

void BindTopic(nb::module_& module) {
  nb::class_<Topic>(module, "Topic")
      .def_prop_ro("partitions", &Topic::partitions)
      .def("append", Append)
      .def("ends", Ends)
      .def("delete_records", DeleteRecords)
      .def("extend", Extend, nb::arg().none())
      .def("latest", Latest, nb::arg().none())
      .def("version", Version, nb::arg().none())
      .def("history", History, nb::arg().none(), nb::arg());
  nb::class_<Producer>(module, "Producer")
      .def_static(
          "open", [](OpenLog& open) { return Check(open.log.NewProducer()); },
          nb::keep_alive<0, 1>())
      .def("send_all", SendAll);
}

}  // namespace eventlog::python
