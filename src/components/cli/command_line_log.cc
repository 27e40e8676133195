// stats, top, verify, dump, recover and bench: commands about a whole log or its files.
#include <limits>
#include <map>

#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {

void AddStats(CLI::App* app, Action* action) {
  static StatsCommand command;
  CLI::App* sub = AddLogCommand(app, "stats", "Print what is in a log on one screen",
                                "Works beside a process that has the log open.\n"
                                "Examples:\n"
                                "  eventlog stats shop\n"
                                "  eventlog stats shop --json",
                                RunStats, &command, action);
  AddJsonFlag(sub, &command.json);
}

void AddTop(CLI::App* app, Action* action) {
  static TopCommand command;
  CLI::App* sub = AddLogCommand(
      app, "top", "Show every second what is written and how far the groups are behind",
      "The busiest topics come first, and the groups and queues that are furthest\n"
      "behind: as many as the window has room for. Rates are means of the last 10\n"
      "seconds. \"caught up\" says when a group will be if it and its topics go on like\n"
      "this; \"now\": it is behind by no more than it does in 10 seconds. Without a\n"
      "terminal everything is printed, one table after another. Ctrl-C ends it. Works\n"
      "beside a process that has the log open.\n"
      "Examples:\n"
      "  eventlog top shop\n"
      "  eventlog top shop -n 1\n"
      "  eventlog top shop -d 60 >>rates.txt",
      RunTop, &command, action);
  AddNumber(sub, "-d,--delay", &command.delay_seconds, "Seconds between two tables (default 1)",
            CLI::Range(0.1, 86400.0))
      ->type_name("S");
  AddNumber(sub, "-n,--iterations", &command.most_tables, "End after this many tables",
            CLI::Range(int64_t{1}, std::numeric_limits<int64_t>::max()).description(""))
      ->type_name("N");
}

void AddVerify(CLI::App* app, Action* action) {
  static VerifyCommand command;
  CLI::App* sub =
      AddLogCommand(app, "verify", "Check every byte of a log",
                    "Opens and changes nothing. Prints file, bytes and offsets of each\n"
                    "damage and exits with 1 when there is any. What a crash left behind\n"
                    "the proven end is an \"unproven tail\", no damage. Works beside a\n"
                    "process that has the log open: then it judges what the last checkpoint\n"
                    "covers, not the journal and the ends.\n"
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
      AddCommand(app, "dump", "Print what is in one of a log's files",
                 "The file is a segment (.log), an index, the journal, the catalog or the\n"
                 "checkpoint; leave it in its place, some are read with others beside it.\n"
                 "Examples:\n"
                 "  eventlog dump shop/segments/1-0/00000000000000000000.log --records\n"
                 "  eventlog dump shop/checkpoint",
                 RunDump, &command, action);
  sub->add_option("FILE", command.file, "The file")->required();
  sub->add_flag("--records", command.records, "Print every record too");
  AddNoProgress(sub, &command.progress);
}

void AddRecover(CLI::App* app, Action* action) {
  static RecoverCommand command;
  CLI::App* sub = AddLogCommand(
      app, "recover", "Open a log in a recovery mode and print what was found and done",
      "refuse    changes nothing when there is damage (`verify` finds that of old segments)\n"
      "truncate  cuts each damaged partition at its first damage: what follows is lost\n"
      "skip      leaves out what is damaged and keeps what follows\n"
      "Copy the log before the last two.\n"
      "Examples:\n"
      "  eventlog recover shop --mode refuse\n"
      "  eventlog recover shop --mode skip",
      RunRecover, &command, action);
  AddWord(sub, "--mode", &command.mode, "What to do about damage",
          {{"refuse", RecoveryMode::kRefuse},
           {"truncate", RecoveryMode::kTruncate},
           {"skip", RecoveryMode::kSkipDamaged}})
      ->required();
  AddNoProgress(sub, &command.progress);
}

void AddMaintain(CLI::App* app, Action* action) {
  static MaintainCommand command;
  CLI::App* sub = AddLogCommand(
      app, "maintain", "Delete and compact what is due, and print how much space that has freed",
      "An open log does this by itself.\n"
      "Examples:\n"
      "  eventlog maintain shop\n"
      "  eventlog maintain shop --compact",
      RunMaintain, &command, action);
  sub->add_flag("--compact", command.compact,
                "Compact everything in compacted topics, also the newest records and what was "
                "compacted before");
}

void AddBench(CLI::App* app, Action* action) {
  static BenchCommand command;
  CLI::App* sub = AddCommand(
      app, "bench", "Get a first impression of speed on this machine and disk",
      "Makes a log of its own in a directory in DIR and removes it afterwards; it takes some\n"
      "hundred MB for a moment.\n"
      "Examples:\n"
      "  eventlog bench\n"
      "  eventlog bench /var/lib --seconds 30 --json",
      RunBench, &command, action);
  sub->add_option("DIR", command.directory, "Whose disk to measure (default: the current one)");
  AddNumber(sub, "--seconds", &command.seconds, "About how long (default 10)",
            CLI::Range(0.1, 3600.0))
      ->type_name("S");
  AddJsonFlag(sub, &command.json);
}

}  // namespace eventlog::inline v1::cli
