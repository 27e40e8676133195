// Options and help texts of the `queue` subcommands.
#include <algorithm>

#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/queue_name.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr char kQueueName[] = "Share group, or the name of a Python or Django queue";

// Runs a command after replacing the name of its queue by the share group.
template <typename Command, absl::StatusOr<int> (*kRun)(const Command&, Output*),
          std::string Command::* kQueue = &Command::queue>
absl::StatusOr<int> WithGroup(const Command& named, Output* output) {
  Command command = named;
  EVENTLOG_ASSIGN_OR_RETURN(command.*kQueue, GroupOfQueue(named.directory, named.*kQueue));
  return kRun(command, output);
}

void AddQueueReset(CLI::App* queue, Action* action) {
  static GroupResetCommand command;
  CLI::App* sub = AddLogCommand(
      queue, "reset", "Move a queue to an offset, to redeliver or skip records",
      "All records from the --to position on are delivered, even if they were\n"
      "already processed. Earlier records are skipped.\n"
      "Examples:\n"
      "  eventlog queue reset shop mailer --topic orders --to beginning --dry-run\n"
      "  eventlog queue reset shop mailer --topic orders --to end",
      WithGroup<GroupResetCommand, RunQueueReset, &GroupResetCommand::group>, &command, action);
  sub->add_option("QUEUE", command.group, kQueueName)->required();
  AddResetOptions(sub, &command);
}

void AddRedrive(CLI::App* queue, Action* action) {
  static QueueRedriveCommand command;
  CLI::App* sub = AddLogCommand(
      queue, "redrive", "Append a queue's dead letters to their original topics again",
      "Each dead job becomes a new record at the end of its original partition, which only\n"
      "its own queue receives. The dead letters are then deleted. If one cannot be\n"
      "appended, for example because its topic was deleted, it is reported and kept, and the\n"
      "exit code is 1.\n"
      "Example:\n  eventlog queue redrive shop mailer",
      WithGroup<QueueRedriveCommand, RunQueueRedrive>, &command, action);
  sub->add_option("QUEUE", command.queue, kQueueName)->required();
  sub->add_option("--from", command.from,
                  "Dead-letter topic (default: the queue's group + .dead-letters)")
      ->type_name("T");
}

CLI::App* AddJobCommand(CLI::App* queue, const std::string& name, const std::string& description,
                        const std::string& footer,
                        absl::StatusOr<int> (*run)(const JobCommand&, Output*), JobCommand* command,
                        Action* action) {
  CLI::App* sub = AddLogCommand(queue, name, description, footer, run, command, action);
  sub->add_option("QUEUE", command->queue, kQueueName)->required();
  sub->add_option("--topic", command->topic,
                  "Use only this topic (default: all topics that the queue has used)")
      ->check(NotEmpty())
      ->type_name("T");
  return sub;
}

constexpr std::string_view kJobIdPrefix = "id:";  // see ProtectJobId

template <typename Ids>
CLI::Option* AddJobId(CLI::App* app, const std::string& name, Ids* id,
                      const std::string& description) {
  const auto without_prefix = [](const std::string& text) {
    return text.starts_with(kJobIdPrefix) ? text.substr(kJobIdPrefix.size()) : text;
  };
  return app->add_option(name, *id, description)->transform(without_prefix)->check(NotEmpty());
}

void AddJobReports(CLI::App* queue, Action* action) {
  static JobCommand command;
  CLI::App* count = AddJobCommand(queue, "count", "Count a queue's unfinished jobs by state",
                                  "Works while another process has the log open.\n"
                                  "Columns:\n"
                                  "  delayed  jobs that are not due yet, or wait for a retry\n"
                                  "  waiting  jobs that the next free worker can receive\n"
                                  "  running  jobs that a worker holds, or held when it died\n"
                                  "Example:\n  eventlog queue count shop mailer",
                                  WithGroup<JobCommand, RunQueueCount>, &command, action);
  AddJsonFlag(count, &command.json);
  CLI::App* jobs = AddJobCommand(queue, "jobs", "List a queue's unfinished jobs",
                                 "Works while another process has the log open.\n"
                                 "Example:\n  eventlog queue jobs shop mailer --state delayed",
                                 WithGroup<JobCommand, RunQueueJobs>, &command, action);
  AddWord<std::optional<JobState>, JobState>(jobs, "--state", &command.state,
                                             "List only jobs in this state",
                                             {{"delayed", JobState::kDelayed},
                                              {"waiting", JobState::kWaiting},
                                              {"running", JobState::kRunning}});
  AddNumber(jobs, "--limit", &command.limit, "Maximum number of jobs per topic (default: 100)",
            CLI::Range(1, 1'000'000))
      ->type_name("N");
  AddJobId(jobs, "--after", &command.after, "Continue the list after this job")->type_name("ID");
  AddJsonFlag(jobs, &command.json);
  CLI::App* job = AddJobCommand(queue, "job", "Show the state and the outcome of one job",
                                "Works while another process has the log open.\n"
                                "Example:\n  eventlog queue job shop mailer \"$id\"",
                                WithGroup<JobCommand, RunQueueJob>, &command, action);
  AddJobId(job, "ID", &command.id, "Job ID, as `queue jobs` prints it")->required();
  AddJsonFlag(job, &command.json);
}

