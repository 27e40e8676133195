// The options and help texts of backup, backup-init, backup-status and restore.
#include "backup/source.h"
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/open_store.h"
#include "cli/result.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

// An option that only a store has also selects the store, so that it is never ignored.
absl::StatusOr<int> RunAnyBackup(const BackupCommand& command, Output* output) {
  if (IsUrl(command.directory))
    return absl::InvalidArgumentError("the log's directory comes first");
  const bool is_store =
      IsStore(command.target) || command.follow || !command.store.empty() || !command.keep.empty();
  return (is_store ? RunStoreBackup : RunBackup)(command, output);
}

absl::StatusOr<int> RunAnyBackupStatus(const BackupStatusCommand& command, Output* output) {
  const bool is_store = IsStore(command.backup) || !command.store.empty() || !command.log.empty();
  return (is_store ? RunStoreStatus : RunBackupStatus)(command, output);
}

absl::StatusOr<int> RunAnyRestore(const RestoreCommand& command, Output* output) {
  if (IsUrl(command.directory)) return absl::InvalidArgumentError("the backup's URL comes first");
  const auto has_log = [](const std::string& directory) {
    return !IsUrl(directory) && internal::ReadSourceMetadata(FileSystem::Posix(), directory).ok();
  };
  if (command.if_missing && has_log(command.directory)) {
    return PrintReport(command.directory + " has a log: nothing to restore\n", output);
  }
  const bool is_plain = has_log(command.backup);
  if (is_plain && (!command.topic.empty() || command.salvage)) {
    return absl::InvalidArgumentError(
        "--topic and --salvage need the store of a continuous backup; make one with `eventlog "
        "backup " +
        command.backup + " STORE --keep 7d`");
  }
  const bool is_store = IsStore(command.backup) || !command.store.empty() || !command.at.empty() ||
                        command.resume || !command.topic.empty() || command.salvage ||
                        !command.retry_for.empty() ||
                        (command.if_missing && IsUnusedDirectory(command.backup));
  return (is_store ? RunStoreRestore : RunRestore)(command, output);
}

CLI::Option* AddText(CLI::App* app, const std::string& name, const std::string& type,
                     std::string* text, const std::string& description) {
  return app->add_option(name, *text, description)->type_name(type)->check(NotEmpty());
}

void AddStoreOptions(CLI::App* app, StoreArguments* store) {
  AddText(app, "--key-file", "FILE", &store->key_file, "File with the encryption key of the store");
  AddText(app, "--endpoint", "URL", &store->endpoint,
          "S3-compatible server (default: AWS_ENDPOINT_URL, then Amazon)");
  AddText(app, "--region", "NAME", &store->region,
          "S3 region (default: AWS_REGION, then us-east-1)");
  app->add_flag("--virtual-host", store->virtual_host,
                "Put the bucket into the host name of --endpoint");
  AddText(app, "--proxy", "URL", &store->proxy,
          "HTTP proxy for S3 (default: HTTPS_PROXY, only for Amazon)");
}

void AddBackup(CLI::App* app, Action* action) {
  static BackupCommand command;
  CLI::App* sub = AddLogCommand(
      app, "backup", "Make a consistent backup of a log, including its groups and queues",
      "Works while another process has the log open, and does not block it. The backup contains\n"
      "everything that was acknowledged before the command started. A previous backup in TARGET\n"
      "is replaced atomically, unless the log is corrupt or has lost records that are in that\n"
      "backup. Unchanged segments are reused; the active segment of a partition is copied again\n"
      "if it has grown. If TARGET is on the same file system as the log, rolled segments are\n"
      "hard-linked. Such a backup protects against operator errors, but not a disk failure.\n"
      "With --follow or an s3:// URL, TARGET is the store of a continuous backup, which can "
      "restore\n"
      "any time within --keep. The exit code is 3 if another backup has taken over the store.\n"
      "Examples:\n"
      "  eventlog backup shop /backup/shop\n"
      "  eventlog backup shop /backup/shop --verify\n"
      "  eventlog backup shop s3://bucket/shop --follow --keep 7d",
      RunAnyBackup, &command, action);
  sub->add_option("TARGET", command.target, "Backup directory, or s3://BUCKET/PREFIX")->required();
  sub->add_flag("--verify", command.verify,
                "Also verify the segments already in TARGET, and repair them from the log");
  sub->add_flag("--force", command.force,
                "Replace the previous backup even if it contains records that the log has lost");
  CLI::Option* follow = sub->add_flag("--follow", command.follow,
                                      "Upload changes continuously, until SIGINT or SIGTERM");
  AddText(sub, "--every", "DURATION", &command.every, "Time between restore points (default: 1s)")
      ->needs(follow);
  AddText(sub, "--keep", "DURATION", &command.keep,
          "How far back a store can restore (default: as before, or 7d)");
  AddText(sub, "--metrics", "HOST:PORT", &command.metrics, "Serve Prometheus metrics at /metrics")
      ->needs(follow);
  AddAllowLocalUsers(sub, &command.allow_local_users);
  AddStoreOptions(sub, &command.store);
  AddNoProgress(sub, &command.progress);
}

