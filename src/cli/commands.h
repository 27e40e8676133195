// The CLI commands. Each prints its results to `output` and returns the exit code. main.cc converts
// an error Status into a message and an exit code, and flushes `output`.
//
// Commands that change a log use the public API, and those that read records open it read-only.
// `stats`, `describe`, `verify` and the backup commands read the files without opening the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/output.h"
#include "eventlog/job_queue.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/options.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::cli {

struct TopicCommand {
  std::string directory = {};
  std::string name = {};  // The topic name. If it is empty, `topic describe` shows all topics.
  int32_t partitions = 0;
  std::vector<std::string> configs = {};  // topic configs, each as "key=value"
  bool force = false;                     // see AlterTopicOptions
  bool json = false;                      // whether `list` and `describe` print JSON
};
absl::StatusOr<int> RunTopicCreate(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicAlter(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicList(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicDescribe(const TopicCommand& command, Output* output);
absl::StatusOr<int> RunTopicDelete(const TopicCommand& command, Output* output);

struct DeleteRecordsCommand {
  std::string directory = {};
  std::string topic = {};
  std::optional<int32_t> partition = {};  // unset: all partitions
  std::string before = {};                // a position, parsed by ParseOffsetArg
};
absl::StatusOr<int> RunTopicDeleteRecords(const DeleteRecordsCommand& command, Output* output);

struct GroupCommand {
  std::string directory = {};
  std::string group = {};  // The group name. If it is empty, `group describe` shows all groups.
  bool json = false;       // whether `list` and `describe` print JSON
};
absl::StatusOr<int> RunGroupList(const GroupCommand& command, Output* output);
absl::StatusOr<int> RunGroupDescribe(const GroupCommand& command, Output* output);
absl::StatusOr<int> RunGroupDelete(const GroupCommand& command, Output* output);

struct GroupResetCommand {
  std::string directory = {};
  std::string group = {};
  std::string topic = {};
  std::optional<int32_t> partition = {};  // unset: all partitions
  std::string to = {};                    // a position, parsed by ParseOffsetArg
  bool dry_run = false;
  bool json = false;
};
absl::StatusOr<int> RunGroupReset(const GroupResetCommand& command, Output* output);
// Resets the offsets of a consumer group or a work queue.
absl::StatusOr<int> ResetOffsets(const GroupResetCommand& command, Output* output);

struct ReplicaStatusCommand {
  std::string directory = {};
  bool json = false;
};
absl::StatusOr<int> RunReplicaStatus(const ReplicaStatusCommand& command, Output* output);

// A request to a running replica.
struct ReplicaChangeCommand {
  std::string address = {};
  int32_t count = 0;        // for `min-in-sync`
  std::string member = {};  // for `remove`
  TlsOptions tls = {};
  bool insecure_plaintext = false;
};
absl::StatusOr<int> RunStepDown(const ReplicaChangeCommand& command, Output* output);
absl::StatusOr<int> RunMinInSync(const ReplicaChangeCommand& command, Output* output);
absl::StatusOr<int> RunRemoveReplica(const ReplicaChangeCommand& command, Output* output);
absl::StatusOr<int> RunForceLead(const ReplicaChangeCommand& command, Output* output);

struct QueueCommand {
  std::string directory = {};
  std::string queue = {};  // The queue name. If it is empty, `queue describe` shows all queues.
  bool json = false;       // whether `list` and `describe` print JSON
};
absl::StatusOr<int> RunQueueList(const QueueCommand& command, Output* output);
absl::StatusOr<int> RunQueueDescribe(const QueueCommand& command, Output* output);
absl::StatusOr<int> RunQueueReset(const GroupResetCommand& command, Output* output);

struct QueueRedriveCommand {
  std::string directory = {};
  std::string queue = {};
  std::string from = {};      // dead-letter topic; empty: "<queue>.dead-letters"
  bool is_connector = false;  // `queue` names a connector
};
// Appends dead-lettered records to their original topics again, and deletes the dead letters.
absl::StatusOr<int> RunQueueRedrive(const QueueRedriveCommand& command, Output* output);

struct JobCommand {
  std::string directory = {};
  std::string queue = {};
  std::string topic = {};              // empty: all topics in which the queue has state
  std::string id = {};                 // for `job` and `cancel`
  std::optional<JobState> state = {};  // this and the next two are for `jobs`; see JobFilter
  int32_t limit = 100;                 // per topic
  std::string after = {};
  bool dry_run = false;  // for `purge`
  bool json = false;
};
absl::StatusOr<int> RunQueueCount(const JobCommand& command, Output* output);
absl::StatusOr<int> RunQueueJobs(const JobCommand& command, Output* output);
absl::StatusOr<int> RunQueueJob(const JobCommand& command, Output* output);
absl::StatusOr<int> RunQueueCancel(const JobCommand& command, Output* output);
absl::StatusOr<int> RunQueuePurge(const JobCommand& command, Output* output);

struct DeadJobCommand {
  std::string directory = {};
  std::string queue = {};
  std::string from = {};  // dead-letter topic; empty: "<queue>.dead-letters"
  std::vector<std::string> ids = {};
  int32_t limit = 100;  // this and the next one are for `dead` without IDs
  std::string after = {};
  bool all = false;  // for `discard`
  bool json = false;
};
absl::StatusOr<int> RunQueueDead(const DeadJobCommand& command, Output* output);
absl::StatusOr<int> RunQueueRetry(const DeadJobCommand& command, Output* output);
absl::StatusOr<int> RunQueueDiscard(const DeadJobCommand& command, Output* output);

struct StatsCommand {
  std::string directory = {};
  bool json = false;
};
absl::StatusOr<int> RunStats(const StatsCommand& command, Output* output);

struct TopCommand {
  std::string directory = {};
  double delay_seconds = 1;
  // Number of screen updates after which to exit. If unset, runs until SIGINT or SIGTERM.
  std::optional<int64_t> max_tables = {};
};
absl::StatusOr<int> RunTop(const TopCommand& command, Output* output);

// Applies topic configs, given as "key=value" strings, to *options. Returns InvalidArgument for an
// invalid config, and names it in the message.
absl::Status SetConfigs(const std::vector<std::string>& configs, TopicOptions* options);

struct ProduceCommand {
  std::string directory = {};
  std::string topic = {};
  std::vector<std::string> files = {};  // empty: standard input
  bool json = false;                    // each line is a JSON record, see record_json.h
  bool from_archive = false;            // with `json`: the lines were written by the S3 sink
  // Splits each line into key and value. If it is empty, records have no key.
  std::string key_delimiter = {};
  bool empty_is_null = false;             // store an empty value as a tombstone
  std::vector<std::string> headers = {};  // "key=value", added to every record
  // Timestamp of records that do not specify their own. If empty, the time of the append.
  std::string timestamp = {};
  int32_t partition = kAnyPartition;  // for records that do not specify a partition
  bool print_offsets = false;
  std::vector<std::string> configs = {};
};
// Appends each line of the files, or of standard input if no files are given, as a record. Lines
// that can be read without blocking are batched into one append. If a line is rejected, all earlier
// lines are appended and no later ones. If a write to the log fails, the error names the first line
// that may not have been stored. With `print_offsets`, appending continues even if the output pipe
// is closed.
absl::StatusOr<int> RunProduce(const ProduceCommand& command, Output* output);

struct ConsumeCommand {
  std::string directory = {};
  std::vector<std::string> topics = {};
  std::optional<int32_t> partition = {};  // unset: all partitions
  // Start position (see ParseOffsetArg). If empty, the group's committed offset or the beginning.
  std::string from = {};
  // End position, exclusive (see ParseOffsetArg). If empty, the end of each partition.
  std::string until = {};
  std::optional<std::string> key = {};  // print only records with this key
  // Print only records that have all these headers (see RecordFilter).
  std::vector<std::string> headers = {};
  std::optional<int64_t> max_records = {};
  bool follow = false;
  IsolationLevel isolation_level = IsolationLevel::kReadCommitted;
  std::string group = {};
  std::string format = "%s\\n";
};
// Timeout of each Poll in `consume`. It limits how long the command takes to react to a signal.
inline constexpr absl::Duration kPollTimeout = absl::Milliseconds(200);
// Prints the records of the given topics. SIGINT and SIGTERM stop the command cleanly; with a
// group, the offsets of the printed records are committed. Without `follow`, an interrupted command
// fails, because its output is incomplete.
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

// How to reach the store of a continuous backup.
struct StoreArguments {
  std::string endpoint = {};
  std::string region = {};
  std::string key_file = {};
  bool virtual_host = false;
  std::string proxy = {};

  bool needs_s3() const {
    return !endpoint.empty() || !region.empty() || virtual_host || !proxy.empty();
  }
  bool empty() const { return !needs_s3() && key_file.empty(); }
};

struct BackupCommand {
  std::string directory = {};
  std::string target = {};  // the backup directory
  bool verify = false;      // see BackupOptions::verify
  bool force = false;       // see BackupOptions::force
  bool progress = true;
  // Only for a store:
  StoreArguments store = {};
  bool follow = false;
  std::string every = {};    // see ContinuousBackupOptions::interval; empty: the default
  std::string keep = {};     // likewise
  std::string metrics = {};  // the address to serve them on; empty: none
  bool allow_local_users = false;
};
absl::StatusOr<int> RunBackup(const BackupCommand& command, Output* output);
absl::StatusOr<int> RunStoreBackup(const BackupCommand& command, Output* output);

struct BackupInitCommand {
  std::string location = {};
  StoreArguments store = {};
};
absl::StatusOr<int> RunBackupInit(const BackupInitCommand& command, Output* output);

struct RestoreCommand {
  std::string backup = {};
  std::string directory = {};
  bool progress = true;
  bool if_missing = false;  // succeeds without a change if the log exists, or the store is new
  // Only for a store:
  StoreArguments store = {};
  std::string topic = {};      // see StoreRestoreOptions::topic
  bool salvage = false;        // see StoreRestoreOptions::salvage
  std::string retry_for = {};  // see StoreRestoreOptions::retry_period; empty: the default
  std::string at = {};         // a time; empty: the newest restore point
  bool resume = false;
};
absl::StatusOr<int> RunRestore(const RestoreCommand& command, Output* output);
absl::StatusOr<int> RunStoreRestore(const RestoreCommand& command, Output* output);
// Warns if this process runs as root, and has restored the log in `directory`.
void NoteRootOwnership(const std::string& directory);

struct BackupStatusCommand {
  std::string backup = {};
  std::string max_age = {};  // such as "26h"; empty: no limit
  bool json = false;
  // Only for a store:
  StoreArguments store = {};
  std::string log = {};         // the directory to compare it with; empty: none
  std::string max_behind = {};  // see StoreCheckOptions::max_lag; empty: the default
};
absl::StatusOr<int> RunBackupStatus(const BackupStatusCommand& command, Output* output);
absl::StatusOr<int> RunStoreStatus(const BackupStatusCommand& command, Output* output);

struct MaintainCommand {
  std::string directory = {};
  bool compact = false;  // fully compact all compacted topics, even if not due
  bool trust_clock = false;
};
// Runs pending retention and compaction, and prints the space freed.
absl::StatusOr<int> RunMaintain(const MaintainCommand& command, Output* output);

struct BenchCommand {
  std::string directory = ".";  // parent of the benchmark's temporary directory
  double seconds = 10;
  bool json = false;
};
// Runs the benchmark. On SIGINT or SIGTERM, deletes its temporary files and exits early.
absl::StatusOr<int> RunBench(const BenchCommand& command, Output* output);

struct ConsoleCommand {
  std::string directory = {};
  std::string listen = {};  // empty: a loopback port that depends on the log
  std::string url = {};     // public URL, if behind a proxy
  bool allow_local_users = false;
  bool shared = false;
};
// Serves the web console until SIGINT or SIGTERM, and then shuts down cleanly.
absl::StatusOr<int> RunConsole(const ConsoleCommand& command, Output* output);

struct MirrorCommand {
  std::string directory = {};
  KafkaMirrorOptions options = {};        // if options.name is empty, the directory name is used
  std::vector<std::string> configs = {};  // librdkafka properties, as "key=value"
  bool until_end = false;
  bool dry_run = false;
  bool progress = true;
};
// Copies the log to a Kafka cluster until SIGINT or SIGTERM, and then shuts down cleanly. With
// `until_end`, stops once it has copied the records that existed when it started.
absl::StatusOr<int> RunMirror(const MirrorCommand& command, Output* output);

struct HandOverCommand {
  MirrorCommand mirror = {};
  double timeout_seconds = 600;
  bool cancel = false;
};
// Permanently migrates the log to a Kafka cluster. It first copies the existing records, and during
// that step the application may still have the log open.
absl::StatusOr<int> RunHandOver(const HandOverCommand& command, Output* output);

struct ConnectCommand {
  std::string directory = {};
  std::string pipeline_file = {};
  std::string metrics = {};  // the address at which to serve them
  bool allow_local_users = false;
  bool check = false;
  int64_t max_record_bytes = LogOptions().max_record_bytes;
};
// Runs a pipeline file until SIGINT or SIGTERM.
absl::StatusOr<int> RunConnect(const ConnectCommand& command, Output* output);

struct OutboxSchemaCommand {
  bool is_postgres = false;
  std::string table = "eventlog_outbox";
};
absl::StatusOr<int> RunOutboxSchema(const OutboxSchemaCommand& command, Output* output);

struct ServeCommand {
  bool memory = false;
  bool shared = false;
  bool read_only = false;
  std::vector<std::string> topics = {};  // topics to create, each as "name:partitions"
  // First positional argument: the log directory, or with `memory`, the child command's name.
  std::string first = {};
  // Further positional arguments before --, which are part of the child command.
  std::vector<std::string> others = {};
  // Arguments after --, which are the rest of the child command.
  std::vector<std::string> words = {};
  std::vector<std::string> listen = {"127.0.0.1:0"};
  // The address to advertise to clients for each entry of `listen`, in the same order.
  std::vector<std::string> advertise = {};
  TlsOptions tls = {};
  bool insecure_plaintext = false;
  bool allow_local_users = false;
  int32_t num_partitions = 1;
  bool no_auto_create_topics = false;
  int64_t max_record_bytes = LogOptions().max_record_bytes;
  int64_t max_memory_bytes = int64_t{1} << 30;
  int32_t brokers = 1;  // with `memory`: number of brokers that clients see
  // With `memory`: the texts of BrokerSetup, each as "name=value", "name:password" or an ACL.
  std::vector<std::string> settings = {};
  std::vector<std::string> test_users = {};
  std::vector<std::string> acls = {};
  std::string users_file = {};  // one "name:password" per line
  std::vector<std::string> super_users = {};
  bool console = false;
  std::string console_url = {};
  // Topics that accept records over HTTP, each as "name" or "name:token_file".
  std::vector<std::string> http_topics = {};
  std::string pipeline_file = {};
  bool check = false;            // test the connectors' external systems instead of serving
  std::string replica_set = {};  // empty: the log is not replicated
  std::string replica_listen = {};
  std::string replica_advertise = {};
  std::string replica_ca = {};
  std::string coordinator = {};  // a URL
  std::string remote = {};       // the address for remote logs; empty: none
  std::string remote_ca = {};
  std::string remote_password_file = {};
};
absl::StatusOr<int> RunServe(const ServeCommand& command, Output* output);

}  // namespace eventlog::inline v1::cli
