#include "consumer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "eventlog/status_macros.h"
#include "log.h"
#include "records.h"
#include "system.h"

namespace eventlog::python {
namespace {

// Commits a new group's initial positions. Otherwise a group that starts at the end would do so
// again after a restart and miss the records in between, and its lag would be unknown.
absl::Status CommitBeginning(Consumer* consumer) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, consumer->Committed());
  return committed.size() < consumer->Assignment().size() ? consumer->Commit() : absl::OkStatus();
}

IsolationLevel ToIsolation(bool read_committed) {
  return read_committed ? IsolationLevel::kReadCommitted : IsolationLevel::kReadUncommitted;
}

class Reader {
 public:
  Reader(OpenLog& open, const ConsumerOptions& options)
      : log_id_(options.group.empty() ? "" : open.log.cluster_id()) {
    Run([&]() -> absl::Status {
      EVENTLOG_ASSIGN_OR_RETURN(consumer_, open.log.NewConsumer(options));
      return options.group.empty() ? absl::OkStatus() : CommitBeginning(&consumer_);
    });
  }
  ~Reader() {
    if (ready_fd_ >= 0) CloseDescriptor(ready_fd_);
    const GilRelease release;  // closing notifies the log's owner, which may block
    consumer_ = Consumer();
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // Returns the next records without waiting, or none if everything was read. `batch` is the
  // caller's copy of the previous result, which is returned again if a Ctrl-C made the caller lose
  // it.
  nb::list Poll(nb::handle batch) {
    if (!last_.empty() && !last_.is(batch)) return last_;
    ConsumerRecords records;
    do {
      Run([&] {
        absl::Status polled = consumer_.Poll(absl::ZeroDuration(), &records);
        if (polled.ok() && !log_id_.empty()) TrackSkipped(records);
        return polled;
      });
    } while (records.empty() && !records.caught_up());
    last_ = ToList(records, log_id_, consumer_.GroupMetadata());
    return last_;
  }

  // Commits records of one poll, unless a Write has already committed them.
  void Commit(const std::vector<const ReadRecord*>& records) {
    std::vector<const ReadRecord*> lasts;
    std::vector<TopicPartitionOffset> offsets;
    for (std::size_t i = 0; i < records.size(); ++i) {
      const ReadRecord& record = *records[i];
      const bool is_last = i + 1 == records.size() || records[i + 1]->origin != record.origin;
      if (!is_last || record.is_committed()) continue;
      lasts.push_back(&record);
      offsets.push_back(record.next());
    }
    if (offsets.empty()) return;
    Run([&] { return consumer_.Commit(offsets); });
    for (const ReadRecord* const last : lasts) last->origin->committed = last->offset + 1;
  }

  void Seek(OffsetSpec to) {
    Run([&] { return consumer_.Seek(to); });
    last_ = nb::list();
  }

  // Resumes at stored offsets, and at the start of the other partitions.
  void Resume(const std::vector<TopicPartitionOffset>& offsets) {
    Run([&]() -> absl::Status {
      EVENTLOG_RETURN_IF_ERROR(consumer_.Seek(OffsetSpec::Earliest()));
      return consumer_.Seek(offsets);
    });
  }

  // Rewinds a partition, and reads nothing from it until Unpause.
  void PauseAt(const std::string& topic, int32_t index, int64_t offset) {
    const TopicPartition partition = {topic, index};
    Run([&]() -> absl::Status {
      EVENTLOG_RETURN_IF_ERROR(consumer_.Pause({&partition, 1}));
      return consumer_.Seek(partition, OffsetSpec::At(offset));
    });
  }

  void Unpause(const std::string& topic, int32_t index) {
    const TopicPartition partition = {topic, index};
    Run([&] { return consumer_.Resume({&partition, 1}); });
  }

  std::vector<TopicPartitionOffset> Positions() {
    return Run([&]() -> absl::StatusOr<std::vector<TopicPartitionOffset>> {
      std::vector<TopicPartitionOffset> positions;
      for (const TopicPartition& partition : consumer_.Assignment()) {
        EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, consumer_.Position(partition));
        positions.push_back({partition.topic, partition.partition, offset});
      }
      return positions;
    });
  }

