// The options and help texts of backup, backup-status and restore.
#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {
namespace {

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
      "Examples:\n"
      "  eventlog backup shop /backup/shop\n"
      "  eventlog backup shop /backup/shop --verify",
      RunBackup, &command, action);
  sub->add_option("TARGET", command.target, "Backup directory to create or update")->required();
  sub->add_flag("--verify", command.verify,
                "Also verify the segments already in TARGET, and repair them from the log");
  sub->add_flag("--force", command.force,
                "Replace the previous backup even if it contains records that the log has lost");
  AddNoProgress(sub, &command.progress);
}

void AddBackupStatus(CLI::App* app, Action* action) {
  static BackupStatusCommand command;
  CLI::App* sub =
      AddCommand(app, "backup-status", "Print the time and age of a backup, for monitoring",
                 "Exits with 1 if BACKUP is missing, is not a backup, or is older than --max-age.\n"
                 "Reads only the metadata; `eventlog verify` checks the records.\n"
                 "Examples:\n"
                 "  eventlog backup-status /backup/shop\n"
                 "  eventlog backup-status /backup/shop --max-age 26h --json",
                 RunBackupStatus, &command, action);
  sub->add_option("BACKUP", command.backup, "Backup directory")->required();
  sub->add_option("--max-age", command.max_age, "Maximum acceptable age, such as 90m or 26h")
      ->type_name("DURATION")
      ->check(NotEmpty());
  AddJsonFlag(sub, &command.json);
}

void AddRestore(CLI::App* app, Action* action) {
  static RestoreCommand command;
  CLI::App* sub = AddCommand(
      app, "restore", "Verify a backup and copy it to a new log directory",
      "DIR must be missing or empty, and cannot be opened as a log until the restore completes.\n"
      "The backup is not modified. Run the command as the user that will open the log.\n"
      "Examples:\n"
      "  eventlog restore /backup/shop shop",
      RunRestore, &command, action);
  sub->add_option("BACKUP", command.backup, "Backup directory")->required();
  sub->add_option("DIR", command.directory, "Directory for the restored log")->required();
  AddNoProgress(sub, &command.progress);
}

}  // namespace

void AddBackupCommands(CLI::App* app, Action* action) {
  AddBackup(app, action);
  AddBackupStatus(app, action);
  AddRestore(app, action);
}

}  // namespace eventlog::inline v1::cli
