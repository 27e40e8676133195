// Options and help texts of stats, health, top, verify, dump, recover, maintain and bench, which
// operate on a whole log or its files.
#include <limits>

#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/health_command.h"

namespace eventlog::inline v1::cli {

void AddStats(CLI::App* app, Action* action) {
  static StatsCommand command;
  CLI::App* sub = AddLogCommand(app, "stats", "Summarize a log's topics, groups and disk usage",
                                "Works while another process has the log open.\n"
                                "Examples:\n"
                                "  eventlog stats shop\n"
                                "  eventlog stats shop --json",
                                RunStats, &command, action);
  AddJsonFlag(sub, &command.json);
}

void AddHealth(CLI::App* app, Action* action) {
  static RunnerCommand command;
  CLI::App* sub = AddLogCommand(
      app, "health", "Show which connector, view or streams application is stuck, and why",
      "Lists those of all processes, including outbox relays and inboxes. Exits with 1\n"
      "if one is stuck: it is retrying or has stopped, or no process runs it although\n"
      "records are waiting. Works while another process has the log open.\n"
      "Examples:\n"
      "  eventlog health shop\n"
      "  eventlog health shop billing --json",
      RunHealth, &command, action);
  sub->add_option("NAME", command.name, "Show only this one (default: all)")->check(NotEmpty());
  AddJsonFlag(sub, &command.json);
}

void AddTop(CLI::App* app, Action* action) {
  static TopCommand command;
  CLI::App* sub = AddLogCommand(
      app, "top", "Monitor append rates and consumer lag",
      "Lists the busiest topics, and the groups and queues with the highest lag, as\n"
      "far as they fit in the terminal. Rates are 10-second averages. \"caught up\"\n"
      "estimates when a group's lag will reach zero at the current rates; \"now\" means\n"
      "that the group can process its lag within 10 seconds. If the output is not a\n"
      "terminal, every update prints all rows. Press Ctrl-C to exit. Works while\n"
      "another process has the log open.\n"
      "Examples:\n"
      "  eventlog top shop\n"
      "  eventlog top shop -n 1\n"
      "  eventlog top shop -d 60 >>rates.txt",
      RunTop, &command, action);
  AddNumber(sub, "-d,--delay", &command.delay_seconds, "Seconds between updates (default: 1)",
            CLI::Range(0.1, 86400.0))
      ->type_name("S");
  AddNumber(sub, "-n,--iterations", &command.max_tables, "Exit after this many updates",
            CLI::Range(int64_t{1}, std::numeric_limits<int64_t>::max()).description(""))
      ->type_name("N");
}

void AddVerify(CLI::App* app, Action* action) {
  static VerifyCommand command;
  CLI::App* sub =
      AddLogCommand(app, "verify", "Check all files of a log for corruption",
                    "Only reads the files. Prints the file, byte range and offsets of each\n"
                    "corruption, and exits with 1 if it finds any. Bytes that a crash left\n"
                    "after the last data known to be durable are reported as an \"unproven\n"
                    "tail\" and do not count as corruption. If another process has the log\n"
                    "open, only data up to the last checkpoint is checked, and not the\n"
                    "journal or the ends of the partitions.\n"
                    "Examples:\n"
                    "  eventlog verify shop\n"
                    "  eventlog verify shop --json",
                    RunVerify, &command, action);
  AddJsonFlag(sub, &command.json);
  AddNoProgress(sub, &command.progress);
}

void AddDump(CLI::App* app, Action* action) {
  static DumpCommand command;
  CLI::App* sub =
      AddCommand(app, "dump", "Decode and print one file of a log",
                 "FILE is a segment (.log), an index, a journal file, the catalog or the\n"
                 "checkpoint. Leave it in the log directory, because decoding some files\n"
                 "requires other files of the log.\n"
                 "Examples:\n"
                 "  eventlog dump shop/segments/1-0/00000000000000000000.log --records\n"
                 "  eventlog dump shop/checkpoint",
                 RunDump, &command, action);
  sub->add_option("FILE", command.file, "File to decode")->required();
  sub->add_flag("--records", command.records, "Also print every record");
  AddNoProgress(sub, &command.progress);
}

void AddRecover(CLI::App* app, Action* action) {
  static RecoverCommand command;
  CLI::App* sub = AddLogCommand(
      app, "recover", "Recover a log and report the problems found and the repairs made",
      "Modes:\n"
      "  refuse    fail without changes if recovery finds corruption\n"
      "            (use `verify` to check older segments too)\n"
      "  truncate  truncate each corrupt partition at its first corruption, losing later records\n"
      "  skip      drop the corrupt records and keep later ones\n"
      "Copy the log directory before using truncate or skip.\n"
      "Examples:\n"
      "  eventlog recover shop --mode refuse\n"
      "  eventlog recover shop --mode skip",
      RunRecover, &command, action);
  AddWord(sub, "--mode", &command.mode, "How to handle corruption",
          {{"refuse", RecoveryMode::kRefuse},
           {"truncate", RecoveryMode::kTruncate},
           {"skip", RecoveryMode::kSkipDamaged}})
      ->required();
  AddNoProgress(sub, &command.progress);
}

void AddMaintain(CLI::App* app, Action* action) {
  static MaintainCommand command;
  CLI::App* sub = AddLogCommand(
      app, "maintain", "Run pending retention and compaction, and print the space freed",
      "While an application has the log open, this happens automatically.\n"
      "Examples:\n"
      "  eventlog maintain shop\n"
      "  eventlog maintain shop --compact",
      RunMaintain, &command, action);
  sub->add_flag("--compact", command.compact,
                "Fully compact all compacted topics, including the newest records and previously "
                "compacted segments");
  sub->add_flag("--trust-clock", command.trust_clock,
                "Count the time for which the log was closed immediately, even if the wall clock "
                "is the only evidence for it");
}

void AddBench(CLI::App* app, Action* action) {
  static BenchCommand command;
  CLI::App* sub = AddCommand(
      app, "bench", "Run a quick throughput and latency benchmark on this machine",
      "Creates a temporary log of a few hundred MB in a subdirectory of DIR, and deletes it\n"
      "afterwards.\n"
      "Examples:\n"
      "  eventlog bench\n"
      "  eventlog bench /var/lib --seconds 30 --json",
      RunBench, &command, action);
  sub->add_option("DIR", command.directory,
                  "Directory on the disk to measure (default: current directory)");
  AddNumber(sub, "--seconds", &command.seconds, "Approximate duration in seconds (default: 10)",
            CLI::Range(0.1, 3600.0))
      ->type_name("S");
  AddJsonFlag(sub, &command.json);
}

}  // namespace eventlog::inline v1::cli
