// One run of the public_api target. The input bytes drive a log on an in-memory disk through the
// public API, and a LogModel tracks the expected contents. Each operation reads one byte for its
// type and a few for its arguments. After the end of the input, all bytes read as zero.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "system/fuzz/log_model.h"

namespace eventlog::test {

class LogSession {
 public:
  explicit LogSession(std::string_view input);
  ~LogSession();

  // Executes the whole input and then verifies the log. Returns the number of appended records.
  int Run();

 private:
  // A consumer and its expected state.
  struct Reader {
    Consumer consumer;
    std::string group = {};
    std::vector<std::string> topics = {};
    std::map<PartitionKey, int64_t> positions = {};
    std::set<PartitionKey> paused = {};
    ConsumerRecords records = {};
  };
  // Makes the generated IDs deterministic.
  class CountingRandom final : public Random {
   public:
    void Fill(absl::Span<char> bytes) override;

   private:
    uint64_t next_ = 0;
  };

  // --- the input
  unsigned Byte();
  unsigned Below(unsigned limit) { return Byte() % limit; }
  std::string AnyName() { return {"abc"[Below(3)]}; }
  PartitionKey AnyPartition();  // a partition of the model; the name is empty if it has no topic
  ModelRecord AnyRecord();

  // --- the log (log_session.cc)
  void Operate();
  // Returns true if the call succeeded, or false after a simulated crash. Aborts on other errors.
  bool Acknowledged(const absl::Status& status);
  void RequireReason(const absl::Status& status, ErrorReason reason);
  void Open();
  void Restart();
  void ArmCrash();
  void Crash(bool power);
  void Recover();
  void FollowRetention();
  FoundLog ReadContents();
  void VerifyContents(LogModel::Loss loss);
  void Append();
  void AppendAll();
  void Write();
  void Send();
  void CreateTopic();
  void AlterTopic();
  void DeleteTopic();
  void DeleteRecords();
  void AlterOffsets();
  void DeleteGroup();
  void Maintain();
  const Topic& TopicOf(const PartitionKey& place) { return topics_.at(place.first); }
  std::vector<std::pair<PartitionKey, ModelRecord>> AnyRecords(unsigned count);
  TopicOptions OptionsFrom(unsigned bits, ModelTopic* model) const;

  // --- consumers (log_session_readers.cc)
  Reader* AnyReader();
  void NewReader();
  void Start(Reader* reader, const PartitionKey& place);
  void Poll();
  void CheckPolled(Reader* reader);
  void Commit();
  void CommitSome();
  void Seek();
  void Pause();
  void CloseReader();
  void CheckOffsets();
  void EndReadersOf(const std::string& topic);
  // Returns the offset that the spec should resolve to, or nullopt if it should fail.
  std::optional<int64_t> Resolve(const PartitionKey& place, unsigned kind, int64_t value,
                                 const std::string& group) const;
  static OffsetSpec SpecOf(unsigned kind, int64_t value);

  std::string_view input_;
  ManualClock clock_;
  CountingRandom random_;
  MemoryFileSystem disk_;
  FaultFileSystem faults_;
  LogModel model_;
  Log log_;
  Producer producer_;
  std::map<std::string, Topic> topics_;
  std::vector<Reader> readers_;
  unsigned next_id_ = 0;
  std::size_t bytes_left_ = 256 << 10;  // limits the size of values, to keep runs fast
  int openings_left_ = 6;               // also keeps runs fast
  int appended_ = 0;

  int calls_left_ = -1;          // file system calls until a crash; negative: none is armed
  std::vector<int> next_calls_;  // the same for further crashes during recovery
  bool power_ = false;
  bool crashed_ = false;
};

}  // namespace eventlog::test