void AddBackupInit(CLI::App* app, Action* action) {
  static BackupInitCommand command;
  CLI::App* sub = AddCommand(
      app, "backup-init", "Declare that the store of a continuous backup is new",
      "Until the first backup, `restore --if-missing` then succeeds without restoring a log.\n"
      "Run it once, before the first deployment. It fails if the store is initialized or has a\n"
      "restore point. For an encrypted backup, pass its --key-file.\n"
      "Examples:\n"
      "  eventlog backup-init s3://bucket/shop",
      RunBackupInit, &command, action);
  sub->add_option("STORE", command.location, "Directory, or s3://BUCKET/PREFIX")->required();
  AddStoreOptions(sub, &command.store);
}

void AddBackupStatus(CLI::App* app, Action* action) {
  static BackupStatusCommand command;
  CLI::App* sub = AddCommand(
      app, "backup-status", "Print the time and age of a backup, for monitoring",
      "Exits with 1 if BACKUP is missing, is not a backup, or is older than --max-age.\n"
      "Reads only the metadata; `eventlog verify` checks the records.\n"
      "For a continuous backup, prints the restorable times. With --log, also exits with 1\n"
      "if the store lacks changes that are older than --max-behind.\n"
      "Examples:\n"
      "  eventlog backup-status /backup/shop\n"
      "  eventlog backup-status /backup/shop --max-age 26h --json\n"
      "  eventlog backup-status s3://bucket/shop --log shop --max-behind 60s",
      RunAnyBackupStatus, &command, action);
  sub->add_option("BACKUP", command.backup, "Backup directory, or s3://BUCKET/PREFIX")->required();
  AddText(sub, "--max-age", "DURATION", &command.max_age,
          "Maximum acceptable age, such as 90m or 26h");
  CLI::Option* log = AddText(sub, "--log", "DIR", &command.log, "Log to compare a store with");
  AddText(sub, "--max-behind", "DURATION", &command.max_behind,
          "Maximum acceptable lag (default: 60s)")
      ->needs(log);
  AddStoreOptions(sub, &command.store);
  AddJsonFlag(sub, &command.json);
}

void AddRestore(CLI::App* app, Action* action) {
  static RestoreCommand command;
  CLI::App* sub = AddCommand(
      app, "restore", "Verify a backup and copy it to a new log directory",
      "DIR must be missing or empty, and cannot be opened as a log until the restore completes.\n"
      "The backup is not modified. Run the command as the user that will open the log.\n"
      "To continue a continuous backup from the restored log, pass --resume; omit it in a drill.\n"
      "With --topic, DIR is a stopped log, which receives that topic with its groups and queues.\n"
      "Examples:\n"
      "  eventlog restore /backup/shop shop\n"
      "  eventlog restore s3://bucket/shop shop --at 2026-12-26T14:05:00Z --resume\n"
      "  eventlog restore s3://bucket/shop shop --topic orders",
      RunAnyRestore, &command, action);
  sub->add_option("BACKUP", command.backup, "Backup directory, or s3://BUCKET/PREFIX")->required();
  sub->add_option("DIR", command.directory, "Directory for the restored log")->required();
  AddText(sub, "--at", "TIME", &command.at,
          "Time to restore, such as 2026-12-26T16:05:00+02:00 (default: the newest)");
  CLI::Option* resume =
      sub->add_flag("--resume", command.resume,
                    "Fence the running backup, and let only the restored log continue it");
  CLI::Option* if_missing = sub->add_flag(
      "--if-missing", command.if_missing,
      "Do nothing and exit with 0 if DIR has a log, or the store is new (see backup-init)");
  AddText(sub, "--topic", "NAME", &command.topic,
          "Add only this topic to the log in DIR, which lacks it")
      ->excludes(resume)
      ->excludes(if_missing);
  sub->add_flag("--salvage", command.salvage,
                "Leave out the records of missing and corrupt objects, and print their offsets");
  AddText(sub, "--retry-for", "DURATION", &command.retry_for,
          "How long to retry while the store is unavailable (default: 5m; at most 10s before its "
          "first response)");
  AddStoreOptions(sub, &command.store);
  AddNoProgress(sub, &command.progress);
}

}  // namespace

void AddBackupCommands(CLI::App* app, Action* action) {
  AddBackup(app, action);
  AddBackupInit(app, action);
  AddBackupStatus(app, action);
  AddRestore(app, action);
}

}  // namespace eventlog::inline v1::cli