  void CommitPositions() {
    Run([&] { return consumer_.Commit(); });
  }

  int64_t Lag() {
    return Run([&] { return consumer_.Lag(); });
  }

  // Returns a duplicate, because another thread may close the consumer while this one waits.
  int ReadyFd() {
    if (ready_fd_ < 0) ready_fd_ = DuplicateDescriptor(Run([&] { return consumer_.ReadyFd(); }));
    return ready_fd_;
  }

  void Close() {
    consumer_.Wakeup();  // leaves the descriptor readable
    Run([&] { return consumer_.Close(); });
  }

 private:
  // Transaction markers and aborted records after the last record would remain as lag, because only
  // records are committed. An empty poll means that all records are done, so it commits the rest.
  void TrackSkipped(const ConsumerRecords& records) {
    const auto is_past = [this](const TopicPartitionOffset& next) {
      return consumer_.Position({next.topic, next.partition}).value_or(0) > next.offset;
    };
    if (!records.empty() && !skips_offsets_) {
      const std::vector<TopicPartitionOffset> next = records.NextOffsets();
      skips_offsets_ = std::any_of(next.begin(), next.end(), is_past);
    } else if (records.empty() && skips_offsets_) {
      const auto done = consumer_.Committed();
      if (done.ok() && std::any_of(done->begin(), done->end(), is_past)) {
        consumer_.Commit().IgnoreError();  // the next empty poll retries
      }
    }
  }

  const std::string log_id_;
  Consumer consumer_;
  nb::list last_;               // the last result of Poll
  bool skips_offsets_ = false;  // a position has been ahead of the last record
  int ready_fd_ = -1;
};

}  // namespace

void BindConsumer(nb::module_& module) {
  using Topics = const std::vector<std::string>&;
  nb::class_<Reader>(module, "Consumer")
      .def_static(
          "read",
          [](OpenLog& open, Topics topics, OffsetSpec from, std::optional<OffsetSpec> until,
             bool read_committed) {
            return new Reader(open, {.topics = topics,
                                     .from = from,
                                     .until = until,
                                     .isolation_level = ToIsolation(read_committed)});
          },
          nb::arg(), nb::arg(), nb::arg(), nb::arg().none(), nb::arg(), nb::keep_alive<0, 1>())
      .def_static(
          "join",
          [](OpenLog& open, const std::string& group, Topics topics, bool at_end, bool share,
             bool read_committed) {
            return new Reader(open,
                              {.group = group,
                               .topics = topics,
                               .auto_offset_reset = at_end ? AutoOffsetReset::kStartAtLatest
                                                           : AutoOffsetReset::kStartAtEarliest,
                               .assignor = share ? Assignor::kUniform : Assignor::kExclusive,
                               .isolation_level = ToIsolation(read_committed)});
          },
          nb::keep_alive<0, 1>())
      .def_static(
          "for_sink",
          [](OpenLog& open, Topics topics) {
            return new Reader(open, {.topics = topics,
                                     .auto_offset_reset = AutoOffsetReset::kNone,
                                     .isolation_level = IsolationLevel::kReadCommitted});
          },
          nb::keep_alive<0, 1>())
      .def("positions", &Reader::Positions)
      .def("resume", &Reader::Resume)
      .def("pause_at", &Reader::PauseAt)
      .def("unpause", &Reader::Unpause)
      .def("poll", &Reader::Poll)
      .def("commit", &Reader::Commit)
      .def("commit_positions", &Reader::CommitPositions)
      .def("seek", &Reader::Seek)
      .def("lag", &Reader::Lag)
      .def("fileno", &Reader::ReadyFd)
      .def("close", &Reader::Close);
  module.def("is_committed", [](const ReadRecord& record) { return record.is_committed(); });
}

}  // namespace eventlog::python
