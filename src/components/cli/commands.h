// The commands of the tool. Each prints its results to `output` and returns the exit code. main.cc
// turns a Status into a message and an exit code, and flushes `output`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/output.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/options.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::cli {

struct TopicCommand {
  std::string directory = {};
  std::string name = {};  // of `describe`: empty for all topics
  int32_t partitions = 0;
  std::vector<std::string> configs = {};  // "key=value"
  bool json = false;                      // of `list` and `describe`
};
absl::StatusOr<int> RunTopicCreate(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicAlter(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicList(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicDescribe(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicDelete(const TopicCommand& command, Output* output);

struct DeleteRecordsCommand {
  std::string directory = {};
  std::string topic = {};
  std::optional<int32_t> partition = {};  // unset: all of them
  std::string before = {};                // a place
};
absl::StatusOr<int> RunTopicDeleteRecords(const DeleteRecordsCommand& command, Output* output);

struct GroupCommand {
  std::string directory = {};
  std::string group = {};  // of `describe`: empty for all groups
  bool json = false;       // of `list` and `describe`
};
absl::StatusOr<int> RunGroupList(const GroupCommand& command, Output* output);
absl::StatusOr<int> RunGroupDescribe(const GroupCommand& command, Output* output);
absl::StatusOr<int> RunGroupDelete(const GroupCommand& command, Output* output);

struct GroupResetCommand {
  std::string directory = {};
  std::string group = {};
  std::string topic = {};
  std::optional<int32_t> partition = {};  // unset: all of them
  std::string to = {};                    // a place
  bool dry_run = false;
  bool json = false;
};
absl::StatusOr<int> RunGroupReset(const GroupResetCommand& command, Output* output);
// Moves a group or a work queue.
absl::StatusOr<int> ResetOffsets(const GroupResetCommand& command, Output* output);

struct ReplicaStatusCommand {
  std::string directory = {};
  bool json = false;
};
absl::StatusOr<int> RunReplicaStatus(const ReplicaStatusCommand& command, Output* output);

struct QueueCommand {
  std::string directory = {};
  std::string queue = {};  // of `describe`: empty for all queues
  bool json = false;       // of `list` and `describe`
};
absl::StatusOr<int> RunQueueList(const QueueCommand& command, Output* output);
absl::StatusOr<int> RunQueueDescribe(const QueueCommand& command, Output* output);
absl::StatusOr<int> RunQueueReset(const GroupResetCommand& command, Output* output);

struct QueueRedriveCommand {
  std::string directory = {};
  std::string queue = {};
  std::string from = {};  // the topic with the dead letters; empty: the queue's default
};
// Appends the records again that were set aside, and deletes their dead letters.
absl::StatusOr<int> RunQueueRedrive(const QueueRedriveCommand& command, Output* output);

struct StatsCommand {
  std::string directory = {};
  bool json = false;
};
absl::StatusOr<int> RunStats(const StatsCommand& command, Output* output);

struct TopCommand {
  std::string directory = {};
  double delay_seconds = 1;
  std::optional<int64_t> most_tables = {};  // unset: until SIGINT or SIGTERM ends it, cleanly
};
absl::StatusOr<int> RunTop(const TopCommand& command, Output* output);

// Sets configs from "key=value" texts. InvalidArgument: the message names the invalid one.
absl::Status SetConfigs(const std::vector<std::string>& configs, TopicOptions* options);

struct ProduceCommand {
  std::string directory = {};
  std::string topic = {};
  std::vector<std::string> files = {};    // none: standard input
  bool json = false;                      // each line is a record, see record_json.h
  bool from_archive = false;              // with `json`: the lines were written by the S3 sink
  std::string key_delimiter = {};         // empty: records have no key
  bool empty_is_null = false;             // an empty value makes a tombstone
  std::vector<std::string> headers = {};  // "key=value", for every record
  std::string timestamp = {};             // for records without one; empty: the time of the append
  int32_t partition = kAnyPartition;      // for records without one
  bool print_offsets = false;
  std::vector<std::string> configs = {};
};
// Each line of the files, or of standard input when there are none, becomes a record. Lines that
// are available together are appended together. When a line is refused, all lines before it are
// appended and none after it. When the log fails, the error names the line from which on some may
// be missing. When nobody reads the offsets that it prints, it goes on appending.
absl::StatusOr<int> RunProduce(const ProduceCommand& command, Output* output);

struct ConsumeCommand {
  std::string directory = {};
  std::vector<std::string> topics = {};
  std::optional<int32_t> partition = {};  // unset: all of them
  std::string from = {};                  // a place; empty: the group's, or the beginning
  std::string until = {};                 // a place; empty: the end
  std::optional<std::string> key = {};    // only records with this one
  std::vector<std::string> headers = {};  // only records with all of these, see RecordFilter
  std::optional<int64_t> max_records = {};
  bool follow = false;
  IsolationLevel isolation_level = IsolationLevel::kReadUncommitted;
  std::string group = {};
  std::string format = "%s\\n";
};
// How long it waits for records at once: a signal ends it by then.
inline constexpr absl::Duration kPollTimeout = absl::Milliseconds(200);
// SIGINT and SIGTERM end it cleanly: what was printed is committed. Without `follow` it fails then,
// because something is missing.
absl::StatusOr<int> RunConsume(const ConsumeCommand& command, Output* output);

struct VerifyCommand {
  std::string directory = {};
  bool json = false;
  bool progress = true;
};
absl::StatusOr<int> RunVerify(const VerifyCommand& command, Output* output);

struct DumpCommand {
  std::string file = {};
  bool records = false;
  bool progress = true;
};
absl::StatusOr<int> RunDump(const DumpCommand& command, Output* output);

struct RecoverCommand {
  std::string directory = {};
  RecoveryMode mode = RecoveryMode::kRefuse;
  bool progress = true;
};
absl::StatusOr<int> RunRecover(const RecoverCommand& command, Output* output);

struct BackupCommand {
  std::string directory = {};
  std::string target = {};  // receives the backup
  bool verify = false;      // as in BackupOptions
  bool force = false;       // likewise
  bool progress = true;
};
absl::StatusOr<int> RunBackup(const BackupCommand& command, Output* output);

struct RestoreCommand {
  std::string backup = {};
  std::string directory = {};
  bool progress = true;
};
absl::StatusOr<int> RunRestore(const RestoreCommand& command, Output* output);

struct BackupStatusCommand {
  std::string backup = {};
  std::string max_age = {};  // such as "26h"; empty: no limit
  bool json = false;
};
absl::StatusOr<int> RunBackupStatus(const BackupStatusCommand& command, Output* output);

struct MaintainCommand {
  std::string directory = {};
  bool compact = false;  // everything in compacted topics, whether it is due or not
};
// Deletes and compacts what is due, and prints how much space that has freed.
absl::StatusOr<int> RunMaintain(const MaintainCommand& command, Output* output);

struct BenchCommand {
  std::string directory = ".";  // gets a directory for the measurements, which is removed again
  double seconds = 10;
  bool json = false;
};
// SIGINT and SIGTERM end it early, and cleanly.
absl::StatusOr<int> RunBench(const BenchCommand& command, Output* output);

struct ConsoleCommand {
  std::string directory = {};
  std::string listen = "127.0.0.1:0";
  std::string url = {};  // of a proxy
};
// Shows the log in a browser until SIGINT or SIGTERM ends it, cleanly.
absl::StatusOr<int> RunConsole(const ConsoleCommand& command, Output* output);

struct MirrorCommand {
  std::string directory = {};
  KafkaMirrorOptions options = {};        // name: empty for that of the directory
  std::vector<std::string> configs = {};  // "key=value", of librdkafka
  bool until_end = false;
  bool dry_run = false;
  bool progress = true;
};
// Runs until SIGINT or SIGTERM ends it, cleanly, or until the cluster has what was there at first.
absl::StatusOr<int> RunMirror(const MirrorCommand& command, Output* output);

struct HandOverCommand {
  MirrorCommand mirror = {};
  double timeout_seconds = 600;
  bool cancel = false;
};
// First copies what is there, beside the program that has the log open.
absl::StatusOr<int> RunHandOver(const HandOverCommand& command, Output* output);

struct ServeCommand {
  bool memory = false;
  bool read_only = false;
  std::vector<std::string> topics = {};  // "name:partitions"
  std::string first = {};                // the directory, or the first word of the command
  std::vector<std::string> others = {};  // words of the command before --
  std::vector<std::string> words = {};   // and behind
  std::vector<std::string> listen = {"127.0.0.1:0"};
  std::vector<std::string> advertise = {};  // for the first of these addresses, the second, ...
  TlsOptions tls = {};
  bool insecure_plaintext = false;
  int32_t num_partitions = 1;
  int32_t brokers = 1;          // that clients see, with `memory`
  std::string users_file = {};  // "name:password" in each line
  std::vector<std::string> super_users = {};
  bool console = false;
  std::string console_url = {};
  std::vector<std::string> http_topics = {};  // "name:token_file"
  std::string pipeline_file = {};
  bool check = false;  // of the pipeline's other ends, in place of serving
};
absl::StatusOr<int> RunServe(const ServeCommand& command, Output* output);

}  // namespace eventlog::inline v1::cli