void AddJobCancellation(CLI::App* queue, Action* action) {
  static JobCommand command;
  const std::string with_workers = "Workers may keep running if they use a shared log.\n";
  CLI::App* cancel =
      AddJobCommand(queue, "cancel", "Cancel a delayed or waiting job",
                    "The exit code is 1 if the job is running or has finished.\n" + with_workers +
                        "Example:\n  eventlog queue cancel shop mailer \"$id\"",
                    WithGroup<JobCommand, RunQueueCancel>, &command, action);
  AddJobId(cancel, "ID", &command.id, "Job ID, as `queue jobs` prints it")->required();
  CLI::App* purge =
      AddJobCommand(queue, "purge", "Cancel all delayed and waiting jobs",
                    "Running jobs continue, and other queues of the topic are not affected.\n" +
                        with_workers + "Example:\n  eventlog queue purge shop mailer --dry-run",
                    WithGroup<JobCommand, RunQueuePurge>, &command, action);
  purge->add_flag("--dry-run", command.dry_run, "Count the jobs without cancelling them");
  AddJsonFlag(purge, &command.json);
}

void AddDeadJobCommands(CLI::App* queue, Action* action) {
  static DeadJobCommand command;
  const auto add = [&](const std::string& name, const std::string& description,
                       const std::string& footer, auto run) {
    CLI::App* sub = AddLogCommand(queue, name, description, footer, run, &command, action);
    sub->add_option("QUEUE", command.queue, kQueueName)->required();
    sub->add_option("--from", command.from,
                    "Dead-letter topic (default: the queue's group + .dead-letters)")
        ->type_name("T");
    return sub;
  };
  CLI::App* dead = add("dead", "List a queue's dead jobs, or show some with their stack traces",
                       "Works while another process has the log open.\n"
                       "Examples:\n  eventlog queue dead shop mailer\n"
                       "  eventlog queue dead shop mailer \"$id\"",
                       WithGroup<DeadJobCommand, RunQueueDead>);
  AddJobId(dead, "ID", &command.ids, "Show only these jobs, in full");
  AddNumber(dead, "--limit", &command.limit, "Maximum number of jobs (default: 100)",
            CLI::Range(1, 1'000'000))
      ->type_name("N");
  AddJobId(dead, "--after", &command.after, "Continue the list after this job")->type_name("ID");
  AddJsonFlag(dead, &command.json);
  CLI::App* retry = add("retry", "Append some dead jobs to their original topics again",
                        "To retry all dead jobs, use `queue redrive`.\n"
                        "Example:\n  eventlog queue retry shop mailer \"$id\"",
                        WithGroup<DeadJobCommand, RunQueueRetry>);
  AddJobId(retry, "ID", &command.ids, "Job IDs, as `queue dead` prints them")->required();
  CLI::App* discard = add("discard", "Remove dead jobs without running them",
                          "Examples:\n  eventlog queue discard shop mailer \"$id\"\n"
                          "  eventlog queue discard shop mailer --all",
                          WithGroup<DeadJobCommand, RunQueueDiscard>);
  AddJobId(discard, "ID", &command.ids, "Job IDs, as `queue dead` prints them");
  discard->add_flag("--all", command.all, "Remove all dead jobs of the queue");
}

}  // namespace

std::string ProtectJobId(std::string_view word) {
  constexpr std::size_t kTopicIdLength = 22;
  const bool resembles_option = word.starts_with('-') && word.find('=') == std::string_view::npos &&
                                word.find('.') == kTopicIdLength &&
                                std::count(word.begin(), word.end(), '.') == 3;
  return std::string(resembles_option ? kJobIdPrefix : "").append(word);
}

void AddQueueCommands(CLI::App* app, Action* action) {
  CLI::App* queue =
      AddCommandGroup(app, "queue", "Inspect work queues, cancel jobs, or retry dead jobs",
                      "Examples:\n"
                      "  eventlog queue describe shop mailer\n"
                      "  eventlog queue redrive shop mailer\n"
                      "More: eventlog queue COMMAND --help");
  static QueueCommand command;
  const std::string in_use = "Works while another process has the log open.\n";
  CLI::App* list = AddLogCommand(queue, "list", "List the queues that have been used",
                                 in_use + "Example:\n  eventlog queue list shop", RunQueueList,
                                 &command, action);
  AddJsonFlag(list, &command.json);
  CLI::App* describe =
      AddLogCommand(queue, "describe", "Show the backlog of one queue or all queues",
                    in_use +
                        "Columns:\n"
                        "  waiting  records that have never been delivered\n"
                        "  held     records that a worker holds, or held when its process died\n"
                        "  failed   records that will be retried\n"
                        "Example:\n  eventlog queue describe shop mailer",
                    WithGroup<QueueCommand, RunQueueDescribe>, &command, action);
  describe->add_option("QUEUE", command.queue, std::string(kQueueName) + " (default: all)");
  AddJsonFlag(describe, &command.json);
  AddQueueReset(queue, action);
  AddRedrive(queue, action);
  AddJobReports(queue, action);
  AddJobCancellation(queue, action);
  AddDeadJobCommands(queue, action);
}

}  // namespace eventlog::inline v1::cli
