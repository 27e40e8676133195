// Options and help texts of the `replica` subcommands.
#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {
namespace {

#ifdef EVENTLOG_HAS_KAFKA
void AddReplicaChanges(CLI::App* replica, Action* action) {
  static ReplicaChangeCommand command;
  const auto add = [&](const std::string& name, const std::string& description,
                       const std::string& footer, auto run) {
    CLI::App* sub = AddCommand(replica, name, description, footer, run, &command, action);
    sub->add_option("ADDRESS", command.address, "The --replica-listen address of a running member")
        ->required();
    sub->add_option("--tls-certificate", command.tls.certificate_file, "Certificate of a member")
        ->type_name("FILE");
    sub->add_option("--tls-key", command.tls.private_key_file, "Private key of --tls-certificate")
        ->type_name("FILE");
    sub->add_option("--replica-ca", command.tls.ca_file, "CA certificate of the members")
        ->type_name("FILE");
    sub->add_flag("--insecure-plaintext", command.insecure_plaintext,
                  "Connect to a non-local address without TLS");
    return sub;
  };
  add("step-down", "Make the leader hand over to an in-sync follower",
      "Example:\n  eventlog replica step-down 127.0.0.1:7000", RunStepDown);
  CLI::App* minimum = add(
      "min-in-sync", "Change the number of in-sync replicas that writes require",
      "It becomes 2 whenever three are in sync. With 1, the loss of the leader's disk can lose\n"
      "acknowledged records.\n"
      "Example:\n  eventlog replica min-in-sync 127.0.0.1:7000 1",
      RunMinInSync);
  AddNumber(minimum, "COUNT", &command.count, "The new minimum", kNotNegative)->required();
  add("remove", "Forget a member that has stopped for good",
      "Its directory can never rejoin. A new member at the same address needs no removal.\n"
      "Example:\n  eventlog replica remove 127.0.0.1:7000 127.0.0.1:7002",
      RunRemoveReplica)
      ->add_option("MEMBER", command.member, "Its name, as `replica status` prints it")
      ->required();
  add("force-lead", "Make a member the leader after all in-sync replicas are lost",
      "The records that only they had are lost too. Refuses if there is a leader, or if a more\n"
      "complete member can be reached.\n"
      "Example:\n  eventlog replica force-lead 127.0.0.1:7001",
      RunForceLead);
}
#endif

}  // namespace

void AddReplicaCommands(CLI::App* app, Action* action) {
  CLI::App* replica = AddCommandGroup(app, "replica", "Inspect and operate a replica set",
                                      "Example:\n  eventlog replica status shop");
  static ReplicaStatusCommand command;
  CLI::App* status =
      AddLogCommand(replica, "status", "Show a replica's role, and the members of its set",
                    "Exits with 1 if the set is degraded, or if this replica is not running.\n"
                    "Example:\n  eventlog replica status shop --json",
                    RunReplicaStatus, &command, action);
  AddJsonFlag(status, &command.json);
#ifdef EVENTLOG_HAS_KAFKA
  AddReplicaChanges(replica, action);
#endif
}

}  // namespace eventlog::inline v1::cli
